package expr

import "slices"

// Nearly every subject has a price in its current report, so last(close, 5d) rarely needs a walk.
// This file evaluates the argument of last on the current reports, and walks only for the subjects
// for which it is missing.

// CurrentSource is an optional interface of a Source whose rows are subjects.
type CurrentSource interface {
	// Reported returns the members that have a current report in a table. ok is false unless
	// reading those reports is much cheaper than a walk.
	Reported(table int) (rows Bits, ok bool)
}

// currentRows returns the rows with a step 0, if the window is a call to last whose argument can be
// evaluated on the current reports of a block.
func (w *window) currentRows(b *Block) (rows Bits, ok bool) {
	source, ok := b.Source.(CurrentSource)
	if !ok || b.Sweep != nil || !w.takesCurrent() {
		return rows, false
	}
	return source.Reported(w.walk.Table)
}

// takesCurrent reports whether the window is a call to last whose result is the value of its
// argument in the current report, unless that is missing.
func (w *window) takesCurrent() bool {
	beginsAtCurrent := w.fn == fnLast && w.daily && w.minValues == 1 && w.walk.Last.N == 0 && !w.walk.Age.Limited
	return beginsAtCurrent && w.readsOneReport()
}

// readsOneReport reports whether the arguments are computed from the indicators of a single report
// of the clock, as close and if(close > 0, close, missing) are.
func (w *window) readsOneReport() bool {
	return !slices.ContainsFunc(w.args.instructions, w.needsSteps)
}

// needsSteps reports whether an instruction of the argument may have another result for a subject
// than for its step 0.
func (w *window) needsSteps(in instruction) bool {
	if in.code == codeColumn {
		return in.place != Place{Table: w.walk.Table}
	}
	isConstant := in.code == codeConstant || in.code == codeImmediate
	return in.code.loadsRegister() && !isConstant
}

// lastOfBlock computes a window for which currentRows has returned the reported rows.
func (m *Machine) lastOfBlock(w *window, state *windowState, blockIndex int, b *Block, reported Bits, dst []float64) []float64 {
	f := m.readyFrame(&state.frame, w.args)
	m.runBlock(f, w.args, blockIndex, b)
	copy(dst, f.numbers[w.args.outputs[0]])
	unreported := new(FirstBits(len(dst))).AndNot(reported)
	for row := range unreported.Rows {
		dst[row] = missing
	}
	open := reported.AndNot(Present(dst))
	if open == (Bits{}) {
		return dst
	}
	state.open = resized(state.open, len(dst))
	for row := range state.open {
		state.open[row] = open.Has(row)
	}
	m.beginWalk(w, state)
	m.walk(w, state, b.Source, state.open, dst)
	return dst
}
