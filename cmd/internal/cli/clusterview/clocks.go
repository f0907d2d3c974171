package clusterview

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// MaxSkew is how far two clocks may be apart without a warning.
const MaxSkew = 2 * time.Second

// The values of Clocks.Reference.
const (
	// ReferenceNodes is the median of the nodes' clocks. It is the reference if at least two nodes,
	// and more than half of those that were compared, agree with it.
	ReferenceNodes = "nodes"
	// ReferenceMachine is the clock of the machine on which this program runs.
	ReferenceMachine = "machine"
)

// ClockRemedy is the advice that follows each of Clocks.Warnings.
const ClockRemedy = "run chrony or systemd-timesyncd on every machine"

// Clocks describes the comparison of the clocks. Each node has its own result in Node.SkewSeconds.
type Clocks struct {
	// Reference names the clock to which all skews are relative.
	Reference string `json:"reference"`
	// MachineSkewSeconds is the skew of the machine on which this program runs.
	MachineSkewSeconds int64 `json:"machine_skew_seconds"`
	// Warnings has a sentence for each clock whose skew is above MaxSkew.
	Warnings []string `json:"warnings,omitempty"`
}

// offset bounds how far a clock is ahead of this machine's. The zero value is this machine.
type offset struct{ least, most time.Duration }

// offsetOf returns the offset of a clock that showed a whole second at some moment of a request.
func offsetOf(seconds int64, began, ended time.Time) *offset {
	shown := time.Unix(seconds, 0)
	return &offset{least: shown.Sub(ended), most: shown.Add(time.Second).Sub(began)}
}

func (o offset) middle() time.Duration { return o.least + (o.most-o.least)/2 }

// distance returns how far two clocks are certainly apart, so a slow response is no skew.
func (o offset) distance(other offset) time.Duration {
	return max(o.least-other.most, other.least-o.most, 0)
}

// skew returns how far the clock is ahead of a reference, or 0 if the two may be equal.
func (o offset) skew(reference offset) time.Duration {
	if o.distance(reference) == 0 {
		return 0
	}
	return (o.middle() - reference.middle()).Round(time.Second)
}

// referenceOf chooses the clock against which the clocks of the nodes are measured.
func referenceOf(nodes []offset) (_ offset, name string) {
	nodes = slices.SortedFunc(slices.Values(nodes), func(a, b offset) int { return cmp.Compare(a.middle(), b.middle()) })
	median, agreeing := nodes[len(nodes)/2], 0
	for _, o := range nodes {
		if o.distance(median) <= MaxSkew {
			agreeing++
		}
	}
	if agreeing >= 2 && agreeing > len(nodes)/2 {
		return median, ReferenceNodes
	}
	return offset{}, ReferenceMachine
}

// compareClocks sets the skew of each node that has told its time.
func (v *View) compareClocks() {
	var offsets []offset
	for i := range v.Nodes {
		if clock := v.Nodes[i].clock; clock != nil {
			offsets = append(offsets, *clock)
		}
	}
	if len(offsets) == 0 {
		return
	}
	var machine offset
	reference, name := referenceOf(offsets)
	v.Clocks = &Clocks{Reference: name, MachineSkewSeconds: int64(machine.skew(reference).Seconds())}
	against, doubt := "the clocks of most nodes", ""
	if name == ReferenceMachine {
		against = "that of this machine"
		if !slices.ContainsFunc(offsets, func(o offset) bool { return o.distance(machine) <= MaxSkew }) {
			doubt = ", and either may be wrong"
		}
	}
	check := func(whose string, clock offset) {
		if clock.distance(reference) > MaxSkew {
			v.Clocks.Warnings = append(v.Clocks.Warnings,
				fmt.Sprintf("the clock of %s is %s %s%s", whose, skewText(clock.skew(reference)), against, doubt))
		}
	}
	for i := range v.Nodes {
		if n := &v.Nodes[i]; n.clock != nil {
			n.SkewSeconds = new(int64(n.clock.skew(reference).Seconds()))
			check(n.label(), *n.clock)
		}
	}
	check("this machine", machine)
}

func skewText(skew time.Duration) string {
	if skew < 0 {
		return skew.Abs().String() + " behind"
	}
	return skew.String() + " ahead of"
}
