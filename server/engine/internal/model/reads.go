package model

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// Reads is what a query reads, as far as it matters where tables are split.
type Reads struct {
	Tables   []int
	Columns  []expr.Column    // the stored ones that its expressions read
	Subjects []string         // that of() names
	Keys     []expr.KeySource // from which it computes further subjects
	// Formulas are those with functions of the universe that it names itself. The other fields
	// include what they read.
	Formulas []*Formula
	Sections bool  // it reads the universes of other days
	Ends     []int // see expr.Inputs
	// Later says that it may read reports after its date, by ahead or in the period of a
	// cross-section.
	Later bool
	// Ages lists the reads whose limit of age counts from the newest day of a table.
	Ages []expr.Age
	// DatedWindows is as in expr.Inputs.
	DatedWindows bool
}

// NeedsNewestDays reports whether values depend on the newest day of a table, which a write to any
// subject may move.
func (r *Reads) NeedsNewestDays() bool { return len(r.Ages)+len(r.Formulas) > 0 }

// NeedsCensus reports whether values may depend on which tables hold events. Unlike Ages, its
// result is the same for all editions of a catalog.
func (r *Reads) NeedsCensus() bool { return len(r.Tables) > 1 || r.DatedWindows || len(r.Formulas) > 0 }

// AddTables adds tables.
func (r *Reads) AddTables(slots ...int) { r.Tables = appendNew(r.Tables, slots...) }

// Add adds other reads.
func (r *Reads) Add(other *Reads) {
	r.addData(other)
	r.Sections = r.Sections || other.Sections
	r.Formulas = appendNew(r.Formulas, other.Formulas...)
}

func (r *Reads) addData(other *Reads) {
	r.AddTables(other.Tables...)
	r.Later = r.Later || other.Later
	r.Ages, r.DatedWindows = appendNew(r.Ages, other.Ages...), r.DatedWindows || other.DatedWindows
	r.Keys, r.Ends = appendNew(r.Keys, other.Keys...), appendNew(r.Ends, other.Ends...)
	r.Columns, r.Subjects = appendNew(r.Columns, other.Columns...), appendNew(r.Subjects, other.Subjects...)
}

// AddInputs adds the inputs of a program, and the split ratios that apply to them.
func (r *Reads) AddInputs(c *Catalog, in expr.Inputs) {
	r.AddTables(in.Tables...)
	r.Later = r.Later || in.Ahead || in.Sections
	r.Ages, r.DatedWindows = appendNew(r.Ages, in.Ages...), r.DatedWindows || in.DatedWindows
	r.Keys, r.Ends = appendNew(r.Keys, in.Keys...), appendNew(r.Ends, in.Ends...)
	r.Subjects, r.Sections = appendNew(r.Subjects, in.Subjects...), r.Sections || in.Sections
	for _, read := range in.Columns {
		if c.IsFormula(read.Table, read.Column) {
			r.AddFormula(c, c.Formula(read.Table, read.Column))
			continue
		}
		r.Columns = appendNew(r.Columns, read)
		if table, column, ok := c.Splits(read.Table); ok && c.FollowsSplits(read.Table, read.Column) {
			r.AddTables(table)
			r.Columns = appendNew(r.Columns, expr.Column{Table: table, Column: column})
		}
	}
}

// AddFormula adds a formula.
func (r *Reads) AddFormula(c *Catalog, f *Formula) {
	switch r.AddTables(f.Reads...); {
	case f.Err != nil:
	case f.AcrossUniverse():
		r.addData(c.ReadsOf(f))
		r.Formulas = appendNew(r.Formulas, f)
	default:
		r.Add(c.ReadsOf(f))
	}
}

// ReadsOf returns what the expression of a valid formula reads. The result is shared.
func (c *Catalog) ReadsOf(f *Formula) *Reads {
	f.inputs.Do(func() { f.inputs.AddInputs(c, f.Inputs()) })
	return &f.inputs.Reads
}

func appendNew[T comparable](list []T, more ...T) []T {
	for _, x := range more {
		if !slices.Contains(list, x) {
			list = append(list, x)
		}
	}
	return list
}

// AnyPartial reports whether the root has only a share of one of some tables.
func (r *Root) AnyPartial(slots []int) bool {
	return r.Share() != nil && slices.ContainsFunc(slots, r.Partial)
}

// PartialSlots returns those of some slots whose tables are Partial, each once and in an order that
// is the same on all shards.
func (r *Root) PartialSlots(slots []int) []int {
	partial := slices.DeleteFunc(slices.Clone(slots), func(slot int) bool { return !r.Partial(slot) })
	slices.SortFunc(partial, r.catalog.CompareSlots)
	return slices.Compact(partial)
}

// FormulasPartial reports whether one of some formulas reads a table of which the root has only a
// share.
func (r *Root) FormulasPartial(slot int, columns []int) bool {
	return r.Share() != nil && slices.ContainsFunc(columns, func(column int) bool {
		return r.AnyPartial(r.catalog.Formula(slot, column).Reads)
	})
}

// AppendOwned appends the subjects of a list that belong to the root's shard.
func (r *Root) AppendOwned(dst, subjects []uint32) []uint32 {
	for _, n := range subjects {
		if r.Owns(n) {
			dst = append(dst, n)
		}
	}
	return dst
}

// SplitFormulas returns those of reads.Formulas that need other shards, in the same order on all.
func (r *Root) SplitFormulas(reads *Reads) (split []*Formula) {
	for _, f := range reads.Formulas {
		if r.AnyPartial(f.Reads) {
			split = append(split, f)
		}
	}
	slices.SortFunc(split, func(a, b *Formula) int { return cmp.Compare(a.name, b.name) })
	return split
}
