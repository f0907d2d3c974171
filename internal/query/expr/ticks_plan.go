package expr

import "slices"

// This file decides at compile time what a derived column can keep after a tick, which replaces
// values in the newest report (ticks.go). There are three outcomes:
//
//   - The whole value stays valid, as for ago(close, 5d), which does not read the newest report.
//   - A summary of the older steps stays valid, as for mean(close, 200d). The column gets a
//     resumption.
//   - Nothing stays valid, as for median(close, 200d). The column is computed again.

// resumption describes how to update a derived column after a tick (ticks.go). The column must
// consist of a single window. To resume it is to combine the cached summary of its older steps with
// the new value at step 0.
type resumption struct {
	resumableReducer
	// inputs describes what the summary is computed from.
	inputs Inputs
	// newest is a window of one step, which reads the arguments at step 0.
	newest *window
	// current is an optional alternative to the window newest. It is a program that computes the
	// arguments directly for the subjects, without a walk. For mean(close / ago(close, 1d), 20d),
	// the inner ago then becomes a derived column of its own, which also survives a tick.
	current *Program
}

// nestedWindows describes the functions over time in the arguments of a window.
type nestedWindows struct {
	// present is true if there is any such function.
	present bool
	// The field ahead is true if any nested function is ahead(), which can lead from an older step
	// back to step 0.
	ahead bool
	// rounds is true if any nested function may give other bits when it is computed alone, as after
	// a tick, than when it slides. The windows in the field smoothed do not count, because
	// planTicks makes them compute step 0 alone in both cases (window.firstDirect).
	rounds bool
	// smoothed holds the directly nested exponential means that have the same clock.
	smoothed []*window
	// leavesClock is true if any nested function has another clock, or counts from the day of the
	// query.
	leavesClock bool
}

// nestingOf describes the functions over time, at any depth, in the arguments of w.
func nestingOf(w *window) (n nestedWindows) {
	w.args.eachInstruction(func(in *instruction) {
		nested := in.window
		if nested == nil {
			return
		}
		n.present = true
		n.ahead = n.ahead || nested.walk.Kind == Ahead
		n.leavesClock = n.leavesClock || nested.walk.Table != w.walk.Table || nested.walk.Last.N > 0
		isSmoothing := nested.function != nil && nested.function.reducer == bySmoothing
		if isSmoothing && nested.walk.Table == w.walk.Table && slices.Contains(w.args.windows, nested) {
			n.smoothed = append(n.smoothed, nested)
		} else if nested.fn != fnAgo {
			n.rounds = true
		}
	})
	return n
}

// planTicks determines how much of the derived column d, which was compiled from the call n, stays
// valid after a tick. If the whole value stays valid, planTicks removes the clock from
// d.inputs.Newest, so that the cache ignores its ticks. If a summary stays valid, planTicks sets
// d.resumption.
func (c *compiler) planTicks(d *derivedColumn, n *node) (err error) {
	// The column must be a single window over a daily table, whose steps run back from step 0.
	w := d.instructions[0].window
	if len(d.instructions) > 1 || w == nil || !w.daily {
		return nil
	}
	if w.walk.Kind != Counted && w.walk.Kind != Dated || w.walk.Last.N > 0 {
		return nil
	}
	nested := nestingOf(w)
	// olderInputs describes the inputs of the steps that are older than step 0.
	olderInputs := d.inputs
	olderInputs.Newest = slices.DeleteFunc(slices.Clone(olderInputs.Newest), func(table int) bool { return table == w.walk.Table })
	switch {
	case nested.ahead:
		// Nothing stays valid, because an older step may read the newest report.
	case w.walk.Skip > 0:
		// The window does not include step 0, so its whole value stays valid.
		d.inputs = olderInputs
	case nested.rounds, w.function == nil, w.function.reducer.resumable == nil:
		// The window cannot be resumed with the same bits.
	case w.function.reducer == byMoments && w.walk.Kind == Counted && w.walk.Count <= shortWindow:
		// resumableMoments does not summarize short windows.
	case len(olderInputs.Subjects) > 0 && nested.leavesClock:
		// An older step may read the newest report of the other subject.
	default:
		olderInputs.Summary = true
		walk := Walk{Table: w.walk.Table, Reports: 1, Count: 1, Aged: w.walk.Aged, Joins: w.walk.Joins}
		r := &resumption{
			resumableReducer: *w.function.reducer.resumable,
			inputs:           olderInputs,
			newest:           &window{walk: walk, daily: true, args: w.args, fn: fnAgo},
		}
		d.resumption = r
		if w.isDeviation() {
			r.fields = deviationFields
		}
		for _, mean := range nested.smoothed {
			mean.firstDirect = true
		}
		cacheableNested := nested.present && !nested.leavesClock && !olderInputs.Dated && !d.uncached
		// The separate program runs on the rows of the query. These rows are step 0 only if the
		// call reads nothing but the query's own table.
		if cacheableNested && w.walk.Table == c.ownTable.Slot && c.readsOnly(n, c.ownTable.Slot) {
			r.current, err = c.currentArguments(n)
		}
	}
	return err
}

// currentArguments compiles the arguments of a window as a separate program, which takes the same
// constants as the whole program.
func (c *compiler) currentArguments(n *node) (*Program, error) {
	inner := *c
	inner.program = &Program{passes: []*instructionList{new(instructionList)}}
	inner.gains = map[*node]float64{}
	inner.deriving = false
	inner.ticking = true
	for _, arg := range n.args {
		v, err := inner.compileNode(arg, evalContext{})
		if err != nil {
			return nil, err
		}
		inner.addResult(compiledValue{typ: Number, id: inner.asNumber(v, evalContext{})}, needBoth)
	}
	c.program.bytes += inner.finish().bytes
	return inner.program, nil
}
