package model

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// A catalog compiles its formulas without report types, because all nodes must accept a definition
// whatever data they hold. A formula that reads a table with odd types (Root.OddTypes) is compiled
// again before it runs, so that it keeps years and quarters apart as a query does. Both programs
// read the same tables and indicators.

// typedProgram is a formula that was compiled for a list of report types.
type typedProgram struct {
	types   []string
	formula *expr.Formula
	err     error
}

// WithMachine calls use with a machine that has loaded a valid formula. namesTypes is true if the
// query sees only some report types of the formula's table.
func (r *Root) WithMachine(f *Formula, namesTypes bool, use func(m *expr.Machine) error) error {
	p := r.programOf(f, namesTypes)
	if p.err != nil {
		return p.err
	}
	return p.formula.WithMachine(use)
}

// programOf returns a formula as it is compiled for the report types of the root.
func (r *Root) programOf(f *Formula, namesTypes bool) *typedProgram {
	cached := &f.ofAllTypes
	if namesTypes {
		cached = &f.ofNamedTypes
	}
	if p := cached.Load(); p != nil && slices.Equal(p.types, r.Types()) {
		return p
	}
	p := &typedProgram{types: slices.Clone(r.Types()), formula: f.Formula}
	d := typedDefinition{&definition{Formula: f, catalog: r.catalog}, r, namesTypes}
	if slices.ContainsFunc(f.Reads, func(slot int) bool { return len(d.OddTypes(slot)) > 0 }) {
		t := r.catalog.tables[f.Slot]
		p.formula, p.err = expr.Define(d, t.Name, t.Formulas[f.Column-len(t.Indicators)].Expression)
	}
	cached.Store(p)
	return p
}

// typedDefinition is the expr.Catalog of a valid formula while it is compiled again.
type typedDefinition struct {
	*definition
	root       *Root
	namesTypes bool
}

// Indicator records nothing in the formula, which other queries are reading.
func (t typedDefinition) Indicator(slot int, name string) (expr.Indicator, bool) {
	return t.catalog.Operand(slot, name)
}

func (t typedDefinition) OddTypes(slot int) []expr.OddType {
	if t.namesTypes && slot == t.Slot {
		return nil
	}
	return t.root.OddTypes(slot)
}
