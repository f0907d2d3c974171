package protocol

import (
	"slices"
	"testing"
)

func TestOnlyANodeWithGrantsServesEndUsersAndRestrictedLists(t *testing.T) {
	saved := Screen{Saved: "s", EndUserRows: 10}
	list := &ListSubjects{Permitted: []string{"px"}}
	for _, c := range []struct {
		op    Op
		m     Message
		needs bool
	}{
		{OpScreen, &saved, true},
		{OpResolve, &Resolve{Request: Backtest{Screen: saved}}, true},
		{OpPage, &Page{Op: OpScreen, Query: saved.AppendTo(nil)}, true},
		{OpScreen, &Screen{TopPerFirst: true}, true},
		{OpSubjects, list, true},
		{OpPage, &Page{Op: OpSubjects, Query: list.AppendTo(nil)}, true},
		{OpValues, &ListValues{Permitted: list.Permitted}, true},
		{OpScreen, &Screen{Saved: "s", Permitted: list.Permitted}, false},
		{OpSubjects, &ListSubjects{Table: "px", MinReports: 1}, false},
	} {
		if needs := c.op.RequestFeatures(c.m)&FeatureSetOf(FeatureGrants) != 0; needs != c.needs {
			t.Errorf("%s %+v needs the feature: %t", c.op, c.m, needs)
		}
	}
}

func TestADelayCountsFromToday(t *testing.T) {
	const day, today = SecondsPerDay, 100 * SecondsPerDay
	for _, c := range []struct {
		lag      int
		at, want Instant
	}{
		{lag: -30, want: At(today - 29*day - 1)},
		{lag: -1, want: At(today - 1)},
		{lag: 0},
		{lag: 30},
		{lag: -30, at: At(50 * day), want: At(20 * day)},
	} {
		tables := []*Table{{Name: "px", Screens: []SavedScreen{{Name: "s", Known: KnownAtDate, Lag: c.lag}}}}
		q := Screen{Saved: "s", At: c.at}
		if err := q.ResolveSaved(tables, func(*Table) int64 { return today }); err != nil || q.KnownAt != c.want || q.At != c.at {
			t.Errorf("%+v: at %v, known at %v, %v", c, q.At, q.KnownAt, err)
		}
	}
}

func TestEndUsersSeeNoExpressionAsAName(t *testing.T) {
	saved := Screen{Where: "column_5 > 0", Columns: []ScreenColumn{{Of: "close"}, {Of: "a-b"}, {Of: "finance.`net profit`"}, {Of: "close * 2"},
		{Of: `tag("x")`}, {Of: "px.close within 5d"}, {As: "column_6", Of: "1"}}}
	q, err := resolveForEndUser(saved, Screen{})
	var names []string
	for _, c := range q.Columns {
		names = append(names, c.As)
	}
	if want := []string{"", "", "", "column_4", "column_5_", "column_6_", "column_6"}; err != nil || !slices.Equal(names, want) || saved.Columns[3].As != "" {
		t.Errorf("the names are %q, %v; the definition has %+v", names, err, saved.Columns)
	}
}
