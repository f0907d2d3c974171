package model

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/base/timespan"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Limits of a definition. They are constants, because all nodes must accept the same writes.
const (
	maxFormulaCost  = 100_000 // for one subject
	maxFormulaDepth = 32      // formulas that use each other
)

// Formula is a formula of a catalog, compiled. Its column follows the stored ones of its table.
type Formula struct {
	*expr.Formula       // nil if Err is not
	Err           error // why it does not compile
	Slot, Column  int
	Topic         string    // of its functions of the universe; "" = all subjects
	Fresh         expr.Span // narrows that universe, unless it is the zero value
	// KeepsAll is set if that universe keeps overdue and delisted subjects.
	KeepsAll bool

	// The following include the formulas that it uses.

	Reads  []int // the slots of the tables that it reads, its own too
	Shared bool  // a subject's value depends on other subjects
	Dated  bool  // the value depends on the day of the query

	name  string        // as TABLE.ID
	names []expr.Column // that its own text names
	// spans and mistake are the results of expr.Formula.SpanUses.
	spans   []expr.SpanUse
	mistake error
	// Costs for each subject that is asked for, and for each subject that exists.
	cost, universeCost float64
	depth              int

	inputs struct {
		sync.Once
		Reads
	}
	// ofAllTypes and ofNamedTypes cache Root.programOf for queries that see all report types of
	// the formula's table, and for queries that name some.
	ofAllTypes, ofNamedTypes atomic.Pointer[typedProgram]
}

// formulas are compiled on first use, when the tables of a new catalog are complete.
type formulas struct {
	once   sync.Once
	bySlot [][]*Formula
	err    error // of the first one that does not compile
}

// HasFormulas reports whether a table has any.
func (c *Catalog) HasFormulas(slot int) bool { return len(c.tables[slot].Formulas) > 0 }

// IsFormula reports whether a column is a formula.
func (c *Catalog) IsFormula(slot, column int) bool { return column >= len(c.tables[slot].Indicators) }

// Formula returns the formula of a column that is one.
func (c *Catalog) Formula(slot, column int) *Formula {
	c.formulas.once.Do(c.compileFormulas)
	return c.formulas.bySlot[slot][column-len(c.tables[slot].Indicators)]
}

// ColumnID returns the ID of an indicator or a formula.
func (c *Catalog) ColumnID(slot, column int) string {
	t := c.tables[slot]
	if c.IsFormula(slot, column) {
		return t.Formulas[column-len(t.Indicators)].ID
	}
	return t.Indicators[column].ID
}

// CheckFormulas returns why a formula is invalid, or nil. It depends on the catalog alone.
func (c *Catalog) CheckFormulas() error {
	c.formulas.once.Do(c.compileFormulas)
	return c.formulas.err
}

// CheckDeletion rejects deleting an indicator that a formula names. A negative column stands for
// the whole table, whose own formulas go with it.
func (c *Catalog) CheckDeletion(slot, column int) error {
	c.formulas.once.Do(c.compileFormulas)
	for _, f := range slices.Concat(c.formulas.bySlot...) {
		switch {
		case column < 0 && f.Slot != slot && slices.ContainsFunc(f.names, func(n expr.Column) bool { return n.Table == slot }):
			return validate.BadRequest("formula %s needs table %q; change or delete the formula first", f.name, c.tables[slot].Name)
		case slices.Contains(f.names, expr.Column{Table: slot, Column: column}):
			return validate.BadRequest("formula %s needs indicator %q; change or delete the formula first", f.name, c.ColumnID(slot, column))
		}
	}
	return nil
}

func (c *Catalog) compileFormulas() {
	c.formulas.bySlot = make([][]*Formula, len(c.tables))
	for slot, t := range c.tables {
		c.formulas.bySlot[slot] = make([]*Formula, len(t.Formulas))
	}
	for slot, t := range c.tables {
		for i := range t.Formulas {
			if f := c.compileFormula(slot, len(t.Indicators)+i, nil); c.formulas.err == nil {
				c.formulas.err = f.Err
			}
		}
	}
}

// compileFormula compiles a formula, after those that it uses. users are waiting for it, the
// outermost first.
func (c *Catalog) compileFormula(slot, column int, users []*Formula) *Formula {
	t := c.tables[slot]
	i := column - len(t.Indicators)
	if f := c.formulas.bySlot[slot][i]; f != nil {
		return f
	}
	stated := &t.Formulas[i]
	f := &Formula{Slot: slot, Column: column, Topic: stated.Topic, Reads: []int{slot}, name: t.Name + "." + stated.ID, depth: 1}
	c.formulas.bySlot[slot][i] = f
	d := &definition{catalog: c, path: append(slices.Clip(users), f), Formula: f}
	compiled, err := expr.Define(d, t.Name, stated.Expression)
	if taken, ok := c.columns[slot].Column(stated.ID); ok {
		err = fmt.Errorf("the name is also that of indicator %q", t.Indicators[taken].ID)
	} else if err == nil {
		err = cmp.Or(d.describe(compiled), d.setFresh(compiled, stated.Fresh))
	}
	switch {
	case f.Err != nil: // a cycle, or the error of a formula that it uses
	case err != nil:
		f.Err = ExpressionError("formula "+f.name, err)
	default:
		f.Formula = compiled
		f.spans, f.mistake = compiled.SpanUses()
	}
	return f
}

// definition is a formula while it is compiled. It implements expr.Catalog.
type definition struct {
	*Formula
	catalog *Catalog
	path    []*Formula // that are being compiled; this one is the last
}

// describe records what a compiled formula reads and costs, and checks the limits.
func (d *definition) describe(compiled *expr.Formula) error {
	c, in := d.catalog, compiled.Inputs()
	d.Reads, d.names = append(d.Reads, in.Tables...), compiled.Names()
	d.Shared, d.Dated = compiled.AcrossUniverse() || len(in.Subjects)+len(in.Keys) > 0, in.Dated || len(in.Ages) > 0
	if d.cost = compiled.Cost(); compiled.AcrossUniverse() {
		d.cost, d.universeCost = 1, d.cost
	}
	for _, read := range in.Columns {
		if c.IsFormula(read.Table, read.Column) {
			used := c.compileFormula(read.Table, read.Column, d.path)
			d.Reads, d.Shared, d.Dated = append(d.Reads, used.Reads...), true, d.Dated || used.Dated
			d.universeCost += used.universeCost
		} else if splits, _, ok := c.Splits(read.Table); ok && c.FollowsSplits(read.Table, read.Column) {
			d.Reads, d.Dated = append(d.Reads, splits), true
		}
	}
	slices.Sort(d.Reads)
	d.Reads = slices.Compact(d.Reads)
	// Another estimate becomes current when a period ends.
	d.Dated = d.Dated || slices.ContainsFunc(d.Reads, c.HoldsEstimates)
	if cost := d.cost + d.universeCost; cost > maxFormulaCost {
		return fmt.Errorf("it costs %.0f for each subject (names, literals, operators and functions, times periods), "+
			"at most %d is allowed; use shorter windows", cost, maxFormulaCost)
	}
	if d.depth > maxFormulaDepth {
		return fmt.Errorf("it begins a chain of %d formulas that use each other, at most %d are allowed", d.depth, maxFormulaDepth)
	}
	return nil
}

// setFresh follows describe. Unless the universe keeps all subjects, they leave it as days pass,
// without a write.
func (d *definition) setFresh(compiled *expr.Formula, text string) (err error) {
	d.KeepsAll = text == protocol.FreshNone
	if d.KeepsAll || !compiled.AcrossUniverse() {
		return nil
	}
	d.Dated = true
	if text != "" {
		d.Fresh.N, d.Fresh.Unit, err = timespan.ParseAge(text)
	}
	return err
}

func (d *definition) Table(name string) (expr.Table, bool) { return d.catalog.TableOf(d.Slot, name) }

func (d *definition) Tables() iter.Seq[string] { return d.catalog.TableNames() }

func (d *definition) Indicators(slot int) iter.Seq[string] {
	return slices.Values(d.catalog.Readable(slot).All())
}

func (d *definition) Indicator(slot int, name string) (expr.Indicator, bool) {
	return d.catalog.operand(slot, name, func(slot, column int) *Formula {
		used := d.catalog.compileFormula(slot, column, d.path)
		d.depth = max(d.depth, used.depth+1)
		if first := slices.Index(d.path, used); first >= 0 {
			d.Err = cycleOf(d.path[first:])
		} else if used.Err != nil {
			d.Err = used.Err
		}
		return used
	})
}

func cycleOf(path []*Formula) error {
	var names strings.Builder
	for _, f := range path {
		names.WriteString(f.name + " -> ")
	}
	return validate.BadRequest("formula %s: the definitions form a cycle: %s%[1]s", path[0].name, names.String())
}

// Subjects, tags and report types are data, which may arrive after the catalog.

func (*definition) HasTagKind(string) bool               { return true }
func (*definition) OddTypes(int) []expr.OddType          { return nil }
func (*definition) TestsPeriods() bool                   { return false }
func (*definition) HasSubject(string) bool               { return true }
func (*definition) TagKinds() iter.Seq[string]           { return slices.Values([]string{}) }
func (*definition) SubjectsNear(string) iter.Seq[string] { return slices.Values([]string{}) }

// TableOf describes a table to an expression of the table own, which has the name "".
func (c *Catalog) TableOf(own int, name string) (_ expr.Table, ok bool) {
	if name != "" {
		if own, ok = c.Find(name); !ok {
			return expr.Table{}, false
		}
	}
	cadence := c.tables[own].Cadence
	// An estimate stops being current when its period ends, and so never becomes overdue.
	expires := c.Expires(own) && !c.HoldsEstimates(own)
	return expr.Table{Slot: own, Monthly: cadence.Monthly(), Daily: cadence == protocol.CadenceDay,
		Expires: expires, Events: c.HoldsEvents(own), MixedSpans: c.hasMixedSpans(own)}, true
}

// Operand describes an indicator or a formula to an expression.
func (c *Catalog) Operand(slot int, name string) (expr.Indicator, bool) {
	return c.operand(slot, name, c.Formula)
}

func (c *Catalog) operand(slot int, name string, formula func(slot, column int) *Formula) (expr.Indicator, bool) {
	column, ok := c.readable[slot].Column(name)
	switch {
	case !ok:
		return expr.Indicator{}, false
	case c.IsFormula(slot, column):
		compiled := formula(slot, column).Formula
		return expr.Indicator{Column: column, Formula: compiled}, compiled != nil
	}
	return expr.Indicator{Column: column, Kind: expr.Kind(c.tables[slot].Indicators[column].Kind)}, true // both number the kinds alike
}

// Traits reports whether one of some formulas is Shared, and whether one is Dated.
func (c *Catalog) Traits(slot int, columns []int) (shared, dated bool) {
	for _, column := range columns {
		f := c.Formula(slot, column)
		shared, dated = shared || f.Shared, dated || f.Dated
	}
	return shared, dated
}

// FormulaReads returns what the valid ones of some formulas read.
func (c *Catalog) FormulaReads(slot int, columns []int) (reads Reads) {
	for _, column := range columns {
		reads.AddFormula(c, c.Formula(slot, column))
	}
	return reads
}

// UsesUniverse reports whether one of some formulas has a function of the universe, also through
// another formula.
func (c *Catalog) UsesUniverse(slot int, columns []int) bool {
	return slices.ContainsFunc(columns, func(column int) bool {
		f := c.Formula(slot, column)
		return f.Err == nil && (f.AcrossUniverse() || len(c.ReadsOf(f).Formulas) > 0)
	})
}

// FormulaError returns why some formulas cannot be evaluated for a query that names the given
// report types: they combine periods of different lengths, or the catalog was not checked.
func (r *Root) FormulaError(slot int, columns []int, types []string) (err error) {
	for _, column := range columns {
		f := r.catalog.Formula(slot, column)
		err = errors.Join(err, f.Err, r.CheckPeriods(f, types))
	}
	return err
}

// FormulaCost returns the cost of some formulas for a number of values each, at a number of
// moments.
func (r *Root) FormulaCost(slot int, columns []int, values, moments int) (cost float64) {
	for _, column := range columns {
		f := r.catalog.Formula(slot, column)
		cost += f.cost*float64(values) + f.universeCost*float64(r.universeOf(f))*float64(moments)
	}
	return cost
}

// universeOf returns the number of subjects in the largest table that a formula reads. A shard
// assumes that the others have as many as itself.
func (r *Root) universeOf(f *Formula) (subjects int) {
	for _, slot := range f.Reads {
		n := r.Table(slot).SeriesCount()
		if r.Partial(slot) {
			n *= r.Share().Shards
		}
		subjects = max(subjects, n)
	}
	return min(subjects, len(r.all))
}

// ExpressionError returns the bad request for a faulty expression at some place of a request. Its
// detail tells clients whether the fault is an unknown indicator.
func ExpressionError(place string, err error) error {
	rejection := protocol.Errorf(protocol.CodeBadRequest, "%s: %v", place, err)
	if errors.Is(err, expr.ErrIndicator) {
		rejection.Detail = protocol.UnknownIndicatorInExpression
	}
	return rejection
}
