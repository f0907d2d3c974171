package expr

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
)

// This file evaluates a function over time, such as mean(high - low, 20d), for the rows of a block.
// It asks the Walker of the rows for their steps (walk.go), evaluates the argument high - low on
// all those steps, and hands the values to a reducer (reduce.go), which computes one result for
// each row.
//
// The type window is the compiled function. The exported type Window is something else: the range
// of steps of one row. The values of steps are always numbers, so texts and sets are converted to
// numbers and back by a textInterner, at the end of this file.

// window is a compiled function over time. It consists of a walk, the instructions that run on the
// steps of the walk, and the function that reduces the values of a row's steps to one result.
type window struct {
	walk Walk
	// daily is true if the clock is a daily table.
	daily bool
	// args computes the arguments of the function. Its outputs are numbers.
	args *instructionList
	// fn identifies the reduction. It is fnAgo for every function that picks a single step.
	fn functionID
	// function is set if the function has a reducer.
	function *function
	// minValues is the minimum number of values for a result.
	minValues int
	// param is the fraction for quantile, the weight of the newest value for ema and rma, or 1 for
	// "ties = first".
	param float64
	// seedValues is the number of values whose plain mean starts ema and rma. It is at least
	// minValues.
	seedValues int
	// marksCrowded is true if the rows of Steps.Crowded get the result crowded, to tell them from
	// the rows whose window is empty.
	marksCrowded bool
	// firstDirect is true if the newest window of a chain of overlapping windows is computed
	// directly instead of by sliding. A tick recomputes that window alone, and both results must
	// have the same rounding.
	firstDirect bool

	// key is the computed key in a call to of(). If it is nil, the key is Walk.Subject.
	key *computedKey
	// keyTree holds the expression of the key until compileKey compiles it.
	keyTree *node
	// keyItem is the index of the item that contains keyTree.
	keyItem int
}

// crowded stands for a missing sum or count that must not become 0. compileCall replaces it.
const crowded = math.MaxFloat64

// pickStep returns a window without arguments that picks step k of w.
func (w *window) pickStep(k int) *window {
	picker := &window{walk: w.walk, daily: w.daily, fn: fnAgo}
	picker.walk.OneADay, picker.walk.Total = false, false
	if w.walk.Kind == Counted {
		picker.walk.Skip, picker.walk.Count = k, 1
	} else {
		// Other walks cannot skip steps, so walk the whole window and pick the step afterwards.
		picker.walk.Whole = false
		picker.walk.Picks, picker.walk.Nth = w.walk.Kind == Dated, k
	}
	return picker
}

// describe appends everything that determines the result of the window, except its arguments.
func (w *window) describe(dst []byte) []byte {
	walk := w.walk
	// The cost does not affect the result. The subject is appended separately, in quotes, because
	// it may contain any characters.
	walk.Cost, walk.Subject = 0, ""
	if w.function != nil {
		dst = append(dst, w.function.Name...)
	}
	return fmt.Appendf(dst, "%v %q %d %d %v %t;", walk, w.walk.Subject, w.fn, w.minValues, w.param, w.marksCrowded)
}

// identity returns a text that is equal for equal windows of one program.
func (w *window) identity() string {
	text := w.describe(nil)
	if w.key != nil {
		text = append(text, w.key.identity()...)
	}
	for i := range w.args.instructions {
		in := &w.args.instructions[i]
		text = binary.AppendVarint(in.appendKey(text), int64(in.dst))
	}
	sum := sha256.Sum256(fmt.Append(text, w.args.outputs))
	return string(sum[:])
}

// windowState is the working memory of a window.
type windowState struct {
	// frame holds the registers of the arguments. It is nil until it is needed.
	frame *frame
	// walk is the walk that is in progress.
	walk Walk
	// results holds the result for each row if the rows are the steps of an outer window.
	results []float64
	// open marks the rows that need a further walk, such as those whose streak has not ended yet.
	open []bool
	// key is nil unless the key is computed.
	key *keyState
}

// A streak is first searched for in initialStreakSteps steps. While it has not ended, the number of
// steps grows by the factor streakGrowth.
const initialStreakSteps, streakGrowth = 8, 8

// computeWindow computes a function over time for all rows of a walker.
func (m *Machine) computeWindow(w *window, state *windowState, rows Walker, dst []float64) []float64 {
	fillMissing(dst)
	m.beginWalk(w, state)
	m.walk(w, state, rows, nil, dst)
	if w.fn != fnStreak {
		return dst
	}
	// A streak that fills its whole window may be longer still. Walk further for those rows, until
	// all streaks have ended.
	state.open = resized(state.open, len(dst))
	walk := &state.walk
	for {
		for i, length := range dst {
			state.open[i] = length == float64(walk.Count)
		}
		if !slices.Contains(state.open, true) {
			return dst
		}
		walk.Count *= streakGrowth
		m.walk(w, state, rows, state.open, dst)
	}
}

func fillMissing(dst []float64) {
	for filled := 0; filled < len(dst); {
		filled += copy(dst[filled:], allMissing[:])
	}
}

// beginWalk initializes state.walk for a window.
func (m *Machine) beginWalk(w *window, state *windowState) {
	state.walk = w.walk
	state.walk.Least = w.minValues
	// Tell the Walker how many numbers each step occupies, so that it can limit the size of a
	// batch: the results of nested windows, their computed keys, the arguments, and one number for
	// the reducer.
	state.walk.Vectors = len(w.args.windows) + w.args.keyVectors() + len(m.values) + 1
	if w.key != nil {
		state.walk.Keys = &state.key.rows
	}
}

// walk reduces the windows of the rows, batch by batch. If wanted is not nil, only the rows for
// which it is true need a result.
func (m *Machine) walk(w *window, state *windowState, rows Walker, wanted []bool, dst []float64) {
	for first := 0; first < len(dst); {
		var steps Steps
		steps, first = rows.Walk(&state.walk, first, wanted)
		if w.marksCrowded {
			for _, row := range steps.Crowded() {
				dst[row] = crowded
			}
		}
		if len(steps.Windows()) == 0 {
			continue
		}
		reduced := m.reduceStored(w, steps, dst)
		if !reduced {
			x, y := m.argumentsOf(w, state, steps)
			m.reducer.reduce(w, x, y, steps.Windows(), dst)
		}
	}
}

// soleColumn returns the instruction that reads the window's argument if the argument is a plain
// indicator. Otherwise it returns nil.
func (w *window) soleColumn() *instruction {
	if list := w.args.instructions; len(list) == 1 && list[0].code == codeColumn && len(w.args.outputs) == 1 {
		return &list[0]
	}
	return nil
}

// reduceStored reduces the windows of a plain indicator directly from storage, without copying the
// values. It reports whether it could.
//
// It does not handle standard deviations, which gain more from being computed several at a time
// (reducerState.deviations). Nor does it handle a reducer over a single step, as in mean(x, 1d).
// One Window may then stand for several rows (Window.More), which the loop below supports only for
// fnAgo.
func (m *Machine) reduceStored(w *window, steps Steps, dst []float64) bool {
	in := w.soleColumn()
	source, canBorrow := steps.(StoredSteps)
	picksNewest := w.fn == fnAgo && w.walk.Nth == 0
	reducesSeveralSteps := w.function != nil && !w.isDeviation() && (w.walk.Count > 1 || w.walk.Kind == Dated)
	supported := picksNewest || reducesSeveralSteps
	if !canBorrow || in == nil || !supported || !source.Stored(in.place, in.operand) {
		return false
	}
	m.values[0] = resized(m.values[0], steps.Len())
	for i, bounds := range steps.Windows() {
		x := source.Borrow(i, in.operand, m.values[0])
		if w.fn == fnAgo {
			copy(dst[bounds.Row:], x[:1+bounds.More])
		} else if len(x) >= w.minValues {
			y := m.reducer.secondArgument(w, x, nil)
			dst[bounds.Row] = w.function.reducer.direct(&m.reducer, w, x, y)
		}
	}
	return true
}

// evaluateArguments stores the arguments of a window at all steps in m.values. It first computes
// the nested windows for all steps at once, so that they can slide across block boundaries.
func (m *Machine) evaluateArguments(w *window, state *windowState, steps Steps) {
	f, n := m.readyFrame(&state.frame, w.args), steps.Len()
	f.onSteps = true
	for i, nested := range w.args.windows {
		nestedState := &f.windows[i]
		nestedState.results = m.windowOfSteps(nested, nestedState, steps, m.borrow(n))
	}
	defer m.giveBack(f.windows)
	// The second argument stays empty unless the function has one.
	m.values[1] = m.values[1][:0]
	for i := range w.args.outputs {
		m.values[i] = resized(m.values[i], n)
	}
	if in := w.soleColumn(); in != nil {
		// A plain indicator needs no registers.
		steps.Column(in.place, in.operand, m.values[0])
		return
	}
	for blockIndex := 0; blockIndex*BlockSize < n; blockIndex++ {
		f.block = steps.Block(blockIndex)
		m.runBlock(f, w.args, blockIndex, &f.block)
		// A step without a report is not a member of its block, and its arguments must be missing.
		hasGaps := f.block.Members != FirstBits(f.block.Len)
		for i, register := range w.args.outputs {
			values := m.values[i][blockIndex*BlockSize:][:f.block.Len]
			copy(values, f.numbers[register])
			for k := 0; hasGaps && k < len(values); k++ {
				if !f.block.Members.Has(k) {
					values[k] = missing
				}
			}
		}
	}
	f.block = Block{}
}

// borrow returns a buffer for the results of a nested window. All windows of a machine share these
// buffers, so that the memory does not grow with the number of windows.
func (m *Machine) borrow(n int) (results []float64) {
	if last := len(m.spare) - 1; last >= 0 {
		results = m.spare[last]
		m.spare = m.spare[:last]
	}
	return resized(results, n)
}

// giveBack returns the buffers of nested windows to m.spare.
func (m *Machine) giveBack(nested []windowState) {
	for i := len(nested) - 1; i >= 0; i-- {
		m.spare = append(m.spare, nested[i].results)
		nested[i].results = nil
	}
}

// readyFrame returns the frame for an instruction list other than a pass, such as the arguments of
// a window. It allocates the frame on first use and keeps it in *cached. It computes the uniform
// instructions once for each run.
func (m *Machine) readyFrame(cached **frame, il *instructionList) *frame {
	if *cached == nil {
		*cached = m.takeFrame(il)
	}
	f := *cached
	if f.run != m.runCount {
		f.run = m.runCount
		m.runUniform(f, il)
	}
	return f
}

// textInterner assigns numbers to the texts and sets of a run, so that windows and groups can treat
// them as numbers. A text is stored as a set with one element.
type textInterner struct {
	// numbers maps the encoding of a set to its index in sets.
	numbers map[string]float64
	sets    [][]string
	// key is scratch space for that encoding.
	key []byte
}

func (t *textInterner) reset() {
	clear(t.numbers)
	clear(t.sets)
	t.sets = t.sets[:0]
}

// number interns a set and returns its number. The number is missing if the set or the text is
// missing.
func (t *textInterner) number(set []string) float64 {
	if len(set) == 0 || set[0] == "" {
		return missing
	}
	t.key = t.key[:0]
	for _, text := range set {
		t.key = append(binary.AppendUvarint(t.key, uint64(len(text))), text...)
	}
	n, ok := t.numbers[string(t.key)]
	if !ok {
		if t.numbers == nil {
			t.numbers = map[string]float64{}
		}
		n = float64(len(t.sets))
		t.numbers[string(t.key)] = n
		t.sets = append(t.sets, slices.Clone(set))
	}
	return n
}

// pack executes codePack, which converts the texts or sets of n rows to their numbers.
func (t *textInterner) pack(f *frame, in *instruction, n int) {
	dst := f.storage.numbers[in.dst][:n]
	f.numbers[in.dst] = dst
	if column := f.columns[in.inputs[0]]; column != nil && column.texts != nil {
		// A cached column has an index, so each distinct text is looked up only once.
		fillMissing(dst)
		for i := range column.distinct {
			number := t.number(column.distinct[i : i+1])
			for row := range column.rows[i].Rows {
				dst[row] = number
			}
		}
		return
	}
	for i := range dst {
		if Type(in.operand) == Set {
			dst[i] = t.number(f.sets[in.args[0]].Of(i))
		} else {
			dst[i] = t.number(f.texts[in.args[0]][i : i+1])
		}
	}
}

// unpack executes codeUnpack, which converts the numbers of n rows back to texts or sets.
func (t *textInterner) unpack(f *frame, in *instruction, n int) {
	numbers := f.numbers[in.args[0]][:n]
	if in.bank == bankTexts {
		dst := f.storage.texts[in.dst][:n]
		for i, number := range numbers {
			dst[i] = ""
			if number == number {
				dst[i] = t.sets[int(number)][0]
			}
		}
		f.texts[in.dst] = dst
		return
	}
	dst := &f.storage.sets[in.dst]
	dst.Reset()
	for _, number := range numbers {
		if number == number {
			dst.texts = append(dst.texts, t.sets[int(number)]...)
		}
		dst.End()
	}
	f.sets[in.dst] = dst
}
