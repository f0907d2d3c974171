package expr

import (
	"cmp"
	"slices"
)

// Sweeper is a block of a query at many dates. It computes a function over time for several dates
// at once, and keeps the values until their turn.
type Sweeper interface {
	// Sweep returns a column of the block, as Source.Numbers does. dst is nil if it is WalkOnly.
	Sweep(c SweptColumn, dst []float64) []float64
}

// SweptColumn is a derived column that a Sweeper computes. It is valid until the run ends.
type SweptColumn struct {
	WalkOnly bool // it has no values; see Machine.Demand

	machine *Machine
	index   int // in Program.derived
}

// ID returns a text that is equal for equal columns, in all programs of one catalog.
func (s SweptColumn) ID() string { return s.machine.ofDerived[s.index].ids.column }

// Inputs returns what the column is computed from.
func (s SweptColumn) Inputs() *Inputs { return &s.machine.program.derived[s.index].inputs }

// Compute evaluates the column on a block of subjects or, if it Slides, on one subject's steps 0 at
// several dates. The result is valid until the next call. shared is nil unless AppendPeers has
// returned the column.
func (s SweptColumn) Compute(from *Block, shared *SharedArguments) []float64 {
	m, d := s.machine, &s.machine.program.derived[s.index]
	if s.WalkOnly {
		m.demand(d.code, from.Source, from.Len)
		return nil
	}
	m.shared = shared
	defer func() { m.shared = nil }()
	return m.evaluate(d, &m.ofDerived[s.index], 0, from)
}

// AppendPeers appends all sliding columns that the run asks of the same subjects, including s.
// Longer windows come first, so that their arguments cover the steps of the shorter windows.
func (s SweptColumn) AppendPeers(dst []SweptColumn) []SweptColumn {
	m := s.machine
	if m.sweeps == nil {
		m.sweeps = newSweeps(m.program)
	}
	m.classify()
	for _, s.index = range m.sweeps.sliding {
		if !s.WalkOnly || s.Inputs().Sections {
			dst = append(dst, s)
		}
	}
	return dst
}

// sweeps is what a machine knows of its sliding columns.
type sweeps struct {
	sliding    []int // indexes in Program.derived
	arguments  []argumentList
	classes    map[*window]int // of the windows whose arguments another window has too
	classified []string        // the ids of the derived columns when the classes were found
}

func newSweeps(p *Program) *sweeps {
	const monthSteps = 21
	s, reach := new(sweeps), make([]int, len(p.derived))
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

// SweptColumns returns about how many columns a Sweeper keeps for the program: its functions over
// time, and the indicators that it reads outside them.
func (p *Program) SweptColumns() int {
	stored := map[Column]bool{}
	for _, c := range p.outerLists() {
		for i := range c.list {
			if in := &c.list[i]; in.code == codeColumn {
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

// slides reports whether a function over time has a daily clock, and depends on the date of the
// query only through step 0 and through what is visible from there.
func (d *derived) slides() bool {
	clock, ok, walks := d.inputs.Tables[0], true, false
	for i := range d.list {
		in := &d.list[i]
		if w := in.window; w != nil {
			fromStep := w.walk.Kind == Counted || w.walk.Kind == Dated || w.walk.Kind == Ahead || w.walk.Kind == FiscalYear
			ok, walks = ok && fromStep && w.daily && w.walk.Table == clock && !w.walk.Aged && w.walk.Last.N == 0, true
		}
		ok = ok && in.place.Within.N == 0
	}
	d.each(func(in *instruction) {
		ok = ok && (in.code != codeValue || Attribute(in.operand) != At) && (in.code != codeSection || in.section.Table == clock)
	})
	return ok && walks
}

// rereads reports whether some reducer reads all of each window, however much they overlap.
func (d *derived) rereads() (some bool) {
	d.each(func(in *instruction) {
		some = some || in.window != nil && in.window.fn == fnAvedev
	})
	return some
}

// slidingDates is about how many consecutive dates share the steps of a window.
const slidingDates = 64

// SlidingCost is Cost for one subject and date, among consecutive days.
func (p *Program) SlidingCost() float64 { return p.work - p.slidingGain }
