package protocol

import (
	"testing"
)

func TestRestrictedListsNeedTheFeatureGrants(t *testing.T) {
	list := &ListSubjects{Permitted: []string{"px"}}
	for _, c := range []struct {
		op    Op
		m     Message
		needs bool
	}{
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
