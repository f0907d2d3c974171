package protocol

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/timespan"
)

// FeatureFormulas is the HELLO feature for Table.Formulas, Table.Screens, Indicator.Format,
// Indicator.Set and Screen.Saved.
const FeatureFormulas = "formulas"

// FeatureFreshFormulas is the feature of HELLO for Formula.Fresh.
const FeatureFreshFormulas = "fresh_formulas"

// MaxFormulas is the maximum number of formulas of a table.
const MaxFormulas = 1_024

// Formula is a named expression that queries use like an indicator of its table
// (docs/guides/formulas.md). A PutTables creates the formula, or replaces all fields of the formula
// with the same ID.
type Formula struct {
	// ID shares one namespace with the IDs and codes of the table's indicators.
	ID         string `wire:"id"`
	Expression string `wire:"expression"`
	Title      string `wire:"title"`
	Unit       string `wire:"unit"`
	// Format is an optional display format; see ParseFormat.
	Format string `wire:"format"`
	// Topic is the universe for the formula's functions of the universe, such as ranks. If it is
	// empty, they cover all subjects.
	Topic string `wire:"topic"`
	// Delete makes a PutTables delete the formula with this ID. It is never set in a response.
	Delete bool `wire:"delete"`
	// Fresh is a maximum age of reports, such as "10d", which narrows the universe as Screen.Fresh
	// does. If it is empty, overdue and delisted subjects leave the universe. FreshNone keeps them.
	Fresh string `wire:"fresh,feature=fresh_formulas"`
}

// Check returns an error if the formula's ID or one of its texts cannot be stored. It does not
// parse the expression.
func (f *Formula) Check() error {
	if f.Delete && *f != (Formula{ID: f.ID, Delete: true}) {
		return Errorf(CodeBadRequest, "only the id may be set when deleting")
	}
	if err := fieldError("id", f.ID, CheckIndicator(f.ID)); err != nil || f.Delete {
		return err
	}
	if strings.TrimSpace(f.Expression) == "" {
		return Errorf(CodeBadRequest, "an expression is required")
	}
	if f.Topic != "" {
		if err := fieldError("topic", f.Topic, CheckName(f.Topic)); err != nil {
			return err
		}
	}
	if f.Fresh != "" && f.Fresh != FreshNone {
		if _, _, err := timespan.ParseAge(f.Fresh); err != nil {
			return Errorf(CodeBadRequest, "fresh: %v, or none", err)
		}
	}
	return cmp.Or(
		fieldError("expression", f.Expression, CheckText(lineBreaks.Replace(f.Expression))),
		checkDisplay(f.Title, f.Unit, f.Format),
	)
}

// lineBreaks replaces the control characters that an expression may contain with spaces, so that
// CheckText accepts them.
var lineBreaks = strings.NewReplacer("\n", " ", "\r", " ", "\t", " ")

// checkDisplay validates the texts that describe a formula or an indicator to people.
func checkDisplay(title, unit, format string) error {
	_, err := ParseFormat(format)
	return cmp.Or(
		fieldError("title", title, CheckText(title)),
		fieldError("unit", unit, CheckText(unit)),
		fieldError("format", format, err),
	)
}

// fieldError wraps cause in a CodeBadRequest error that names a field and its value. It returns nil
// if cause is nil.
func fieldError(field, value string, cause error) error {
	if cause == nil {
		return nil
	}
	return Errorf(CodeBadRequest, "%s %.80q: %v", field, value, cause)
}

// IndicatorField is a bit set of the texts that describe an indicator.
type IndicatorField uint8

// These are the bits of Indicator.Set.
const (
	SetTitle IndicatorField = 1 << iota
	SetUnit
	SetFormat
)

// Describe copies the title, the unit and the format from by, as far as by.Set selects them. A
// format that is not empty is copied even without SetFormat. After an error, the indicator is
// unchanged.
func (i *Indicator) Describe(by *Indicator) error {
	if by.Set&^(SetTitle|SetUnit|SetFormat) != 0 {
		return Errorf(CodeBadRequest, "indicator %q: set: unknown bits in %d", i.ID, by.Set)
	}
	title, unit, format := i.Title, i.Unit, i.Format
	if by.Set&SetTitle != 0 {
		title = strings.Clone(by.Title)
	}
	if by.Set&SetUnit != 0 {
		unit = strings.Clone(by.Unit)
	}
	if by.Set&SetFormat != 0 || by.Format != "" {
		format = strings.Clone(by.Format)
	}
	if err := checkDisplay(title, unit, format); err != nil {
		return fmt.Errorf("indicator %q: %w", i.ID, err)
	}
	i.Title, i.Unit, i.Format = title, unit, format
	return nil
}

// Formula returns the table's formula with the given ID, or nil.
func (t *Table) Formula(id string) *Formula {
	for i := range t.Formulas {
		if t.Formulas[i].ID == id {
			return &t.Formulas[i]
		}
	}
	return nil
}

// Defines reports whether a table in a PutTables uses any field of FeatureFormulas.
func (t *Table) Defines() bool {
	return len(t.Formulas)+len(t.Screens) > 0 ||
		slices.ContainsFunc(t.Indicators, func(in Indicator) bool { return in.Set != 0 || in.Format != "" })
}
