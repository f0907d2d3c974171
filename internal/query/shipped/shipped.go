// Package shipped lets the formulas and saved screens that come with sample data give way to a
// user's own changes of the catalog.
//
// Imports define them unasked, so they must not make a write fail that would succeed without them.
// The node that orders such a write adds their deletion to it; the log has only ordinary writes.
package shipped

import (
	"slices"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Definition is a formula or a saved screen of a table.
type Definition struct {
	Table, Name string
	screen      bool
	words       []string // of its expressions; a superset of the names that it reads
}

// Definitions are ordered so that each follows those that it reads.
type Definitions []Definition

func wordsOf(texts ...string) []string {
	return strings.FieldsFunc(strings.Join(texts, " "), func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// reads reports whether one of the definitions may read a name of a table.
func (d Definitions) reads(table, name string) bool {
	return slices.ContainsFunc(d, func(one Definition) bool { return one.reads(table, name) })
}

func (d Definition) reads(table, name string) bool {
	has := func(text string) bool {
		return !slices.ContainsFunc(wordsOf(text), func(word string) bool { return !slices.Contains(d.words, word) })
	}
	return has(name) && (d.Table == table || has(table))
}

// readsAny reports whether the definition reads one of some formulas.
func (d Definition) readsAny(others Definitions) bool {
	return slices.ContainsFunc(others, func(o Definition) bool { return !o.screen && d.reads(o.Table, o.Name) })
}

// classify returns the shipped definitions that nothing of the user's needs, and all others. added
// are the tables of a write.
func classify(tables []*protocol.Table, added []protocol.Table) (unasked, own Definitions) {
	for i := range added {
		unchanged, others := definitionsOf(&added[i])
		for _, d := range slices.Concat(unchanged, others) {
			d.words = append(d.words, d.Name) // the write itself decides about the name
			own = append(own, d)
		}
	}
	for _, t := range tables {
		unchanged, others := definitionsOf(t)
		unasked, own = append(unasked, unchanged...), append(own, others...)
	}
	for i, d := range slices.Backward(unasked) {
		if own.reads(d.Table, d.Name) {
			unasked, own = slices.Delete(unasked, i, i+1), append(own, d)
		}
	}
	return unasked, own
}

// InTheWayOf returns the fewest shipped definitions without which check accepts a write that it has
// rejected, or the error that remains without all of them.
func InTheWayOf(tables []*protocol.Table, w *protocol.PutTables, check func(*protocol.PutTables) error) (gone Definitions, _ error) {
	unasked, _ := classify(tables, w.Tables)
	definesFormulas := slices.ContainsFunc(w.Tables, func(t protocol.Table) bool { return len(t.Formulas) > 0 && len(t.Indicators) == 0 })
	if definesFormulas {
		unasked = nil
	}
	if err := check(unasked.DeletedIn(w)); err != nil {
		return nil, err
	}
	for i, d := range unasked {
		// One that reads a deleted formula goes too, or it would read the user's column instead.
		if d.readsAny(gone) || check(slices.Concat(gone, unasked[i+1:]).DeletedIn(w)) != nil {
			gone = append(gone, d)
		}
	}
	return gone, nil
}

// Reading returns the shipped definitions that need the indicator which a request deletes, or nil
// if one of the user's needs it too.
func Reading(tables []*protocol.Table, r *protocol.Remove) (gone Definitions) {
	var table, indicator string
	for _, t := range tables {
		for i := 0; i < len(t.Indicators) && tableref.Is(r.Table, t); i++ {
			if in := &t.Indicators[i]; r.Indicator != "" && (in.ID == r.Indicator || in.Code == r.Indicator) {
				table, indicator = t.Name, in.ID
			}
		}
	}
	unasked, own := classify(tables, nil)
	if r.Kind != protocol.RemoveIndicator || !slices.Equal(wordsOf(indicator), []string{indicator}) || own.reads(table, indicator) {
		return nil
	}
	for _, d := range unasked {
		if d.reads(table, indicator) || d.readsAny(gone) {
			gone = append(gone, d)
		}
	}
	return gone
}

// Lost returns the shipped definitions of one catalog that a later one lacks.
func Lost(before, after []*protocol.Table) Definitions {
	unasked, _ := classify(before, nil)
	left, own := classify(after, nil)
	return slices.DeleteFunc(unasked, func(d Definition) bool {
		return slices.ContainsFunc(slices.Concat(left, own), func(o Definition) bool { return o.Table == d.Table && o.Name == d.Name })
	})
}

// DeletedIn returns a copy of a write that also deletes the definitions.
func (d Definitions) DeletedIn(w *protocol.PutTables) *protocol.PutTables {
	longer := *w
	longer.Tables = slices.Clip(w.Tables)
	for _, one := range d {
		t := protocol.Table{Name: one.Table, Formulas: []protocol.Formula{{ID: one.Name, Delete: true}}}
		if one.screen {
			t.Formulas, t.Screens = nil, []protocol.SavedScreen{{Name: one.Name, Delete: true}}
		}
		longer.Tables = append(longer.Tables, t)
	}
	return &longer
}

// Message tells the user that the definitions give way; "" if there are none.
func (d Definitions) Message() string {
	if len(d) == 0 {
		return ""
	}
	names := make([]string, len(d))
	for i, one := range d {
		if names[i] = "formula " + one.Name; one.screen {
			names[i] = "saved screen " + one.Name
		}
	}
	return "this change deletes what came with the sample data and conflicts with it: " + strings.Join(names, ", ")
}

// MakeWay returns a write that also deletes the sample definitions for which check rejects it.
func MakeWay(tables []*protocol.Table, w *protocol.PutTables, check func(*protocol.PutTables) error) (*protocol.PutTables, error) {
	if check(w) == nil {
		return w, nil
	}
	gone, err := InTheWayOf(tables, w, check)
	return gone.DeletedIn(w), err
}
