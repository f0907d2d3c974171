package expr

import (
	"math"
	"slices"
)

// A tick is a write that replaces values in the newest report of a series, such as a new price
// during the trading day. It outdates the cached value of mean(close, 200d), although 199 of the
// 200 prices have not changed. After a tick, two kinds of functions over a daily table need not
// read the earlier reports again:
//
//   - A function that skips step 0, such as ago, keeps its value.
//   - A window with a resumableReducer caches a summary of all steps except step 0, such as the
//     count and the sum of those 199 prices. Each field of the summary is cached as a separate
//     derived column. Resuming the window combines the summary with the new value at step 0.
//
// A short call to last needs neither, because step 0 usually decides it (last.go).
//
// ticks_plan.go decides at compile time which of these applies. This file holds the resumable
// reducers, and the code that runs them.

// tickSummary summarizes the steps of a window that are older than step 0. Field 0 is the number of
// values. It is NaN if the row has no window, and the constant unsummarized if the reducer cannot
// summarize the values. Each reducer defines the other fields.
type tickSummary [8]float64

// unsummarized marks a window that has no usable tickSummary. Such a window is computed directly.
const unsummarized = -1

// unresumed is the result of resumableReducer.resume if the summary and the newest value give no
// accurate result, so that the window must be computed directly. No real result is infinite.
var unresumed = math.Inf(1)

// resumableReducer computes a window in two parts: the older steps, and then step 0. The result
// must have the same bits as the result of windowReducer.direct.
type resumableReducer struct {
	// fields is the number of fields of tickSummary that the reducer uses.
	fields int
	// summarize summarizes the older steps. x and y hold the first and the second argument at those
	// steps. For a function of one argument, both slices hold that argument.
	summarize func(r *reducerState, w *window, x, y []float64) tickSummary
	// resume computes the result from a summary. newest holds the value of each argument at step 0.
	resume func(r *reducerState, w *window, s *tickSummary, newest []float64) float64
}

// resumableSum caches the count, and the high and low parts of an exactSum. A sum that does not fit
// into those two numbers is not summarized.
var resumableSum = &resumableReducer{
	fields: 3,
	summarize: func(r *reducerState, _ *window, older, _ []float64) tickSummary {
		s := r.sum(older)
		if s.wide != nil && s.wide.used {
			return tickSummary{unsummarized}
		}
		return tickSummary{float64(s.n), s.high, s.low}
	},
	resume: func(r *reducerState, w *window, s *tickSummary, newest []float64) float64 {
		all := &r.sums[0]
		all.reset()
		all.n, all.high, all.low = int(s[0]), s[1], s[2]
		if v := newest[0]; v == v {
			all.add(v)
		}
		return w.sumResult(all)
	},
}

// resumableExtreme caches the count, the extreme, and the step of the extreme. For min and argmin,
// extremeOf negates the values, so the cached extreme is negated too, and the larger number always
// wins. The cached step is increased by 1, because the older values begin at step 1.
var resumableExtreme = &resumableReducer{
	fields: 3,
	summarize: func(_ *reducerState, w *window, older, _ []float64) tickSummary {
		e := w.extremeOf(older)
		return tickSummary{float64(e.n), e.value, float64(e.step + 1)}
	},
	resume: func(_ *reducerState, w *window, s *tickSummary, newest []float64) float64 {
		e := w.extremeOf(newest)
		e.n += int(s[0])
		olderValue, olderStep := s[1], int(s[2])
		if olderValue > e.value || olderValue == e.value && w.oldestWinsTies() {
			e.value, e.step = olderValue, olderStep
		}
		return w.extremeResult(e)
	},
}

// resumableDrawdown caches the fields of a drawdownSummary.
var resumableDrawdown = &resumableReducer{
	fields: 4,
	summarize: func(_ *reducerState, _ *window, older, _ []float64) tickSummary {
		p := drawdownOf(older)
		return tickSummary{float64(p.n), p.high, p.low, p.fall}
	},
	resume: func(_ *reducerState, w *window, s *tickSummary, newest []float64) float64 {
		older := drawdownSummary{n: int(s[0]), high: s[1], low: s[2], fall: s[3]}
		return w.drawdownResult(drawdownOf(newest).then(older))
	},
}

// resumableSmoothing caches the count and the exponential mean at step 1.
var resumableSmoothing = &resumableReducer{
	fields: 2,
	summarize: func(_ *reducerState, w *window, older, _ []float64) tickSummary {
		n, mean := w.smooth(0, 0, older)
		return tickSummary{float64(n), mean}
	},
	resume: func(_ *reducerState, w *window, s *tickSummary, newest []float64) float64 {
		return w.ifEnough(w.smooth(int(s[0]), s[1], newest))
	},
}

// resumableProduct caches the fields of a productSummary.
var resumableProduct = &resumableReducer{
	fields: 3,
	summarize: func(_ *reducerState, _ *window, older, _ []float64) tickSummary {
		p := productOf(older)
		return tickSummary{float64(p.n), float64(p.exponent), p.value}
	},
	resume: func(_ *reducerState, w *window, s *tickSummary, newest []float64) float64 {
		older := productSummary{n: int(s[0]), exponent: int(s[1]), value: s[2]}
		return w.productResult(productOf(newest).then(older))
	},
}

// resumableSearch serves since and last, which search for the newest matching step. It caches the
// count, and the result of searching the older steps. That result applies if step 0 does not match.
var resumableSearch = &resumableReducer{
	fields: 2,
	summarize: func(_ *reducerState, w *window, older, _ []float64) tickSummary {
		n, result := w.search(older)
		// Add 1 for since(c, w), which counts from step 0, although the older values begin at step
		// 1. The result of last(x, w) is a value, and needs no correction.
		return tickSummary{float64(n), result + float64(bit(w.fn == fnSince))}
	},
	resume: func(_ *reducerState, w *window, s *tickSummary, newest []float64) float64 {
		n, result := w.search(newest)
		// A missing result means that step 0 does not match.
		if result != result {
			result = s[1]
		}
		return w.ifEnough(n+int(s[0]), result)
	},
}

// deviationFields is the number of fields of resumableMoments that a function of one argument
// needs.
const deviationFields = 4

// resumableMoments caches the momentTotals and their origin, which is the pair of values from which
// they measure distances. The order is:
//
//	0: n
//	1: origin of x   2: x   3: xx
//	4: origin of y   5: y   6: yy   7: xy
//
// The fields of the first argument come first, so that a standard deviation can omit the others.
var resumableMoments = &resumableReducer{
	fields: 8,
	summarize: func(_ *reducerState, _ *window, x, y []float64) tickSummary {
		// The origin is the newest step at which both arguments have a value. Short windows are
		// always computed directly (see shortWindow).
		origin := firstPair(x, y)
		if len(x) < shortWindow || origin == len(x) {
			return tickSummary{unsummarized}
		}
		var t momentTotals
		t.add(x, y, x[origin], y[origin])
		return tickSummary{t.n, x[origin], t.x, t.xx, y[origin], t.y, t.yy, t.xy}
	},
	resume: func(_ *reducerState, w *window, s *tickSummary, newest []float64) float64 {
		if w.isDeviation() {
			// y equals x, so its fields were not cached. Copy the origin and the total of x, and
			// use xx for both yy and xy.
			s[4], s[5], s[6], s[7] = s[1], s[2], s[3], s[3]
		}
		t := momentTotals{n: s[0], x: s[2], xx: s[3], y: s[5], yy: s[6], xy: s[7]}
		originX, originY := s[1], s[4]
		// The last argument is y. For a function of one argument, it is x again.
		t.add(newest[:1], newest[len(newest)-1:], originX, originY)
		// totalsResult needs the values of the window only for functions that are never resumed,
		// such as wma.
		if result, ok := w.totalsResult(&t, nil, 0); ok {
			return result
		}
		return unresumed
	},
}

// resumeState is the working memory of Machine.resumeBlock, whose calls do not nest.
type resumeState struct {
	// Both arrays have one column for each field of the summary. The field computed receives the
	// output of Machine.summarizeBlock, and the field cached is the buffer into which the cache may
	// copy its values.
	computed, cached [len(tickSummary{})][BlockSize]float64
	// newest holds each argument at step 0 for all rows, and row holds the arguments of the row
	// that is being resumed.
	newest [2][BlockSize]float64
	row    [2]float64
	// direct marks the rows whose windows must be computed directly.
	direct [BlockSize]bool
}

// resumeBlock computes the window of a derived column from its cached summary and the values at
// step 0.
func (m *Machine) resumeBlock(d *derivedColumn, state *derivedState, b *Block) []float64 {
	if m.resuming == nil {
		m.resuming = new(resumeState)
	}
	f := m.readyFrame(&state.frame, d.instructionList)
	w := d.windows[0]
	memory := m.resuming
	var fields [len(tickSummary{})][]float64
	// Fetch each field from the cache, which calls the closure below for the rows that it lacks. It
	// usually lacks the same rows for all fields. summarizedRows remembers the rows of the last
	// call, so that one walk then serves all fields.
	var summarizedRows Bits
	for k := range d.resumption.fields {
		id, buffer := state.ids.fields[k], memory.cached[k][:b.Len]
		fields[k] = throughCache(b, id, &d.resumption.inputs, buffer, func(uncachedRows *Block) []float64 {
			if uncachedRows.Members != summarizedRows {
				summarizedRows = uncachedRows.Members
				m.summarizeBlock(w, &f.windows[0], uncachedRows)
			}
			return memory.computed[k][:uncachedRows.Len]
		})
	}
	m.newestArguments(d, state, b)
	dst := f.storage.numbers[d.result][:b.Len]
	direct := memory.direct[:b.Len]
	summary := &m.reducer.summary
	counts := fields[0]
	fillMissing(dst)
	clear(direct)
	for i := range b.Members.Rows {
		direct[i] = counts[i] == unsummarized
		// The comparison is false for NaN and for unsummarized, so it selects the rows that have a
		// summary.
		if counts[i] >= 0 {
			for k := range d.resumption.fields {
				summary[k] = fields[k][i]
			}
			memory.row = [...]float64{memory.newest[0][i], memory.newest[1][i]}
			dst[i] = d.resumption.resume(&m.reducer, w, summary, memory.row[:len(w.args.outputs)])
			if dst[i] == unresumed {
				dst[i] = missing
				direct[i] = true
			}
		}
	}
	if slices.Contains(direct, true) {
		m.beginWalk(w, &f.windows[0])
		m.walk(w, &f.windows[0], b.Source, direct, dst)
	}
	return dst
}

// newestArguments fills resumeState.newest with the arguments of a window at step 0. It uses the
// cheapest of three methods: it evaluates the arguments on the current reports, runs a separate
// program, or walks to step 0.
func (m *Machine) newestArguments(d *derivedColumn, state *derivedState, b *Block) {
	stepZero, dst := d.resumption.argumentWindow, &m.resuming.newest
	if stepZero.readsOneReport() {
		f := m.readyFrame(&state.frame.windows[0].frame, stepZero.args)
		m.runBlock(f, stepZero.args, 0, b)
		for i, register := range stepZero.args.outputs {
			copy(dst[i][:], f.numbers[register])
		}
		return
	}
	// The separate program computes the arguments at the current reports, without a walk.
	if p := d.resumption.argumentProgram; p != nil {
		if state.argumentMachine == nil {
			state.argumentMachine = m.takeMachine(p)
		}
		inner, list := state.argumentMachine, p.passes[0]
		if state.run != m.runCount {
			state.run = m.runCount
			inner.Begin(m.constants)
		}
		f := inner.readyFrame(&inner.frames[0], list)
		inner.runBlock(f, list, 0, b)
		for i, register := range list.outputs {
			copy(dst[i][:], f.numbers[register])
		}
		return
	}
	// Walk to step 0, and evaluate the arguments there.
	walking := &state.frame.windows[0]
	dst[0], dst[1] = allMissing, allMissing
	m.beginWalk(stepZero, walking)
	for first := 0; first < b.Len; {
		var steps Steps
		steps, first = b.Walk(&walking.walk, first, nil)
		if len(steps.Windows()) > 0 {
			m.evaluateArguments(stepZero, walking, steps)
			for i := range stepZero.args.outputs {
				pickSteps(0, m.values[i], steps.Windows(), dst[i][:b.Len])
			}
		}
	}
}

// summarizeBlock fills resumeState.computed for the members of a block.
func (m *Machine) summarizeBlock(w *window, state *windowState, b *Block) {
	dst := &m.resuming.computed
	copy(dst[0][:], allMissing[:])
	m.beginWalk(w, state)
	for first := 0; first < b.Len; {
		var steps Steps
		steps, first = b.Walk(&state.walk, first, nil)
		if len(steps.Windows()) == 0 {
			continue
		}
		m.evaluateArguments(w, state, steps)
		for _, bounds := range m.reducer.onePerRow(steps.Windows()) {
			// The step at bounds.From is step 0, which the summary omits.
			x := m.values[0][bounds.From+1 : bounds.To]
			y := m.values[len(w.args.outputs)-1][bounds.From+1 : bounds.To]
			for k, field := range w.function.reducer.resumable.summarize(&m.reducer, w, x, y) {
				dst[k][bounds.Row] = field
			}
		}
	}
}
