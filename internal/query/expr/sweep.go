package expr

import (
	"cmp"
	"slices"
)

// A query may run at many dates, as a backtest does. Computing mean(close, 200d) separately for
// each date would read almost the same 200 reports every time. A sweep instead computes the
// function for one subject at several dates at once, with one row for each date, so that the
// windows overlap and can slide.
//
// The caller organizes the sweep, by implementing Sweeper. This file gives it the derived columns
// (derived.go) to compute. A sliding column is a derived column that can be computed for several
// dates at once (Inputs.Slides). The peers of a column are all sliding columns of the same program.

// Sweeper serves a block of a query that runs at many dates. It computes a function over time for
// several dates at once, and keeps the values until the query reaches each date.
type Sweeper interface {
	// Sweep returns the values of a column for the block, as Source.Numbers does. dst is nil if
	// c.WalkOnly is set.
	Sweep(c SweptColumn, dst []float64) []float64
}

// SweptColumn is a derived column that a Sweeper computes. It is valid until the run ends.
type SweptColumn struct {
	// WalkOnly is true if the purpose is only to find the days on which sections are read
	// (Machine.Demand). Compute then performs the walks, and returns no values.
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
// call. The parameter shared lets peers reuse each other's arguments, as mean(x, 20d) and
// mean(x, 50d) can. It must be nil unless the column comes from AppendPeers.
func (s SweptColumn) Compute(block *Block, shared *SharedArguments) []float64 {
	m, d := s.machine, &s.machine.program.derived[s.index]
	if s.WalkOnly {
		m.demand(d.instructionList, block.Source, block.Len)
		return nil
	}
	m.shared = shared
	defer func() { m.shared = nil }()
	return m.evaluate(d, &m.derivedStates[s.index], 0, block)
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
		// s is a copy, which now stands for the peer. Demand needs only the peers that read a
		// section.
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
	sliding []int
	// arguments lists the windows of those columns whose arguments may be shared (sweep_shared.go).
	arguments []argumentList
	// classes gives the same number, called a class, to windows that have equal arguments. It omits
	// a window whose arguments no other window has.
	classes map[*window]int
	// classified holds the ids that the derived columns had when classes was computed. The ids
	// include the constants, so classes is valid for as long as the ids stay the same.
	classified []string
}

// newSweepPlan finds the sliding columns of a program.
func newSweepPlan(p *Program) *sweepPlan {
	s := new(sweepPlan)
	// longestWindow estimates the number of steps in the longest window of each derived column.
	longestWindow := make([]int, len(p.derived))
	for k := range p.derived {
		d := &p.derived[k]
		if !d.inputs.Slides {
			continue
		}
		s.sliding = append(s.sliding, k)
		for _, w := range d.windows {
			longestWindow[k] = max(longestWindow[k], w.walk.Count, w.walk.Months*reportsPerMonth)
			s.arguments = appendShareable(s.arguments, w)
		}
	}
	slices.SortStableFunc(s.sliding, func(a, b int) int { return cmp.Compare(longestWindow[b], longestWindow[a]) })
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
// have a daily clock. The rows of a sweep differ only in their report at step 0, so the function
// must not use the date of the query in any other way, as "within", "last" and the name "at" do.
func (d *derivedColumn) slides() bool {
	clock := d.inputs.Tables[0]
	canSlide, hasWindow := true, false
	for i := range d.instructions {
		in := &d.instructions[i]
		if w := in.window; w != nil {
			countsFromStepZero := w.walk.Kind == Counted || w.walk.Kind == Dated || w.walk.Kind == Ahead || w.walk.Kind == FiscalYear
			countsFromQuery := w.walk.Aged || w.walk.Last.N != 0
			canSlide = canSlide && countsFromStepZero && w.daily && w.walk.Table == clock && !countsFromQuery
			hasWindow = true
		}
		canSlide = canSlide && in.place.Within.N == 0
	}
	d.eachInstruction(func(in *instruction) {
		readsQueryDate := in.code == codeValue && Attribute(in.operand) == At
		hasOtherClock := in.code == codeSection && in.section.Table != clock
		canSlide = canSlide && !readsQueryDate && !hasOtherClock
	})
	return canSlide && hasWindow
}

// rereads reports whether any reducer of the column reads each window in full, however much the
// windows overlap. Such a column does not become much cheaper in a sweep.
func (d *derivedColumn) rereads() (found bool) {
	d.eachInstruction(func(in *instruction) {
		found = found || in.window != nil && in.window.fn == fnAvedev
	})
	return found
}

// slidingDates is the assumed number of consecutive dates that share the steps of a window.
const slidingDates = 64

// SlidingCost returns the cost for one subject and one date, in a query that runs at consecutive
// days. It is the cost of a single date, minus the work that sliding saves.
func (p *Program) SlidingCost() float64 { return p.unitCost - p.slidingGain }
