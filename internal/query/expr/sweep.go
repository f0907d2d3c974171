package expr

import (
	"cmp"
	"slices"
)

// Sweeper serves a block of a query that runs at many dates. It computes a function over time for
// several dates at once, and keeps the values until the query reaches each date.
type Sweeper interface {
	// Sweep returns the values of a column for the block, as Source.Numbers does. dst is nil if
	// c.WalkOnly is set.
	Sweep(c SweptColumn, dst []float64) []float64
}

// SweptColumn is a derived column that a Sweeper computes. It is valid until the run ends.
type SweptColumn struct {
	// WalkOnly is true if Compute only performs the walks, and returns no values. See
	// Machine.Demand.
	WalkOnly bool

	machine *Machine
	// index is the index of the column in Program.derived.
	index int
}

// ID returns a text that is equal for equal columns, in all programs of one catalog.
func (s SweptColumn) ID() string { return s.machine.derivedStates[s.index].ids.column }

// Inputs returns what the column is computed from.
func (s SweptColumn) Inputs() *Inputs { return &s.machine.program.derived[s.index].inputs }

// Compute evaluates the column on a block. The rows of the block are subjects or, if Inputs.Slides
// is set, the current reports of one subject at several dates. The result is valid until the next
// call. shared must be nil unless the column comes from AppendPeers.
func (s SweptColumn) Compute(from *Block, shared *SharedArguments) []float64 {
	m, d := s.machine, &s.machine.program.derived[s.index]
	if s.WalkOnly {
		m.demand(d.instructionList, from.Source, from.Len)
		return nil
	}
	m.shared = shared
	defer func() { m.shared = nil }()
	return m.evaluate(d, &m.derivedStates[s.index], 0, from)
}

// AppendPeers appends all sliding columns that the run computes for the same subjects, including s.
// Longer windows come first, so that their arguments cover the steps of the shorter windows.
func (s SweptColumn) AppendPeers(dst []SweptColumn) []SweptColumn {
	m := s.machine
	if m.sweeps == nil {
		m.sweeps = newSweepPlan(m.program)
	}
	m.classifyArguments()
	for _, index := range m.sweeps.sliding {
		s.index = index
		if !s.WalkOnly || s.Inputs().Sections {
			dst = append(dst, s)
		}
	}
	return dst
}

// sweepPlan describes the sliding columns of the program that a machine has loaded.
type sweepPlan struct {
	// sliding holds the indexes of the columns in Program.derived, longest window first.
	sliding   []int
	arguments []argumentList
	// classes gives the same number to windows that have equal arguments. It omits windows without
	// such a partner.
	classes map[*window]int
	// classified holds the ids that the derived columns had when classes was computed.
	classified []string
}

func newSweepPlan(p *Program) *sweepPlan {
	const monthSteps = 21
	s := new(sweepPlan)
	reach := make([]int, len(p.derived))
	for k := range p.derived {
		d := &p.derived[k]
		if !d.inputs.Slides {
			continue
		}
		s.sliding = append(s.sliding, k)
		for _, w := range d.windows {
			reach[k] = max(reach[k], w.walk.Count, w.walk.Months*monthSteps)
			s.arguments = appendShareable(s.arguments, w)
		}
	}
	slices.SortStableFunc(s.sliding, func(a, b int) int { return cmp.Compare(reach[b], reach[a]) })
	return s
}

// SweptColumns estimates how many columns a Sweeper keeps for the program. It counts the derived
// columns, and the indicators that are read outside functions over time.
func (p *Program) SweptColumns() int {
	stored := map[Column]bool{}
	for _, il := range p.outerLists() {
		for i := range il.instructions {
			if in := &il.instructions[i]; in.code == codeColumn {
				stored[Column{in.place.Table, in.operand}] = true
			}
		}
	}
	columns := len(stored) + len(p.derived)
	for _, u := range p.units {
		columns += u.Program.SweptColumns()
	}
	return columns
}

// slides reports whether a function over time can be computed for several dates at once. It must
// have a daily clock, and may depend on the date of the query only through step 0 and the reports
// that are visible from step 0.
func (d *derivedColumn) slides() bool {
	clock := d.inputs.Tables[0]
	ok, walks := true, false
	for i := range d.instructions {
		in := &d.instructions[i]
		if w := in.window; w != nil {
			fromStep := w.walk.Kind == Counted || w.walk.Kind == Dated || w.walk.Kind == Ahead || w.walk.Kind == FiscalYear
			countsFromQuery := w.walk.Aged || w.walk.Last.N != 0
			ok = ok && fromStep && w.daily && w.walk.Table == clock && !countsFromQuery
			walks = true
		}
		ok = ok && in.place.Within.N == 0
	}
	d.eachInstruction(func(in *instruction) {
		readsQueryDate := in.code == codeValue && Attribute(in.operand) == At
		hasOtherClock := in.code == codeSection && in.section.Table != clock
		ok = ok && !readsQueryDate && !hasOtherClock
	})
	return ok && walks
}

// rereads reports whether any reducer of the column reads each window in full, however much the
// windows overlap.
func (d *derivedColumn) rereads() (some bool) {
	d.eachInstruction(func(in *instruction) {
		some = some || in.window != nil && in.window.fn == fnAvedev
	})
	return some
}

// slidingDates is the assumed number of consecutive dates that share the steps of a window.
const slidingDates = 64

// SlidingCost returns the cost for one subject and one date, in a query that runs at consecutive
// days.
func (p *Program) SlidingCost() float64 { return p.unitCost - p.slidingGain }
