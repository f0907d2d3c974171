package expr

import (
	"crypto/sha256"
	"slices"
)

// Several functions over time often have the same arguments, as in mean(high - low, 50d) and
// max(high - low, 20d). During a sweep (sweep.go), they are computed for the same subject one after
// another. This file lets the later windows reuse the values of high - low that the first window
// has evaluated.
//
// Values can be reused if two things match. The windows must have equal arguments, in which case
// they get the same number, called their class. And the steps of the later window must lie within
// the stretch, or range of adjacent reports, that the first window has evaluated.

// Stretch identifies a sequence of adjacent reports in a series by its first position.
type Stretch struct {
	Series   SeriesView
	Position int
}

// SeriesView identifies the visible part of the series of a subject in a table.
type SeriesView struct {
	Table   int
	Subject uint32
	// To is the latest visible report date, and Known is the latest visible declare date.
	To, Known int64
}

// StretchSteps is an optional interface of Steps. It lets several windows share their evaluated
// arguments.
type StretchSteps interface {
	// Stretch returns the stretch that the steps cover. It reports false unless the steps form a
	// single stretch, and their values depend on nothing else.
	Stretch() (Stretch, bool)
}

// SharedArguments caches the evaluated arguments of windows, for other windows that have the same
// arguments. Between two calls to Reset, it may serve only the columns that one call to
// SweptColumn.AppendPeers returns, in one run and at one point in time. The zero value is an empty
// cache.
type SharedArguments struct {
	// kept holds the cache entries, whose slices point into values.
	kept []keptArguments
	// used is the number of elements of values that are occupied.
	used   int
	values [maxSharedValues]float64
}

// maxSharedValues is the capacity of SharedArguments. Arguments that do not fit are evaluated again
// for each window.
const maxSharedValues = 1 << 13

// keptArguments is one cache entry: the values of a class of arguments (see sweepPlan.classes) over
// a stretch.
type keptArguments struct {
	class int
	Stretch
	x, y []float64
}

// Reset forgets all values.
func (s *SharedArguments) Reset() { s.kept, s.used = s.kept[:0], 0 }

// find returns the cached arguments of a class for the first n steps of a stretch. x is nil if they
// are not cached.
func (s *SharedArguments) find(class int, stretch Stretch, n int) (x, y []float64) {
	for i := range s.kept {
		k := &s.kept[i]
		from := stretch.Position - k.Position
		covers := from >= 0 && from+n <= len(k.x)
		if k.class == class && k.Series == stretch.Series && covers {
			if len(k.y) > 0 {
				y = k.y[from:][:n]
			}
			return k.x[from:][:n], y
		}
	}
	return nil, nil
}

// keep copies arguments into the cache if there is room.
func (s *SharedArguments) keep(class int, stretch Stretch, x, y []float64) {
	if free := s.values[s.used:]; len(x)+len(y) <= len(free) {
		copy(free, x)
		copy(free[len(x):], y)
		s.used += len(x) + len(y)
		s.kept = append(s.kept, keptArguments{class, stretch, free[:len(x)], free[len(x):][:len(y)]})
	}
}

// argumentsOf returns the arguments of a window at all steps. It uses the SharedArguments of a
// sweep if it can.
func (m *Machine) argumentsOf(w *window, state *windowState, steps Steps) (x, y []float64) {
	var stretch Stretch
	class, canShare := 0, false
	if source, ok := steps.(StretchSteps); ok && m.shared != nil {
		class, canShare = m.sweeps.classes[w]
		if canShare {
			stretch, canShare = source.Stretch()
		}
	}
	if canShare {
		x, y = m.shared.find(class, stretch, steps.Len())
		if x != nil {
			return x, y
		}
	}
	m.evaluateArguments(w, state, steps)
	if canShare {
		m.shared.keep(class, stretch, m.values[0], m.values[1])
	}
	return m.values[0], m.values[1]
}

// argumentList identifies the arguments of a window.
type argumentList struct {
	window *window
	// id is equal for equal instruction lists.
	id string
	// constants holds the indexes of the constants that the list reads. Their values are appended
	// to id in each run.
	constants []int
}

// appendShareable appends the argumentList of a window, unless sharing the arguments could change a
// result. That happens in two cases: a streak overwrites its arguments, and the rounding of a
// nested window may depend on the step from which it began to slide.
func appendShareable(dst []argumentList, w *window) []argumentList {
	shareable := w.fn != fnStreak
	w.args.eachInstruction(func(in *instruction) {
		if in.window != nil && in.window.function != nil {
			reducer := in.window.function.reducer
			shareable = shareable && reducer != nil && !reducer.rounds && reducer != byMoments && reducer != byLine
		}
	})
	if !shareable {
		return dst
	}
	// An empty derived column serves to collect the constants and to describe the instructions.
	var d derivedColumn
	d.addInputs(w.args)
	sum := sha256.Sum256(d.describe(nil, w.args))
	return append(dst, argumentList{w, string(sum[:]), d.constants})
}

// classifyArguments assigns one class to all windows whose arguments are equal under the constants
// of the current run. A window whose arguments equal no others gets no class.
func (m *Machine) classifyArguments() {
	s := m.sweeps
	// The ids of the derived columns include their constants, so the classes stay valid as long as
	// these ids do not change.
	ids := make([]string, len(m.derivedStates))
	for k := range ids {
		ids[k] = m.derivedStates[k].ids.column
	}
	if slices.Equal(ids, s.classified) {
		return
	}
	s.classified = ids
	s.classes = map[*window]int{}
	firstOf := map[string]int{}
	for i, list := range s.arguments {
		// completeID writes the id with the constants to m.scratch. A class is numbered by the
		// index of its first list.
		m.completeID(list.id, list.constants)
		if first, ok := firstOf[string(m.scratch)]; ok {
			s.classes[s.arguments[first].window], s.classes[list.window] = first, first
		} else {
			firstOf[string(m.scratch)] = i
		}
	}
}
