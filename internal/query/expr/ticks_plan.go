package expr

import "slices"

// This file decides at compile time what a derived column can keep after a tick, which replaces
// values in the newest report (ticks.go). There are four outcomes:
//
//   - The whole value stays valid, as for ago(close, 5d), which does not read the newest report.
//   - A summary of the older steps stays valid, as for mean(close, 200d). The column gets a
//     resumption.
//   - Nothing needs to stay valid, as for last(close, 5d), which the newest report usually decides.
//   - Nothing stays valid, as for median(close, 200d). The column is computed again.

// resumption describes how to update a derived column after a tick (ticks.go). The column must
// consist of a single window. To resume it is to combine the cached summary of its older steps with
// the new value at step 0.
type resumption struct {
	resumableReducer
	// inputs describes what the summary is computed from.
	inputs Inputs
	// argumentWindow reads the arguments at step 0 with a walk of one step.
	argumentWindow *window
	// argumentProgram is an optional, faster way to get the same values. It computes the arguments
	// directly for the subjects, without a walk. For mean(close / ago(close, 1d), 20d), the inner
	// ago then becomes a derived column of its own, which also survives a tick.
	argumentProgram *Program
}

// nestedWindows describes the functions over time in the arguments of a window.
type nestedWindows struct {
	// present is true if there is any such function.
	present bool
	// readsAhead is true if any nested function is ahead(), which can lead from an older step back
	// to step 0.
	readsAhead bool
	// roundingMayDiffer is true if resuming could change the rounding of a nested function. A full
	// computation slides the nested function across all steps, but resuming computes it directly
	// for step 0. The result of a query must not depend on which of the two has happened.
	roundingMayDiffer bool
	// exponentialMeans holds the directly nested calls of ema and rma that have the same clock.
	// They do not set roundingMayDiffer, because planTicks makes a full computation compute their
	// step 0 directly too.
	exponentialMeans []*window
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
		n.readsAhead = n.readsAhead || nested.walk.Kind == Ahead
		sameClock := nested.walk.Table == w.walk.Table
		countsFromQueryDay := nested.walk.Last.N > 0
		n.leavesClock = n.leavesClock || !sameClock || countsFromQueryDay
		isSmoothing := nested.function != nil && nested.function.reducer == bySmoothing
		if isSmoothing && sameClock && slices.Contains(w.args.windows, nested) {
			n.exponentialMeans = append(n.exponentialMeans, nested)
		} else if nested.fn != fnAgo {
			// fnAgo is exempt, because it only picks the value of one step and so never rounds.
			n.roundingMayDiffer = true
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
	walksBack := w.walk.Kind == Counted || w.walk.Kind == Dated
	countsFromQueryDay := w.walk.Last.N > 0
	if !walksBack || countsFromQueryDay {
		return nil
	}
	nested := nestingOf(w)
	// olderInputs describes the inputs of the steps that are older than step 0. It omits the clock
	// from Newest, so a tick of the clock does not outdate what is cached with these inputs.
	olderInputs := d.inputs
	olderInputs.Newest = slices.DeleteFunc(slices.Clone(olderInputs.Newest), func(table int) bool { return table == w.walk.Table })
	// Inputs.Subjects lists the subjects that calls such as of("us:QQQ", close) name.
	readsOtherSubjects := len(olderInputs.Subjects) > 0
	switch {
	case nested.readsAhead:
		// Nothing stays valid, because an older step may read the newest report.
	case w.walk.Skip > 0:
		// The window does not include step 0, so its whole value stays valid.
		d.inputs = olderInputs
	case w.takesCurrent() && w.walk.Kind == Counted && w.walk.Count <= shortWindow:
		// Few rows need the older steps, and walking through them costs no more than a summary.
		d.inputs.Shallow = true
	case nested.roundingMayDiffer, w.function == nil, w.function.reducer.resumable == nil:
		// Resuming could change the rounding, or the function has no resumableReducer.
	case w.function.reducer == byMoments && w.walk.Kind == Counted && w.walk.Count <= shortWindow:
		// resumableMoments does not summarize short windows.
	case readsOtherSubjects && nested.leavesClock:
		// The cache keeps a summary across the ticks of a subject that of() names, because it
		// assumes that older steps read only older reports of that subject (Inputs.Summary). A
		// nested function that has another clock, or counts from the day of the query, may reach
		// the newest report of that subject, so the window is not resumed.
	default:
		// The window can be resumed. Its older steps are cached as a summary.
		olderInputs.Summary = true
		// This walk visits only step 0. It has the same arguments as w, so it keeps the flags Aged
		// and Joins, which describe them. fnAgo picks the value of that one step.
		walk := Walk{Table: w.walk.Table, Reports: 1, Count: 1, Aged: w.walk.Aged, Joins: w.walk.Joins}
		r := &resumption{
			resumableReducer: *w.function.reducer.resumable,
			inputs:           olderInputs,
			argumentWindow:   &window{walk: walk, daily: true, args: w.args, fn: fnAgo},
		}
		d.resumption, d.inputs.Shallow = r, true
		if w.isDeviation() {
			// A standard deviation has one argument, and needs no fields for a second.
			r.fields = deviationFields
		}
		// Make a full computation round step 0 of these means as resuming does.
		for _, mean := range nested.exponentialMeans {
			mean.firstDirect = true
		}
		// The purpose of argumentProgram is to cache nested functions, so it needs at least one.
		// It is used only for arguments that follow the clock and do not depend on the day of the
		// query; argumentWindow handles all others. An uncached column is never resumed.
		followsClock := !nested.leavesClock && !olderInputs.Dated
		cacheableNested := nested.present && followsClock && !d.uncached
		// argumentProgram runs on the rows of the query. These rows are step 0 only if the call
		// reads nothing but the query's own table.
		if cacheableNested && w.walk.Table == c.ownTable.Slot && c.readsOnly(n, c.ownTable.Slot) {
			r.argumentProgram, err = c.compileArgumentProgram(n)
		}
	}
	return err
}

// compileArgumentProgram compiles the arguments of a window as a separate program, which takes the
// same constants as the whole program.
func (c *compiler) compileArgumentProgram(n *node) (*Program, error) {
	// The copy of the compiler resolves names as c does, but emits into a new program.
	inner := *c
	inner.program = &Program{passes: []*instructionList{new(instructionList)}}
	// derivePart consumes the gains, so the copy must not share the map of the whole program.
	inner.gains = map[*node]float64{}
	// c is inside a derived column. In the new program, the nested functions are outermost, and
	// become derived columns of their own.
	inner.noDerivedColumns = false
	// For change(), only the earlier value is cached, because it survives a tick (see derive).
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
