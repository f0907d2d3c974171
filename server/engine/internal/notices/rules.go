package notices

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// rule is one kind of notice. It has either describe or describeQuery, which return a notice with a
// count of 0 if they find nothing.
type rule struct {
	// count adds this node's subjects to the findings of the first round. It may be nil.
	count counter
	// followUp counts what depends on the merged findings of the first round. It may be nil. In a
	// panel it sees only those of its own shard, but Cache.NewestDay is that of all shards.
	followUp counter
	// describe is tried on the findings of each table, or of each day, until it finds something.
	describe func(a *Audit, use *expr.Usage, t *tableFindings) protocol.Notice
	// describeQuery is called once, for a notice about the query as a whole.
	describeQuery func(a *Audit) protocol.Notice
}

type counter func(a *Audit, use *expr.Usage, t *tableFindings)

// The tables of rules. A result lists its notices in the order of the rows.
var (
	// queryRules apply to screens, groups and rankings.
	queryRules = []rule{
		{count: countSpans, describe: mixedSpans},
		{count: countTypes, followUp: countRivals, describe: mixedTypes},
		{count: countDeclaredLater, describe: lookAhead},
		{describeQuery: nothingFresh},
		{followUp: countKeys, describeQuery: unknownKeys},
		{describeQuery: unknownListed},
		{count: countAssumed, describe: assumedFiscalYear},
		{describeQuery: lateRanks},
		{describeQuery: intraday},
		{describeQuery: stoppedFeed},
		{describeQuery: lateData},
		{describeQuery: nodeBehind},
	}

	// dayRules apply to rankings by day instead. Each describes the newest day that it concerns.
	dayRules = []rule{
		{count: countSpans, describe: mixedSpans},
		{count: countTypes, followUp: countRivals, describe: mixedTypes},
		{describeQuery: lateRanks},
		{describeQuery: intraday},
		{describeQuery: unknownKeys},
		{describeQuery: stoppedFeed},
		{describeQuery: lateData},
		{describeQuery: nodeBehind},
	}

	// panelRules apply to a panel as a whole, after queryRules have applied to each date.
	panelRules = []func(*Panel) protocol.Notice{emptiedDates, unknownSubjects}
)

func (a *Audit) rules() []rule {
	if a.Days != nil {
		return dayRules
	}
	return queryRules
}

// Inspect counts the first round. All shards must then get the merged FirstRound.
func (a *Audit) Inspect() {
	a.findings = &findings{newest: protocol.MinTime, keys: beginKeys(a)}
	if f := a.findings; a.Days != nil {
		f.days, f.spans = map[string]tableFindings{}, len(a.Usages[0].Spans)
	} else {
		f.tables = make([]tableFindings, len(a.Usages))
		countFresh(a, f)
	}
	countIntraday(a, a.findings)
	countLate(a, a.findings)
	a.countRound(func(r rule) counter { return r.count })
}

// FirstRound is the partial.Value of what Inspect has counted.
func (a *Audit) FirstRound(m *partial.Fold) { a.findings.first(m) }

// FollowUp counts the second round. The coordinator must then get the merged SecondRound.
func (a *Audit) FollowUp() {
	a.countRound(func(r rule) counter { return r.followUp })
}

// SecondRound is the partial.Value of what FollowUp has counted.
func (a *Audit) SecondRound(m *partial.Fold) { a.findings.second(m) }

// BothRounds is the partial.Value of a date of a panel, whose shards do not wait for each other
// between Inspect and FollowUp.
func (a *Audit) BothRounds(m *partial.Fold) {
	a.findings.first(m)
	a.findings.second(m)
}

// countRound runs one counter of each rule on each table, or on each day.
func (a *Audit) countRound(counterOf func(rule) counter) {
	run := func(use *expr.Usage, t *tableFindings) {
		for _, r := range a.rules() {
			if count := counterOf(r); count != nil {
				count(a, use, t)
			}
		}
	}
	f := a.findings
	for i := range f.tables {
		run(&a.Usages[i], &f.tables[i])
	}
	for _, a.day = range a.Days {
		day := pit.DayText(pit.DayOf(a.day[0].Date))
		t := f.days[day]
		run(&a.Usages[0], &t)
		f.days[day] = t
	}
}

// Describe returns the notices that the merged findings call for, at most one for each code.
// Rules with the same code share a notice.
func (a *Audit) Describe() (all []protocol.Notice) {
	var days []string
	if a.Days != nil {
		days = slices.Sorted(maps.Keys(a.findings.days))
	}
	for _, r := range a.rules() {
		all = withNotice(all, r.apply(a, days))
	}
	return all
}

// withNotice adds a notice to a list that has at most one for each code.
func withNotice(all []protocol.Notice, n protocol.Notice) []protocol.Notice {
	if n.Count == 0 {
		return all
	}
	i := slices.IndexFunc(all, func(have protocol.Notice) bool { return have.Code == n.Code })
	if i < 0 {
		return append(all, n)
	}
	all[i].Count = max(all[i].Count, n.Count)
	all[i].Message += "; also, " + n.Message
	return all
}

// apply returns the notice of a rule. days are the ascending days of a ranking by day.
func (r rule) apply(a *Audit, days []string) protocol.Notice {
	if r.describeQuery != nil {
		return r.describeQuery(a)
	}
	for i := range a.findings.tables {
		if n := r.describe(a, &a.Usages[i], &a.findings.tables[i]); n.Count > 0 {
			return n
		}
	}
	for _, day := range slices.Backward(days) {
		t := a.findings.days[day]
		if n := r.describe(a, &a.Usages[0], &t); n.Count > 0 {
			n.Message = "on " + day + ", " + n.Message
			return n
		}
	}
	return protocol.Notice{}
}
