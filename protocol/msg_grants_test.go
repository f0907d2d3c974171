package protocol

import (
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
