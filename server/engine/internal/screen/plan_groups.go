package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// A request for groups divides the matches of a screen into groups, for example by industry, and
// returns one row for each group. Its columns and sort keys are aggregates, such as a median, which
// are computed as functions of the universe within each group.
//
// groupMatches finds the matches and their groups, and groupColumns computes and sorts the rows.
// Their local steps are in groups.go and grouping.go.

// maxDateColumns limits the product of the number of columns and the number of dates. The protocol
// has the same limit.
const maxDateColumns = 1 << 18

// Groups computes the columns of each group of the subjects that satisfy a condition, at one date
// or at many.
func (p Plan) Groups(q *protocol.Groups, r *protocol.GroupList) error {
	s := p.Session
	if len(q.Dates) == 0 {
		if q.Known != protocol.KnownUnsaid || q.Lag != 0 {
			return validate.BadRequest("known: allowed only with dates")
		}
		return p.groupsAt(q, 1, r)
	}
	*r = protocol.GroupList{Applied: s.universe.Root.Applied()}
	dated := q.Backtest()
	if err := checkBacktest(&dated); err != nil {
		return err
	}
	if len(q.Dates)*len(q.Columns) > maxDateColumns {
		return validate.BadRequest("columns: found %d at each of %d dates, expected at most %d in total",
			len(q.Columns), len(q.Dates), maxDateColumns)
	}
	timeline := s.beginDates(&dated)
	rows := 0
	for i, date := range q.Dates {
		timeline.moveTo(i)
		var atDate protocol.GroupList
		if err := p.groupsAt(&protocol.Groups{Screen: dated.Single(i), By: q.By}, len(q.Dates), &atDate); err != nil {
			return err
		}
		rows += len(atDate.Names)
		if err := s.universe.budget.checkSize(rows, len(q.Columns)); err != nil {
			return err
		}
		r.AddDate(date, &atDate)
	}
	return nil
}

// groupsAt computes the groups at one date. dateCount is the number of dates in the whole request,
// whose total cost is checked.
func (p Plan) groupsAt(q *protocol.Groups, dateCount int, r *protocol.GroupList) (err error) {
	s := p.Session
	u := &s.universe
	*r = protocol.GroupList{Applied: u.Root.Applied()}
	if err := s.setRequestedPage(q.Offset, q.Limit, 0); err != nil {
		return err
	}
	if q.TopPer != (protocol.TopPer{}) {
		return validate.BadRequest("top_per: not allowed with groups; use limit to set the number of groups")
	}
	names, err := u.open(&q.Screen)
	if err != nil {
		return err
	}
	program, err := s.compiler.programs.programFor(&q.Screen, names, &s.compiler.expressions, groupsKind)
	if err == nil {
		err = s.compiler.compileOptions(&q.Screen, names, &u.budget)
	}
	if err == nil {
		err = s.compiler.checkSpans(&q.Screen, q.By, program, names)
	}
	if err != nil {
		return err
	}
	grouping, err := s.compiler.compileGrouping(q, names)
	if err != nil {
		return err
	}
	cost := s.compiler.cost(program) + grouping.program.Cost(1, 1)
	if err := u.budget.checkCost(cost, u.members.size(), dateCount, u.budget.countReporting); err != nil {
		return err
	}
	machines := s.machines.load(program)
	groups, err := p.groupMatches(program, machines.picks, grouping, r)
	if err != nil {
		return err
	}
	// A subject can be in several groups, and is evaluated once for each of them. groups.total
	// counts these memberships, so the cost is checked again with that number.
	countMembers := func() int { return groups.total }
	if err := u.budget.checkCost(s.compiler.cost(program), groups.total, dateCount, countMembers); err != nil {
		return err
	}
	err = p.groupColumns(machines.shows, program.shows, q, groups, r)
	if err == nil && q.Notices {
		s.audit.grouping = grouping.usages
		s.audit.by = grouping.items
		s.audit.reads.AddTables(grouping.reads.Tables...)
		r.Notices, err = p.screenNotices(&q.Screen, program, nil)
	}
	return p.checkWhole(r.Groups, err)
}

// groupMatches finds this node's matches and assigns them to groups. m is the machine of the
// condition. The shards then agree on the list of groups and on the counts in r.
func (p Plan) groupMatches(program *screenProgram, m *expr.Machine, grouping *groupingProgram,
	r *protocol.GroupList) (*groupMembers, error) {
	s := p.Session
	if err := p.narrow(program); err != nil {
		return nil, err
	}
	if err := p.prepareFormulas(&s.universe, &grouping.reads); err != nil {
		return nil, err
	}
	if err := p.computeFunctions(&s.universe, m, s.compiler.pickConstants()); err != nil {
		return nil, err
	}
	// From here on, the universe consists of the matches.
	if err := s.keepMatches(m, r); err != nil {
		return nil, err
	}
	r.LeftOut = s.countLeftOut()
	if err := p.computeFunctions(&s.universe, grouping.machine, grouping.constants); err != nil {
		return nil, err
	}
	groups, err := s.assignGroups(grouping, r)
	if err != nil {
		return nil, err
	}
	err = p.mergeAcrossShards("groups", func(f *partial.Fold) {
		f.Sum(&r.Universe, &r.Total, &r.Ungrouped, &r.LeftOut, &groups.total)
		// The shards need only the union of the groups' names, which are the keys of the map, so
		// the callback for the values does nothing. groups.order numbers the groups afterwards.
		partial.Map(f, &groups.byName, func(*int32) {})
	})
	namesAreNumbers := grouping.program.Type(0) == expr.Number
	groups.order(namesAreNumbers)
	r.Groups = len(groups.names)
	return groups, cmp.Or(err, s.universe.budget.checkSize(groups.total, 0))
}

// groupColumns evaluates the sort keys and the columns of all groups, and fills in the page. An
// aggregate gives every member of a group the same value, so any shard that has a member can supply
// the group's row.
func (p Plan) groupColumns(m *expr.Machine, shows *expr.Program, q *protocol.Groups, groups *groupMembers,
	r *protocol.GroupList) error {
	s := p.Session
	values, err := s.prepareGroups(shows, q, groups)
	if err != nil {
		return err
	}
	if err := p.computeFunctions(&s.universe, m, s.compiler.showConstants()); err != nil {
		return err
	}
	// hasLocalMember[group] is set if this shard has filled in the values of the group.
	hasLocalMember, err := groups.fill(m, &s.universe, values)
	if err != nil {
		return err
	}
	// The other shards send the encoded values of their groups to the coordinator. Fold.Least
	// ignores empty texts, so it picks a row from a shard that has the group.
	rows := make([]string, len(hasLocalMember))
	for group := range rows {
		if hasLocalMember[group] && !p.Shards.Leads() {
			rows[group] = string(encodeRows(values, group, group+1))
		}
	}
	err = p.collect("group columns", func(f *partial.Fold) {
		for group := range rows {
			f.Least(&rows[group])
		}
	})
	if err != nil || !p.Shards.Leads() {
		return err
	}
	for group, row := range rows {
		if !hasLocalMember[group] {
			in := partial.NewReader([]byte(row))
			decodeRow(in, values, group)
			err = cmp.Or(err, in.Close())
		}
	}
	groups.rank(s.compiler.sorts, s.page.cut, values, r)
	return err
}
