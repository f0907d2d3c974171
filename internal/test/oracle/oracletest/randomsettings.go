package oracletest

import (
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// typeOrders are default report types: some that reports have, one that none has, and no list.
var typeOrders = [][]string{{"annual", "0408"}, {"0408", "年报", "annual"}, {"年报"}, {"no_such", "0408"}, {"none"}, nil}

// settingsUpdate draws a change of a table's settings, except for its retention.
func settingsUpdate(t *rapid.T) protocol.Table {
	table := protocol.Table{Name: pick(t, "of", []string{"finance", "finance", "macro"}), ReportTypes: pick(t, "report types", typeOrders),
		Amendments: pick(t, "amendments", []protocol.Amendments{protocol.AmendmentsMerge, protocol.AmendmentsMerge, 0, protocol.AmendmentsReplace})}
	if sometimes(t, "splits") {
		table.Splits = pick(t, "splits", []string{"macro.cpi", "2.1001", "assets", "none", "no_such.cpi", "macro.no_such", "macro."})
		set := often(t, "per share")
		table.Indicators = []protocol.Indicator{{ID: "dps", Unit: pick(t, "unit", []string{"", "CNY/share"})},
			{ID: "dps", PerShare: set, NotPerShare: !set}}[:pick(t, "flagged", []int{1, 2})]
		if sometimes(t, "shares") {
			in, shares := &table.Indicators[pick(t, "counted", []int{0, len(table.Indicators) - 1})], often(t, "counts shares")
			in.Shares, in.NotShares = shares, !shares
		}
	}
	if sometimes(t, "ages") {
		table.Overdue = pick(t, "overdue", []string{"200d", protocol.OverdueNever, "none", "1q", "0d", "", "soon"})
		table.Forecasts, table.NoForecasts = often(t, "forecasts"), sometimes(t, "no forecasts")
	}
	if rarely(t, "bad setting") {
		table.ReportTypes = pick(t, "bad types", [][]string{{"a", "a"}, {"a", "none"}, {"a\nb"}, {"1", "2", "3", "4", "5", "6", "7", "8", "9"}})
	}
	return table
}

// CheckSettings is Check with a history in which default report types and amendments change often,
// and most reports share their date with others (docs/internals/spec/semantics.md, rules 28 and
// 29).
func CheckSettings(t *rapid.T, open func() Target) {
	target := open()
	closeAfter(t, target)
	s := session{model: oracle.New(), target: target, world: &World{Keys: subjectKeys[:3], Tagged: true}}
	set := func(t *rapid.T) {
		s.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{settingsUpdate(t)}}})
	}
	put := func(t *rapid.T) {
		p := &protocol.Put{Keep: pick(t, "keep", []protocol.Keep{0, protocol.Merge}), IDs: pick(t, "ids", [][]string{nil, {"assets", "1001", "1002"}})}
		if often(t, "of an import") {
			p.Import = anImport(t)
		}
		for range rapid.IntRange(1, 8).Draw(t, "reports") {
			p.Reports = append(p.Reports, protocol.Report{Subject: pick(t, "subject", s.world.Keys), ReportDate: pick(t, "date", days[:2]),
				Type: pick(t, "type", reportTypes), DeclareDate: pick(t, "declared", declared[:4]), Values: some(t, "values", values[:6], 0, 3)})
		}
		s.write(&protocol.Write{Put: p})
		s.ask(&protocol.Period{Subjects: s.world.Keys, View: protocol.View{IDs: []string{"1001", "1002", "assets"}, With: protocol.WithSuperseded},
			OmitInherited: often(t, "omit inherited"), AsFiled: sometimes(t, "as filed"), Adjusted: sometimes(t, "adjusted")})
	}
	for _, w := range s.world.Setup() {
		s.write(w)
	}
	if often(t, "a column follows splits") {
		s.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
			{Name: "finance", Indicators: []protocol.Indicator{{ID: "assets", Shares: true}}}}}})
	}
	set(t)
	put(t)
	t.Repeat(map[string]func(*rapid.T){
		"set": set, "put": put, "put again": put, "ask": s.askSome, "ask again": s.askSome,
		"write": func(t *rapid.T) {
			s.write(s.world.RandomWrite(t))
			if s.sweep(); seldom(t, "reopen") {
				if r, ok := target.(Reopener); ok {
					s.reopen(r)
				}
			}
		},
	})
	if s.sweep(); s.failure != "" {
		t.Fatal(s.failure)
	}
}
