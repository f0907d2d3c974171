package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Run measures and returns the report. A benchmark that breaks, for example because a peer's
// results differ from ours, is marked as failed and the others still run; the error lists those,
// and comes with the report. A missed floor is not an error of the run: see Report.Err.
func Run(ctx context.Context, o Options) (_ *Report, err error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	givenTime := o.Time
	o = o.withDefaults()
	benchmarks, err := o.selected(standardSuite, largeSuite)
	if err != nil {
		return nil, err
	}
	l, err := openLab(&o)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.close()) }()
	began := time.Now()
	r := newReport(&o, thisMachine())
	r.Version, err = l.versionOf(ctx, o.Program)
	if err != nil {
		return nil, err
	}
	if o.Against != "" {
		if r.Against, err = l.openOther(ctx); err != nil {
			return nil, err
		}
	}
	for _, b := range benchmarks {
		start := time.Now()
		rounds, each := cmp.Or(o.Rounds, b.rounds, o.rounds(slices.Contains(largeSuite, b))), o.Time
		if b.once != 0 {
			rounds, each = 1, cmp.Or(givenTime, b.once)
		}
		result, failure := l.measure(ctx, b.planned(l), rounds, each)
		if ctx.Err() != nil {
			return r, ctx.Err()
		}
		if failure != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", b.name, failure))
			result = b.unmeasured(Failed, failure)
		}
		l.logf("%s took %s", b.name, time.Since(start).Round(100*time.Millisecond))
		r.Contests = append(r.Contests, result)
	}
	if o.Curves {
		var failure error
		if r.Curves, failure = l.curves(ctx); failure != nil {
			err = errors.Join(err, fmt.Errorf("curves: %w", failure))
		}
	}
	r.Programs, r.Took = l.programs, time.Since(began).Round(time.Second).String()
	return r, err
}

// entrant is an open side with its samples, or the reason why it is absent.
type entrant struct {
	side
	meter   meter
	absent  error
	samples []*sample // There is one for each round.
	slices  []*sample // Only the two builds of a sliced ratio have these.
	// slicesInRound is the number of slices that stand for one round.
	slicesInRound int
}

// measure runs a benchmark and stops the servers that only it uses.
func (l *lab) measure(ctx context.Context, b *benchmark, rounds int, each time.Duration) (_ *ContestResult, err error) {
	whole := l.o
	own := *whole
	own.Rounds = rounds * max(1, b.parts)
	own.Time = each / time.Duration(max(1, b.parts))
	l.o = &own
	defer func() { l.o = whole }()
	if b.pinned {
		unpin, failure := l.pin()
		if errors.Is(failure, errAbsent) {
			return b.unmeasured(NotMeasured, failure), nil
		}
		if failure != nil {
			return nil, failure
		}
		defer func() { err = errors.Join(err, unpin()) }()
	}
	defer func() { err = errors.Join(err, l.endTrial()) }()
	t := &trial{lab: l, name: b.name, half: new(halfLoad), screened: map[int64][]string{}}
	if b.builds.sliced {
		t.slices = &slicing{round: each, responses: map[int][]string{}}
	}
	entrants := make([]*entrant, len(b.sides))
	for i, s := range b.sides {
		l.logf("%s: preparing %s", b.name, s.label())
		e := &entrant{side: s}
		e.meter, e.absent = s.open(ctx, t)
		switch {
		case e.absent != nil && !errors.Is(e.absent, errAbsent):
			return nil, fmt.Errorf("%s: %w", s.label(), e.absent)
		case e.absent != nil && i == 0:
			return b.unmeasured(NotMeasured, e.absent), nil
		}
		entrants[i] = e
		// The other build follows the subject. The two are compared before any peer is started.
		if b.builds.sliced && i == 1 {
			if err := t.measureSlices(ctx, entrants[:2], rounds); err != nil {
				return nil, err
			}
		}
	}
	if err := alternate(ctx, b.inRounds(entrants), own.Rounds); err != nil {
		return nil, err
	}
	return b.result(entrants), nil
}

// inRounds returns the entrants that are measured in rounds. After slices, these are the subject
// and its peers, or none if it has no peers.
func (b *benchmark) inRounds(entrants []*entrant) []*entrant {
	switch {
	case !b.builds.sliced:
		return entrants
	case len(entrants) == 2:
		return nil
	}
	return slices.Concat(entrants[:1], entrants[2:])
}

// alternate measures each side once per round. Every other round reverses their order, so that a
// drift of the machine's speed favors none.
func alternate(ctx context.Context, entrants []*entrant, rounds int) error {
	order := slices.DeleteFunc(slices.Clone(entrants), func(e *entrant) bool { return e.absent != nil })
	for round := range rounds {
		for _, e := range order {
			s, err := e.meter(ctx)
			if err != nil {
				return fmt.Errorf("%s, round %d: %w", e.label(), round+1, err)
			}
			e.samples = append(e.samples, s)
		}
		slices.Reverse(order)
	}
	return nil
}
