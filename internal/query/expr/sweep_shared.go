package expr

import (
	"crypto/sha256"
	"slices"
)

// Stretch is adjacent reports of a series, from a position on.
type Stretch struct {
	Series   SeriesView
	Position int
}

// SeriesView is the series of a subject in a table, up to a report date and a declare date.
type SeriesView struct {
	Table     int
	Subject   uint32
	To, Known int64
}

// StretchSteps is Steps whose arguments several windows can share. Steps need not implement it.
type StretchSteps interface {
	// Stretch reports whether the steps are one stretch, and their values depend on nothing else.
	Stretch() (Stretch, bool)
}

// SharedArguments keeps the arguments that windows have evaluated, for other windows with the same
// arguments. Between two calls of Reset it serves one SweptColumn and its peers, in one run and at
// one point in time. The zero value is empty.
type SharedArguments struct {
	kept   []keptArguments
	used   int
	values [maxSharedValues]float64
}

// maxSharedValues limits SharedArguments. Further arguments are evaluated for each window.
const maxSharedValues = 1 << 13

type keptArguments struct {
	class int
	Stretch
	x, y []float64
}

// Reset forgets all values.
func (s *SharedArguments) Reset() { s.kept, s.used = s.kept[:0], 0 }

// find returns the arguments of a class at n steps. x is nil if they are not kept.
func (s *SharedArguments) find(class int, at Stretch, n int) (x, y []float64) {
	for i := range s.kept {
		k := &s.kept[i]
		if from := at.Position - k.Position; k.class == class && k.Series == at.Series && from >= 0 && from+n <= len(k.x) {
			if len(k.y) > 0 {
				y = k.y[from:][:n]
			}
			return k.x[from:][:n], y
		}
	}
	return nil, nil
}

// keep copies arguments, if there is room.
func (s *SharedArguments) keep(class int, at Stretch, x, y []float64) {
	if free := s.values[s.used:]; len(x)+len(y) <= len(free) {
		s.used += copy(free, x) + copy(free[len(x):], y)
		s.kept = append(s.kept, keptArguments{class, at, free[:len(x)], free[len(x):][:len(y)]})
	}
}

// argumentsOf returns the arguments of a window at all steps.
func (m *Machine) argumentsOf(w *window, state *windowState, steps Steps) (x, y []float64) {
	var at Stretch
	class, shares := 0, false
	if source, ok := steps.(StretchSteps); ok && m.shared != nil {
		if class, shares = m.sweeps.classes[w]; shares {
			at, shares = source.Stretch()
		}
	}
	if shares {
		if x, y = m.shared.find(class, at, steps.Len()); x != nil {
			return x, y
		}
	}
	m.arguments(w, state, steps)
	if shares {
		m.shared.keep(class, at, m.values[0], m.values[1])
	}
	return m.values[0], m.values[1]
}

// argumentList identifies the arguments of a window.
type argumentList struct {
	window    *window
	id        string // equal for equal lists
	constants []int  // that it reads; their values complete the id
}

// appendShareable appends the arguments of a window, unless their values could differ between
// windows: a streak changes them, and the rounding of a nested window may depend on its first step.
func appendShareable(dst []argumentList, w *window) []argumentList {
	exact := w.fn != fnStreak
	w.args.each(func(in *instruction) {
		if in.window != nil && in.window.row != nil {
			by := in.window.row.reducer
			exact = exact && by != nil && !by.rounds && by != byMoments && by != byLine
		}
	})
	if !exact {
		return dst
	}
	var d derived
	d.addInputs(w.args)
	sum := sha256.Sum256(d.describe(nil, w.args))
	return append(dst, argumentList{w, string(sum[:]), d.constants})
}

// classify gives one class to the windows that have the same arguments, with the run's constants.
func (m *Machine) classify() {
	s := m.sweeps
	ids := make([]string, len(m.ofDerived))
	for k := range ids {
		ids[k] = m.ofDerived[k].ids.column
	}
	if slices.Equal(ids, s.classified) {
		return
	}
	s.classified, s.classes = ids, map[*window]int{}
	firstOf := map[string]int{}
	for i, list := range s.arguments {
		m.completeID(list.id, list.constants)
		if first, ok := firstOf[string(m.scratch)]; ok {
			s.classes[s.arguments[first].window], s.classes[list.window] = first, first
		} else {
			firstOf[string(m.scratch)] = i
		}
	}
}
