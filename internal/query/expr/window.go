package expr

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// window is a compiled function over time: a walk, the instructions that run on its steps, and how
// the values of a row's steps are reduced to one.
type window struct {
	walk  Walk
	daily bool  // the clock is a daily table
	args  *code // keeps the arguments, as numbers
	fn    functionID
	row   *function // of a function with a reducer
	need  int       // the minimum number of values
	param float64   // the fraction of quantile; the weight of the newest value in ema and rma
	// nth is the step whose value fnAgo takes. -n is the last step of a window with more than n.
	nth int
	// firstDirect gives the newest window of a chain the bits that it has alone, as after a tick.
	firstDirect bool

	key     *computedKey // in a call to of(); nil = the key is Walk.Subject
	keyTree *node        // until key is compiled
	keyItem int          // the item that has keyTree
}

// step returns a window without arguments that picks step k of w.
func (w *window) step(k int) *window {
	one := &window{walk: w.walk, daily: w.daily, fn: fnAgo}
	if w.walk.Kind == Counted {
		one.walk.Skip, one.walk.Count = k, 1
	} else {
		one.walk.Whole, one.nth = false, k
	}
	return one
}

// describe appends everything that decides the result, except the arguments.
func (w *window) describe(dst []byte) []byte {
	walk := w.walk
	walk.Cost, walk.Subject = 0, ""
	if w.row != nil {
		dst = append(dst, w.row.Name...)
	}
	return fmt.Appendf(dst, "%v %q %d %d %v %d;", walk, w.walk.Subject, w.fn, w.need, w.param, w.nth)
}

// identity returns a text that is equal for equal windows of one program.
func (w *window) identity() string {
	text := w.describe(nil)
	if w.key != nil {
		text = append(text, w.key.identity()...)
	}
	for i := range w.args.list {
		text = binary.AppendVarint(w.args.list[i].key(text), int64(w.args.list[i].dst))
	}
	sum := sha256.Sum256(fmt.Append(text, w.args.kept))
	return string(sum[:])
}

// windowState is the working memory of a window.
type windowState struct {
	frame   *frame
	walk    Walk      // under way
	results []float64 // by row, if the rows are the steps of another window
	open    []bool    // by row: its streak has not ended yet
	key     *keyState // nil unless the key is computed
}

// A streak is first looked for in so many steps, and in a multiple of them while it does not end.
const firstStreak, streakGrowth = 8, 8

// window computes a function over time for all rows of a walker.
func (m *Machine) window(w *window, state *windowState, rows Walker, dst []float64) []float64 {
	fillMissing(dst)
	m.beginWalk(w, state)
	m.walk(w, state, rows, nil, dst)
	if w.fn != fnStreak {
		return dst
	}
	state.open = sized(state.open, len(dst))
	for longer := &state.walk; ; {
		for i, length := range dst {
			state.open[i] = length == float64(longer.Count)
		}
		if !slices.Contains(state.open, true) {
			return dst
		}
		longer.Count *= streakGrowth
		m.walk(w, state, rows, state.open, dst)
	}
}

func fillMissing(dst []float64) {
	for filled := 0; filled < len(dst); {
		filled += copy(dst[filled:], nowhere[:])
	}
}

func (m *Machine) beginWalk(w *window, state *windowState) {
	state.walk = w.walk
	state.walk.Least = w.need
	state.walk.Vectors = len(w.args.windows) + w.args.keyVectors() + len(m.values) + 1 // the reducer has one too
	if w.key != nil {
		state.walk.Keys = &state.key.rows
	}
}

// walk reduces the windows of the rows, batch by batch.
func (m *Machine) walk(w *window, state *windowState, rows Walker, wanted []bool, dst []float64) {
	for first := 0; first < len(dst); {
		var steps Steps
		if steps, first = rows.Walk(&state.walk, first, wanted); len(steps.Windows()) > 0 && !m.reduceStored(w, steps, dst) {
			x, y := m.argumentsOf(w, state, steps)
			m.reducer.reduce(w, x, y, steps.Windows(), dst)
		}
	}
}

// column returns the only instruction of a window whose argument is an indicator, or else nil.
func (w *window) column() *instruction {
	if list := w.args.list; len(list) == 1 && list[0].code == codeColumn && len(w.args.kept) == 1 {
		return &list[0]
	}
	return nil
}

// reduceStored reduces the windows of an indicator where the source has them, and reports whether
// it could. Deviations gain more from being computed together, and a window of one step may stand
// for several rows.
func (m *Machine) reduceStored(w *window, steps Steps, dst []float64) bool {
	in := w.column()
	source, ok := steps.(StoredSteps)
	suits := w.fn == fnAgo && w.nth == 0 || w.row != nil && !w.isDeviation() && (w.walk.Count > 1 || w.walk.Kind == Dated)
	if !ok || in == nil || !suits || !source.Stored(in.place, in.operand) {
		return false
	}
	m.values[0] = sized(m.values[0], steps.Len())
	for i, of := range steps.Windows() {
		if x := source.Borrow(i, in.operand, m.values[0]); w.fn == fnAgo {
			copy(dst[of.Row:], x[:1+of.More])
		} else if len(x) >= w.need {
			dst[of.Row] = w.row.reducer.direct(&m.reducer, w, x, m.reducer.second(w, x, nil))
		}
	}
	return true
}

// arguments evaluates the arguments of a window for all steps. Nested windows come first, and are
// computed for all steps at once, so that they slide across blocks.
func (m *Machine) arguments(w *window, state *windowState, steps Steps) {
	f, n := m.ready(&state.frame, w.args), steps.Len()
	f.stepping = true
	for i, nested := range w.args.windows {
		of := &f.windows[i]
		of.results = m.windowOfSteps(nested, of, steps, m.borrow(n))
	}
	defer m.giveBack(f.windows)
	m.values[1] = m.values[1][:0]
	for i := range w.args.kept {
		m.values[i] = sized(m.values[i], n)
	}
	if in := w.column(); in != nil {
		steps.Column(in.place, in.operand, m.values[0]) // it needs no registers
		return
	}
	for number := 0; number*BlockSize < n; number++ {
		f.block = steps.Block(number)
		m.vary(f, w.args, number, &f.block)
		gaps := f.block.Members != FirstBits(f.block.Len)
		for i, register := range w.args.kept {
			values := m.values[i][number*BlockSize:][:f.block.Len]
			copy(values, f.numbers[register])
			for k := 0; gaps && k < len(values); k++ {
				if !f.block.Members.Has(k) {
					values[k] = missing
				}
			}
		}
	}
	f.block = Block{}
}

// borrow returns memory for the results of a nested window. All windows of a machine share it, so
// that it does not grow with their number.
func (m *Machine) borrow(n int) (results []float64) {
	if last := len(m.spare) - 1; last >= 0 {
		results, m.spare = m.spare[last], m.spare[:last]
	}
	return sized(results, n)
}

func (m *Machine) giveBack(nested []windowState) {
	for i := len(nested) - 1; i >= 0; i-- {
		m.spare, nested[i].results = append(m.spare, nested[i].results), nil
	}
}

// ready returns the frame of a list that runs on demand, with the uniform values of the current
// run.
func (m *Machine) ready(at **frame, c *code) *frame {
	if *at == nil {
		*at = m.takeFrame(c)
	}
	f := *at
	if f.run != m.runs {
		f.run = m.runs
		m.uniform(f, c)
	}
	return f
}

// packed numbers the texts and sets of a run, so that windows can treat them as numbers. A text is
// a set of one.
type packed struct {
	numbers map[string]float64
	sets    [][]string
	key     []byte
}

func (p *packed) reset() {
	clear(p.numbers)
	clear(p.sets)
	p.sets = p.sets[:0]
}

func (p *packed) number(set []string) float64 {
	if len(set) == 0 || set[0] == "" {
		return missing
	}
	p.key = p.key[:0]
	for _, text := range set {
		p.key = append(binary.AppendUvarint(p.key, uint64(len(text))), text...)
	}
	n, ok := p.numbers[string(p.key)]
	if !ok {
		if p.numbers == nil {
			p.numbers = map[string]float64{}
		}
		n = float64(len(p.sets))
		p.numbers[string(p.key)], p.sets = n, append(p.sets, slices.Clone(set))
	}
	return n
}

// pack executes codePack.
func (p *packed) pack(f *frame, in *instruction, n int) {
	dst := f.own.numbers[in.dst][:n]
	for i := range dst {
		if Type(in.operand) == Set {
			dst[i] = p.number(f.sets[in.args[0]].Of(i))
		} else {
			dst[i] = p.number(f.texts[in.args[0]][i : i+1])
		}
	}
	f.numbers[in.dst] = dst
}

// unpack executes codeUnpack.
func (p *packed) unpack(f *frame, in *instruction, n int) {
	numbers := f.numbers[in.args[0]][:n]
	if in.bank == bankTexts {
		dst := f.own.texts[in.dst][:n]
		for i, number := range numbers {
			if dst[i] = ""; number == number {
				dst[i] = p.sets[int(number)][0]
			}
		}
		f.texts[in.dst] = dst
		return
	}
	dst := &f.own.sets[in.dst]
	dst.Reset()
	for _, number := range numbers {
		if number == number {
			dst.texts = append(dst.texts, p.sets[int(number)]...)
		}
		dst.End()
	}
	f.sets[in.dst] = dst
}
