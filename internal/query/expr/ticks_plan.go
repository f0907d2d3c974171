package expr

import "slices"

// resumption is how a derived column that is one window is completed after a tick.
type resumption struct {
	resumable
	inputs Inputs  // of the summary
	newest *window // picks the arguments at step 0
	// current computes the same arguments for the subjects themselves. Their functions over time
	// are then derived columns, which outlive ticks in turn. It may be nil.
	current *Program
}

// nesting describes the functions over time in the arguments of a window.
type nesting struct {
	any   bool
	ahead bool // one leads back to step 0
	// rounds says that one may round differently when it is computed for step 0 alone. Those of
	// smoothed do not count, since window.firstDirect prevents that.
	rounds   bool
	smoothed []*window
	leaves   bool // one has another clock, or counts from the day of the query
}

func nestingOf(w *window) (n nesting) {
	w.args.each(func(in *instruction) {
		nested := in.window
		if nested == nil {
			return
		}
		n.any, n.ahead = true, n.ahead || nested.walk.Kind == Ahead
		n.leaves = n.leaves || nested.walk.Table != w.walk.Table || nested.walk.Last.N > 0
		if nested.row != nil && nested.row.reducer == bySmoothing && nested.walk.Table == w.walk.Table && slices.Contains(w.args.windows, nested) {
			n.smoothed = append(n.smoothed, nested)
		} else if nested.fn != fnAgo {
			n.rounds = true
		}
	})
	return n
}

// planTicks finds out what a tick leaves valid of the function over time of a node.
func (c *compiler) planTicks(d *derived, n *node) (err error) {
	w := d.list[0].window
	if len(d.list) > 1 || w == nil || !w.daily || w.walk.Kind != Counted && w.walk.Kind != Dated || w.walk.Last.N > 0 {
		return nil
	}
	nested, older := nestingOf(w), d.inputs
	older.Newest = slices.DeleteFunc(slices.Clone(older.Newest), func(table int) bool { return table == w.walk.Table })
	switch {
	case nested.ahead:
	case w.walk.Skip > 0:
		d.inputs = older
	case nested.rounds, w.row == nil, w.row.reducer.resumable == nil:
	case w.row.reducer == byMoments && w.walk.Kind == Counted && w.walk.Count <= shortWindow:
	case len(older.Subjects) > 0 && nested.leaves: // earlier steps may read the newest report of the other subject
	default:
		older.Summary = true
		walk := Walk{Table: w.walk.Table, Reports: 1, Count: 1, Aged: w.walk.Aged, Joins: w.walk.Joins}
		r := &resumption{resumable: *w.row.reducer.resumable, inputs: older, newest: &window{walk: walk, daily: true, args: w.args, fn: fnAgo}}
		if d.resumption = r; w.isDeviation() {
			r.fields = deviationFields
		}
		for _, mean := range nested.smoothed {
			mean.firstDirect = true
		}
		if nested.any && !nested.leaves && !older.Dated && !d.uncached && w.walk.Table == c.own.Slot && c.readsOnly(n, c.own.Slot) {
			r.current, err = c.currentArguments(n)
		}
	}
	return err
}

// currentArguments compiles the arguments of a window as a program of their own, which has the
// constants of the whole program.
func (c *compiler) currentArguments(n *node) (*Program, error) {
	own := *c
	own.program, own.gains = &Program{passes: []*code{new(code)}}, map[*node]float64{}
	own.deriving, own.ticking = false, true
	for _, arg := range n.args {
		v, err := own.node(arg, context{})
		if err != nil {
			return nil, err
		}
		own.show(value{typ: Number, id: own.asNumber(v, context{})}, needBoth)
	}
	c.program.bytes += own.end().bytes
	return own.program, nil
}
