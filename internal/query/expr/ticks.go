package expr

import "slices"

// A tick replaces values of the newest report of a series. Two kinds of functions over a daily
// table then need not read earlier reports again:
//
//   - One that skips step 0, as ago does, keeps its value.
//   - A window whose reducer is resumable caches a summary of all steps but step 0, one derived
//     column for each field, and completes it with the value at step 0.

// olderSteps is the summary of the steps after step 0. The first field is the number of
// values; missing if the row has no window, or unsummarized.
type olderSteps [4]float64

// unsummarized marks values that do not fit into a summary. Their window is computed directly.
const unsummarized = -1

// resumable computes a window in two parts. The result must have the same bits as the direct one.
type resumable struct {
	fields    int
	summarize func(r *reducer, w *window, older []float64) olderSteps
	resume    func(r *reducer, w *window, s *olderSteps, newest []float64) float64 // newest has one value
}

var resumableSum = &resumable{
	fields: 3,
	summarize: func(r *reducer, _ *window, older []float64) olderSteps {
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
	summarize: func(_ *reducer, w *window, older []float64) olderSteps {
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
	summarize: func(_ *reducer, _ *window, older []float64) olderSteps {
		p := pathOf(older)
		return olderSteps{float64(p.n), p.high, p.low, p.fall}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		return w.ofPath(pathOf(newest).then(path{int(s[0]), s[1], s[2], s[3]}))
	},
}

var resumableSmoothing = &resumable{
	fields: 2,
	summarize: func(_ *reducer, w *window, older []float64) olderSteps {
		n, mean := smooth(0, 0, older, w.param)
		return olderSteps{float64(n), mean}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		return w.ifEnough(smooth(int(s[0]), s[1], newest, w.param))
	},
}

var resumableProduct = &resumable{
	fields: 3,
	summarize: func(_ *reducer, _ *window, older []float64) olderSteps {
		p := productOf(older)
		return olderSteps{float64(p.n), float64(p.exponent), p.value}
	},
	resume: func(_ *reducer, w *window, s *olderSteps, newest []float64) float64 {
		return w.ofProduct(productOf(newest).then(product{int(s[0]), int(s[1]), s[2]}))
	},
}

var resumableSearch = &resumable{
	fields: 2,
	summarize: func(_ *reducer, w *window, older []float64) olderSteps {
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

// resumption is how a derived column that is one window is completed after a tick.
type resumption struct {
	*resumable
	newest *window // picks the argument at step 0
	inputs Inputs  // of the summary
}

// planTicks finds out what a tick leaves valid of a function over time.
func (d *derived) planTicks() {
	w := d.list[0].window
	if len(d.list) > 1 || w == nil || !w.daily || w.walk.Kind != Counted && w.walk.Kind != Dated || w.walk.Last.N > 0 {
		return
	}
	ahead, slides := false, false
	w.args.each(func(in *instruction) {
		if in.window != nil {
			ahead, slides = ahead || in.window.walk.Kind == Ahead, slides || in.window.fn != fnAgo
		}
	})
	older := d.inputs
	older.Newest = slices.DeleteFunc(slices.Clone(older.Newest), func(table int) bool { return table == w.walk.Table })
	switch {
	case ahead: // it leads back to step 0
	case w.walk.Skip > 0:
		d.inputs = older
	case slides: // a nested window may round differently when it is computed for one step
	case len(d.inputs.Subjects) > 0: // a tick of the other subject would discard the summary
	case w.row != nil && w.row.reducer.resumable != nil:
		walk := Walk{Table: w.walk.Table, Reports: 1, Count: 1, Aged: w.walk.Aged, Joins: w.walk.Joins}
		d.resumption = &resumption{w.row.reducer.resumable, &window{walk: walk, daily: true, args: w.args, fn: fnAgo}, older}
	}
}

// resumeState is the working memory of Machine.resume, whose calls do not nest.
type resumeState struct {
	computed, cached [len(olderSteps{})][BlockSize]float64
	newest           [BlockSize]float64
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
		fields[k] = throughCache(b, state.fieldIDs[k], &d.resumption.inputs, memory.cached[k][:b.Len], func(from *Block) []float64 {
			if from.Members != summarized {
				summarized = from.Members
				m.summarize(w, &f.windows[0], from)
			}
			return memory.computed[k][:from.Len]
		})
	}
	newest := memory.newest[:b.Len]
	if in := w.column(); in != nil && in.place == (Place{Table: w.walk.Table}) {
		newest = b.Numbers(in.place, in.operand, newest)
	} else {
		m.window(d.resumption.newest, &f.windows[0], b.Source, newest)
	}
	dst, direct, s := f.own.numbers[d.result][:b.Len], memory.direct[:b.Len], &m.reducer.summary
	for i := range dst {
		dst[i], direct[i] = missing, b.Members.Has(i) && fields[0][i] == unsummarized
		if b.Members.Has(i) && fields[0][i] >= 0 {
			for k := range d.resumption.fields {
				s[k] = fields[k][i]
			}
			dst[i] = d.resumption.resume(&m.reducer, w, s, newest[i:i+1])
		}
	}
	if slices.Contains(direct, true) {
		m.beginWalk(w, &f.windows[0])
		m.walk(w, &f.windows[0], b.Source, direct, dst)
	}
	return dst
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
			for k, field := range w.row.reducer.resumable.summarize(&m.reducer, w, m.values[0][of.From+1:of.To]) {
				dst[k][of.Row] = field
			}
		}
	}
}
