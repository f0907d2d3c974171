package expr

// Sweeper is a block of a query at many dates. It computes a function over time for several dates
// at once, and keeps the values until their turn.
type Sweeper interface {
	// Sweep returns a derived column of the block. It calls compute with blocks of subjects, and if
	// the column Slides, with blocks whose rows are one subject's steps 0 at several dates. With a
	// nil dst it keeps and returns nothing.
	Sweep(id string, inputs *Inputs, dst []float64, compute func(from *Block) []float64) []float64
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

// sweep computes a derived column through a Sweeper.
func (m *Machine) sweep(d *derived, state *derivedState, through Sweeper, dst []float64) []float64 {
	return through.Sweep(state.id, &d.inputs, dst, func(from *Block) []float64 { return m.evaluate(d, state, 0, from) })
}

// slidingDates is about how many consecutive dates share the steps of a window.
const slidingDates = 64

// SlidingCost is Cost for one subject and date, among consecutive days.
func (p *Program) SlidingCost() float64 { return p.work - p.slidingGain }
