package compare

import (
	"context"
	"slices"
)

// otherSuffix ends the labels of the sides that Options.Against runs.
const otherSuffix = " (other build)"

// against opens the lab of the other build, which ends with l, and returns contests of both builds.
func (l *lab) against(all []*contest) (both []*contest, err error) {
	other, err := openLab(l.o)
	if err != nil {
		return nil, err
	}
	l.closers = append(l.closers, other.close)
	for _, c := range all {
		both = append(both, c.against(other))
	}
	return both, nil
}

// against returns the contest of two builds: each side is followed by its twin in the lab of the
// other build, and each figure is the ratio of the two. Peers such as Redis have twins too, whose
// ratio shows what is chance.
//
// Two runs of one build differ by a third on a shared machine; short rounds in turn are affected
// alike.
func (c *contest) against(other *lab) *contest {
	both := *c
	both.sides, both.lines = nil, nil
	for _, s := range c.sides {
		both.sides = append(both.sides, s, otherBuild{s, other})
	}
	for _, l := range c.lines {
		for _, label := range []string{l.a, l.b} {
			same := func(have line) bool { return have.a == label && have.of.name == l.of.name }
			if label != "" && !slices.ContainsFunc(both.lines, same) {
				both.lines = append(both.lines, line{of: l.of, a: label, b: label + otherSuffix, together: l.together})
			}
		}
	}
	return &both
}

// otherBuild is a side whose servers are those of Options.Against.
type otherBuild struct {
	side
	lab *lab
}

func (o otherBuild) label() string { return o.side.label() + otherSuffix }

func (o otherBuild) open(ctx context.Context, b *bout) (meter, error) {
	if b.other == nil {
		options := *b.o
		options.Program = options.Against
		o.lab.o, o.lab.core = &options, b.core
		b.other = &bout{lab: o.lab, anew: b.anew, half: b.half} // open loops have one rate
		b.ends = append(b.ends, o.lab.endBout)
	}
	o.lab.certs = b.certs // the load generator trusts one authority
	return o.side.open(ctx, b.other)
}
