package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// maxDateColumns is the maximum number of columns times dates. The protocol has the same limit.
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
	dates := s.beginDates(&dated)
	rows := 0
	for i, date := range q.Dates {
		dates.moveTo(i)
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

// groupsAt computes the groups at one date. dates is the number of dates in the request, for
// checking its cost.
func (p Plan) groupsAt(q *protocol.Groups, dates int, r *protocol.GroupList) (err error) {
	s := p.Session
	u := &s.universe
	*r = protocol.GroupList{Applied: u.Root.Applied()}
	s.page.cut.Offset, s.page.cut.Limit, err = validate.Page(q.Offset, q.Limit, protocol.DefaultLimit, protocol.MaxLimit)
	if err != nil {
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
	if err != nil {
		return err
	}
	by, err := s.compiler.compileGrouping(q, names)
	if err != nil {
		return err
	}
	cost := s.compiler.cost(program) + by.program.Cost(1, 1)
	if err := u.budget.checkCost(cost, u.members.size(), dates, u.budget.countReporting); err != nil {
		return err
	}
	m := s.machines.load(program)
	groups, err := p.groupMatches(program, m.picks, by, r)
	if err != nil {
		return err
	}
	// A subject counts once for each of its groups, so the cost is checked again.
	countMembers := func() int { return groups.total }
	if err := u.budget.checkCost(s.compiler.cost(program), groups.total, dates, countMembers); err != nil {
		return err
	}
	err = p.groupColumns(m.shows, program.shows, q, groups, r)
	if err == nil && q.Notices {
		s.audit.grouping = by.usages
		s.audit.by = by.items
		s.audit.reads.AddTables(by.reads.Tables...)
		r.Notices, err = p.screenNotices(&q.Screen, program, nil, r.Groups)
	}
	return err
}

// groupMatches finds this node's matches and assigns them to groups. The shards then agree on the
// list of groups and on the counts in r.
func (p Plan) groupMatches(program *screenProgram, m *expr.Machine, by *groupingProgram,
	r *protocol.GroupList) (*groupMembers, error) {
	s := p.Session
	if err := p.narrow(program); err != nil {
		return nil, err
	}
	if err := p.stageFormulas(&s.universe, &by.reads); err != nil {
		return nil, err
	}
	if err := p.computeFunctions(&s.universe, m, s.compiler.pickConstants()); err != nil {
		return nil, err
	}
	if err := s.keepMatches(m, r); err != nil {
		return nil, err
	}
	if err := p.computeFunctions(&s.universe, by.machine, by.constants); err != nil {
		return nil, err
	}
	groups, err := s.assignGroups(by, r)
	if err != nil {
		return nil, err
	}
	err = p.share("groups", func(f *partial.Fold) {
		f.Sum(&r.Universe, &r.Total, &r.Ungrouped, &groups.total)
		// Only the names are merged. order assigns the numbers afterwards.
		partial.Map(f, &groups.byName, func(*int32) {})
	})
	groups.order(by.program.Type(0) == expr.Number)
	r.Groups = len(groups.names)
	return groups, cmp.Or(err, s.universe.budget.checkSize(groups.total, 0))
}

// groupColumns evaluates the sort keys and the columns of all groups, and fills in the page. These
// values are equal for all members of a group, so any shard that has a member can supply them.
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
	seen, err := groups.fill(m, &s.universe, values)
	if err != nil {
		return err
	}
	rows := make([]string, len(seen))
	for group := range rows {
		if seen[group] && !p.Shards.Leads() {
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
		if in := partial.NewReader([]byte(row)); !seen[group] {
			decodeRow(in, values, group)
			err = cmp.Or(err, in.Close())
		}
	}
	groups.rank(s.compiler.sorts, s.page.cut, values, r)
	return err
}
