package expr

import (
	"math"
	"slices"
)

// A tick replaces values of the newest report of a series. Two kinds of functions over a daily
// table then need not read earlier reports again:
//
//   - One that skips step 0, as ago does, keeps its value.
//   - A window whose reducer is resumable caches a summary of all steps but step 0, one derived
//     column for each field, and completes it with the value at step 0.

// olderSteps is the summary of the steps after step 0. The first field is the number of
// values; missing if the row has no window, or unsummarized.
type olderSteps [8]float64

// unsummarized marks values that do not fit into a summary. Their window is computed directly.
const unsummarized = -1

// unresumed is the result of a window that must be computed directly because of its newest value.
var unresumed = math.Inf(1)

// resumable computes a window in two parts. The result must have the same bits as the direct one.
type resumable struct {
	fields    int
	summarize func(r *reducer, w *window, older, second []float64) olderSteps      // second is the last argument
	resume    func(r *reducer, w *window, s *olderSteps, newest []float64) float64 // newest has a value of each argument
}

var resumableSum = &resumable{
	fields: 3,
	summarize: func(r *reducer, _ *window, older, _ []float64) olderSteps {
		s := r.sum(older)
		if s.wide != nil && s.wide.used {
			return olderSteps{unsummarized}
		}
		return olderSteps{float64(s.n), s.high, s.low}
	},
	resume: func(r *reducer, w *window, s *olderSteps, newest []float64) float64 {
		all := &r.sums[0]
		all.reset()
		all.n, all.high, all.low = int(s[0]), s[1], s[2]
		if v := newest[0]; v == v {
			all.add(v)
		}
		return w.ofSum(all)
	},
}

var resumableExtreme = &resumable{
	fields: 3,
	summarize: func(_ *reducer, w *window, older, _ []float64) olderSteps {
		e := w.extremeOf(older)
		return olderSteps{float64(e.n), e.value, float64(e.step + 1)}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		e := w.extremeOf(newest)
		if e.n += int(s[0]); s[1] > e.value || s[1] == e.value && w.oldest() {
			e.value, e.step = s[1], int(s[2])
		}
		return w.ofExtreme(e)
	},
}

var resumablePath = &resumable{
	fields: 4,
	summarize: func(_ *reducer, _ *window, older, _ []float64) olderSteps {
		p := pathOf(older)
		return olderSteps{float64(p.n), p.high, p.low, p.fall}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		return w.ofPath(pathOf(newest).then(path{int(s[0]), s[1], s[2], s[3]}))
	},
}

var resumableSmoothing = &resumable{
	fields: 2,
	summarize: func(_ *reducer, w *window, older, _ []float64) olderSteps {
		n, mean := smooth(0, 0, older, w.param)
		return olderSteps{float64(n), mean}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		return w.ifEnough(smooth(int(s[0]), s[1], newest, w.param))
	},
}

var resumableProduct = &resumable{
	fields: 3,
	summarize: func(_ *reducer, _ *window, older, _ []float64) olderSteps {
		p := productOf(older)
		return olderSteps{float64(p.n), float64(p.exponent), p.value}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		return w.ofProduct(productOf(newest).then(product{int(s[0]), int(s[1]), s[2]}))
	},
}

var resumableSearch = &resumable{
	fields: 2,
	summarize: func(_ *reducer, w *window, older, _ []float64) olderSteps {
		n, result := w.search(older)
		return olderSteps{float64(n), result + float64(bit(w.fn == fnSince))}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		n, result := w.search(newest)
		if result != result {
			result = s[1]
		}
		return w.ifEnough(n+int(s[0]), result)
	},
}

// deviationFields is how many fields of resumableMoments a function of one argument needs.
const deviationFields = 4

var resumableMoments = &resumable{
	fields: 8,
	summarize: func(_ *reducer, _ *window, x, y []float64) olderSteps {
		origin := firstPair(x, y)
		if len(x) < shortWindow || origin == len(x) {
			return olderSteps{unsummarized}
		}
		var t totals
		t.add(x, y, x[origin], y[origin])
		return olderSteps{t.n, x[origin], t.x, t.xx, y[origin], t.y, t.yy, t.xy}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		if w.isDeviation() {
			s[4], s[5], s[6], s[7] = s[1], s[2], s[3], s[3]
		}
		t := totals{n: s[0], x: s[2], xx: s[3], y: s[5], yy: s[6], xy: s[7]}
		t.add(newest[:1], newest[len(newest)-1:], s[1], s[4])
		if result, ok := w.ofTotals(&t, nil, 0); ok {
			return result
		}
		return unresumed
	},
}

// resumeState is the working memory of Machine.resume, whose calls do not nest.
type resumeState struct {
	computed, cached [len(olderSteps{})][BlockSize]float64
	newest           [2][BlockSize]float64 // by argument
	row              [2]float64
	direct           [BlockSize]bool
}

// resume computes the window of a derived column from its summary.
func (m *Machine) resume(d *derived, state *derivedState, b *Block) []float64 {
	if m.resuming == nil {
		m.resuming = new(resumeState)
	}
	f, w, memory := m.ready(&state.frame, d.code), d.windows[0], m.resuming
	var fields [len(olderSteps{})][]float64
	var summarized Bits // the fields mostly lack the same rows, and then share one walk
	for k := range d.resumption.fields {
		fields[k] = throughCache(b, state.ids.fields[k], &d.resumption.inputs, memory.cached[k][:b.Len], func(from *Block) []float64 {
			if from.Members != summarized {
				summarized = from.Members
				m.summarize(w, &f.windows[0], from)
			}
			return memory.computed[k][:from.Len]
		})
	}
	m.newestArguments(d, state, b)
	dst, direct, s := f.own.numbers[d.result][:b.Len], memory.direct[:b.Len], &m.reducer.summary
	for i := range dst {
		dst[i], direct[i] = missing, b.Members.Has(i) && fields[0][i] == unsummarized
		if b.Members.Has(i) && fields[0][i] >= 0 {
			for k := range d.resumption.fields {
				s[k] = fields[k][i]
			}
			memory.row = [...]float64{memory.newest[0][i], memory.newest[1][i]}
			if dst[i] = d.resumption.resume(&m.reducer, w, s, memory.row[:len(w.args.kept)]); dst[i] == unresumed {
				dst[i], direct[i] = missing, true
			}
		}
	}
	if slices.Contains(direct, true) {
		m.beginWalk(w, &f.windows[0])
		m.walk(w, &f.windows[0], b.Source, direct, dst)
	}
	return dst
}

// newestArguments fills resumeState.newest with the arguments of a window at step 0.
func (m *Machine) newestArguments(d *derived, state *derivedState, b *Block) {
	w, dst := d.resumption.newest, &m.resuming.newest
	if in := w.column(); in != nil && in.place == (Place{Table: w.walk.Table}) {
		copy(dst[0][:], b.Numbers(in.place, in.operand, dst[0][:b.Len]))
		return
	}
	if p := d.resumption.current; p != nil {
		if state.current == nil {
			state.current = m.takeMachine(p)
		}
		inner, list := state.current, p.passes[0]
		if state.run != m.runs {
			state.run = m.runs
			inner.Begin(m.constants)
		}
		f := inner.ready(&inner.frames[0], list)
		inner.vary(f, list, 0, b)
		for i, register := range list.kept {
			copy(dst[i][:], f.numbers[register])
		}
		return
	}
	walking := &state.frame.windows[0]
	dst[0], dst[1] = nowhere, nowhere
	m.beginWalk(w, walking)
	for first := 0; first < b.Len; {
		var steps Steps
		if steps, first = b.Walk(&walking.walk, first, nil); len(steps.Windows()) > 0 {
			m.arguments(w, walking, steps)
			for i := range w.args.kept {
				pickSteps(0, m.values[i], steps.Windows(), dst[i][:b.Len])
			}
		}
	}
}

// summarize fills resumeState.computed for the members of a block.
func (m *Machine) summarize(w *window, state *windowState, b *Block) {
	dst := &m.resuming.computed
	copy(dst[0][:], nowhere[:])
	m.beginWalk(w, state)
	for first := 0; first < b.Len; {
		var steps Steps
		if steps, first = b.Walk(&state.walk, first, nil); len(steps.Windows()) == 0 {
			continue
		}
		m.arguments(w, state, steps)
		for _, of := range m.reducer.onePerRow(steps.Windows()) {
			older, second := m.values[0][of.From+1:of.To], m.values[len(w.args.kept)-1][of.From+1:of.To]
			for k, field := range w.row.reducer.resumable.summarize(&m.reducer, w, older, second) {
				dst[k][of.Row] = field
			}
		}
	}
}
