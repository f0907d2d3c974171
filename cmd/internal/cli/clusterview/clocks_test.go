package clusterview

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestTheWrongClockIsNamed(t *testing.T) {
	const hour = time.Hour
	for name, c := range map[string]struct {
		ahead     []time.Duration // of this machine
		roundTrip time.Duration
		reference string
		skews     string
		warnings  string
	}{
		"whole seconds are no skew": {[]time.Duration{0, 400 * time.Millisecond, 600 * time.Millisecond}, 0, ReferenceNodes, "[0 0 0]", ""},
		"a slow response is none":   {[]time.Duration{0}, time.Minute, ReferenceMachine, "[0]", ""},
		"a small skew":              {[]time.Duration{0, 0, 2 * time.Second}, 0, ReferenceNodes, "[0 0 2]", ""},
		"one node": {[]time.Duration{0, hour, 0}, 0, ReferenceNodes, "[0 3600 0]",
			"the clock of b is 1h0m0s ahead of the clocks of most nodes"},
		"this machine": {[]time.Duration{hour, hour, hour}, 0, ReferenceNodes, "[0 0 0]",
			"the clock of this machine is 1h0m0s behind the clocks of most nodes"},
		"the machine of a node": {[]time.Duration{0, -hour, -hour}, 0, ReferenceNodes, "[3600 0 0]",
			"the clock of a is 1h0m0s ahead of the clocks of most nodes|the clock of this machine is 1h0m0s ahead of the clocks of most nodes"},
		"one of two nodes": {[]time.Duration{0, -hour}, 0, ReferenceMachine, "[0 -3600]",
			"the clock of b is 1h0m0s behind that of this machine"},
		"the only node": {[]time.Duration{hour}, 0, ReferenceMachine, "[3600]",
			"the clock of a is 1h0m0s ahead of that of this machine, and either may be wrong"},
	} {
		asked := time.Date(2024, 1, 1, 12, 0, 0, 5e8, time.UTC)
		v := &View{}
		for i, ahead := range c.ahead {
			clock := offsetOf(asked.Add(ahead).Unix(), asked.Add(-c.roundTrip), asked)
			v.Nodes = append(v.Nodes, Node{Name: string(rune('a' + i)), clock: clock})
		}
		v.Nodes = append(v.Nodes, Node{Name: "silent"})
		v.compareClocks()
		var skews []int64
		for _, n := range v.Nodes {
			if n.SkewSeconds != nil {
				skews = append(skews, *n.SkewSeconds)
			}
		}
		if v.Clocks.Reference != c.reference || fmt.Sprint(skews) != c.skews || strings.Join(v.Clocks.Warnings, "|") != c.warnings {
			t.Errorf("%s: the skews are %v, with %+v", name, skews, v.Clocks)
		}
	}
}
