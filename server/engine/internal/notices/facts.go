package notices

import (
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Most rules count the subjects that have some property. For a universe of chunks, such a property
// is a cached column, and a rule compares a whole chunk at once instead of visiting its subjects.

// Chunks supplies cached columns of chunks at the point of a query. A result is valid until the
// next call.
type Chunks interface {
	// HasFact reports whether a fact of a table is worth reading through Fact.
	HasFact(t *pit.Table, f *Fact) bool
	// Fact returns a fact of at least some rows; nil = none of them has a current report.
	Fact(t *pit.Table, f *Fact, of ChunkRows) []float64
	// MayHave reports whether any series of a table has a trait. It is true if that is not known.
	MayHave(t *pit.Table, trait *Trait) bool
	// Texts returns a column of texts, or nil if it is not cached.
	Texts(chunk int, key expr.TextKey) *expr.TextColumn
}

// ChunkRows is some subjects of a chunk.
type ChunkRows struct {
	Chunk int
	Rows  expr.Bits
}

func (c ChunkRows) count() (n int) {
	for _, word := range c.Rows {
		n += bits.OnesCount64(word)
	}
	return n
}

func (c ChunkRows) and(rows expr.Bits) ChunkRows { return ChunkRows{c.Chunk, c.Rows.And(rows)} }

// Fact is a number that follows from the dates, types and labels of one series, from the fiscal
// years of its subject, and from the catalog. It reads no values, so ticks do not change it. It is
// missing for a subject without a current report.
type Fact struct {
	Name string // identifies it in caches
	Of   func(t *pit.Table, c pit.Current) float64

	costly   bool // it opens the series of most subjects
	allTypes bool // it also reads the report types that the query leaves out
}

// Indexed reports whether the fact belongs in the time index, whose results may depend only on
// visible reports.
func (f *Fact) Indexed(t *pit.Table) bool { return f.costly && (!f.allTypes || t.Filter.Types == nil) }

// Trait is a property of a whole series, which follows from the same inputs as a Fact. Unlike a
// fact, it does not depend on the query's date. A rule uses it to skip a table in which it could
// find nothing at any date.
type Trait struct {
	Name string // identifies it in caches
	Of   func(t *pit.Table, number uint32) bool
}

var (
	typeFact = &Fact{Name: "report type", Of: func(_ *pit.Table, c pit.Current) float64 { return float64(c.Type()) }}

	quarterFact = &Fact{Name: "fiscal quarter", costly: true, Of: func(t *pit.Table, c pit.Current) (quarter float64) {
		t.WithSeries(c.Number, func(of series.Cursor) { quarter = float64(t.FiscalQuarter(of, c)) })
		return quarter
	}}
	assumedFact = &Fact{Name: "assumed year end", costly: true, Of: func(t *pit.Table, c pit.Current) float64 {
		return oneIf(t, c, (*pit.Table).AssumesYearEnd)
	}}
	offQuarterFact = &Fact{Name: "assumed year end without a quarter", Of: func(t *pit.Table, c pit.Current) float64 {
		if inCalendarQuarter(c.Date) {
			return 0
		}
		return assumedFact.Of(t, c)
	}}
	rivalFact = &Fact{Name: "rival report type", Of: func(t *pit.Table, c pit.Current) float64 {
		return oneIf(t, c, func(t *pit.Table, of series.Cursor, c pit.Current) bool {
			_, ok := rivalOf(t, of, c)
			return ok
		})
	}}
	alternatesFact = &Fact{Name: "alternating types", costly: true, allTypes: true, Of: func(t *pit.Table, c pit.Current) float64 {
		if _, inSeries := t.Rules().Months(c.Type()); inSeries {
			return 0
		}
		return oneIf(t, c, func(t *pit.Table, of series.Cursor, c pit.Current) bool { return alternatingYear(t, of, c) != nil })
	}}
)

func oneIf(t *pit.Table, c pit.Current, test func(*pit.Table, series.Cursor, pit.Current) bool) (value float64) {
	t.WithSeries(c.Number, func(of series.Cursor) {
		if test(t, of, c) {
			value = 1
		}
	})
	return value
}

// hasFact reports whether eachClass may be called.
func (a *Audit) hasFact(t *pit.Table, f *Fact, scope expr.Scope) bool {
	if a.Sheet != nil {
		return !t.Empty && len(a.Rows[scope]) > 0
	}
	return a.Chunks != nil && len(a.Rows[scope]) > 0 && a.Chunks.HasFact(t, f)
}

// eachClass calls visit with each value that a fact has in a scope, and with the subjects that have
// this value, one chunk at a time.
func (a *Audit) eachClass(t *pit.Table, f *Fact, scope expr.Scope, visit func(value float64, rows ChunkRows)) {
	if a.Sheet == nil {
		for _, rows := range a.Rows[scope] {
			eachValue(rows, a.Chunks.Fact(t, f, rows), visit)
		}
		return
	}
	classes := a.factClasses(t, f)
	for i := range classes {
		a.eachOf(&classes[i], scope, func(rows ChunkRows) { visit(classes[i].value, rows) })
	}
}

// eachValue calls visit with each distinct value of some rows, and with the rows that have it. It
// skips missing values. values may be nil.
func eachValue(rows ChunkRows, values []float64, visit func(value float64, rows ChunkRows)) {
	left := rows.and(expr.Present(values))
	for word := range left.Rows {
		for left.Rows[word] != 0 {
			value := values[64*word+bits.TrailingZeros64(left.Rows[word])]
			equal := left.and(expr.AtLeast(values, value)).and(expr.AtMost(values, value))
			visit(value, equal)
			left.Rows = left.Rows.AndNot(equal.Rows)
		}
	}
}

// tally adds the subjects of a scope to counts, by a fact that is an index of counts.
func (a *Audit) tally(t *pit.Table, f *Fact, scope expr.Scope, counts []int) {
	a.eachClass(t, f, scope, func(value float64, rows ChunkRows) { counts[int(value)] += rows.count() })
}

// having returns the subjects of a scope whose fact is 1.
func (a *Audit) having(t *pit.Table, f *Fact, scope expr.Scope) (subjects Class) {
	a.eachClass(t, f, scope, func(value float64, rows ChunkRows) {
		if value == 1 {
			subjects.add(rows)
		}
	})
	return subjects
}

// typeCounts returns the number of current reports of each report type.
func (a *Audit) typeCounts(t *pit.Table, scope expr.Scope) []int {
	counts := make([]int, len(a.reader.Root.Types()))
	if a.hasFact(t, typeFact, scope) {
		a.tally(t, typeFact, scope, counts)
		return counts
	}
	for _, c := range a.Current(t.Slot, scope) {
		counts[c.Type()]++
	}
	return counts
}
