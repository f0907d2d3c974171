package jsonrows

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Choose implements dataset.Filings. It runs after the periods were inferred from all facts, and
// before quarters are derived, so the two totals of a quarter may have different concepts.
func (f *Facts) Choose(alternatives []dataset.Alternatives, keep func(concept string) bool) {
	c := chooser{uses: map[string][]use{}, current: map[slot]candidate{}, filed: map[rankedSlot]json.Number{}}
	for _, a := range alternatives {
		for rank, concept := range a.Names {
			c.uses[concept] = append(c.uses[concept], use{a.Indicator, rank})
		}
	}
	var placed []*fact
	for rest := f.placed; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].submission() == rest[0].submission() {
			n++
		}
		for _, v := range rest[:n] {
			if keep(v.name) {
				placed = append(placed, v)
			}
		}
		placed, rest = append(placed, c.choose(rest[:n])...), rest[n:]
	}
	f.placed = placed
	f.unplaced = slices.DeleteFunc(f.unplaced, func(e *dataset.RowError) bool {
		name := f.facts[e.Line-1].name
		return c.uses[name] == nil && !keep(name)
	})
	f.total = int64(len(f.placed) + len(f.unplaced))
}

// use is an indicator that a concept can fill. The rank 0 is preferred.
type use struct {
	indicator string
	rank      int
}

// candidate is a fact with one of its uses.
type candidate struct {
	*fact
	use
}

// slot is the place of one value in a report.
type slot struct {
	indicator string
	period    *period
	report    span
}

type rankedSlot struct {
	slot
	rank int
}

// chooser reads filings in their order, so a choice never depends on a later filing.
type chooser struct {
	uses    map[string][]use           // by concept
	current map[slot]candidate         // the fact that fills each slot
	filed   map[rankedSlot]json.Number // the latest value under each concept, chosen or not
}

// choose returns the facts of one filing that fill a slot, under the names of their indicators.
//
// A less preferred concept replaces a value only if the filing has dropped the concept of that
// value, and gives a number that is new. Otherwise it is a related figure, such as the equity with
// minority interests that a statement of changes lists for earlier dates.
func (c *chooser) choose(filing []*fact) (chosen []*fact) {
	var candidates []candidate
	has := map[string]bool{}
	for _, v := range filing {
		for _, u := range c.uses[v.name] {
			candidates, has[v.name] = append(candidates, candidate{v, u}), true
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return cmp.Compare(a.rank, b.rank) })
	for _, v := range candidates {
		s := slot{v.indicator, v.period, v.period.report(v.span)}
		repeated := c.filed[rankedSlot{s, v.rank}] == v.Value
		c.filed[rankedSlot{s, v.rank}] = v.Value
		if old, ok := c.current[s]; ok && old.rank < v.rank && (has[old.name] || repeated) {
			continue
		}
		c.current[s] = v
		if v.givesQuarter() { // a difference of preferred totals precedes a quarter of another concept
			s.report = quarter
			if old, ok := c.current[s]; !ok || old.rank > v.rank {
				c.current[s] = v
			}
		}
		renamed := *v.fact
		renamed.name = v.indicator
		chosen = append(chosen, &renamed)
	}
	return chosen
}

// givesQuarter reports whether a fact is a year-to-date total from which its quarter is derived.
func (f *fact) givesQuarter() bool {
	return f.period.main == quarter && (f.span == halfYear || f.span == nineMonths) && f.kind() == protocol.MeasureFlow && !f.perShare()
}
