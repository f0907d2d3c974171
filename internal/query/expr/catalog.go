package expr

import "iter"

// This file declares what the compiler needs to know about the data: the types of values, the
// Catalog that resolves the names of tables and indicators, and the built-in attributes.

// Type is the type of a value.
type Type uint8

// These are the types of values. A Date is a UTC day, and a Set is a set of texts. A Condition is
// true, false or unknown.
const (
	Number Type = iota
	Text
	Date
	Set
	Condition
)

var typeNames = [...]string{"a number", "a text", "a date", "a set of texts", "a condition"}

// String returns the name of the type with its article, for use in error messages.
func (t Type) String() string { return typeNames[t] }

// Kind says what an indicator measures. It determines how single quarters and twelve-month sums are
// derived from the reported values.
type Kind uint8

// These are the kinds of indicators.
const (
	// NoKind means that the catalog does not say what the indicator measures.
	NoKind Kind = iota
	// Stock is a balance at the report date.
	Stock
	// YTD (year to date) is an amount, such as revenue, since the start of the fiscal year.
	YTD
	// Flow is an amount over the months that the report itself spans.
	Flow
	// Ratio is a quotient such as a margin, which cannot be added up over periods.
	Ratio
)

// Table describes a table of a Catalog.
type Table struct {
	// Slot is the number of the table in the Catalog.
	Slot int
	// Monthly is true if the periods are calendar months (cadence month or day) instead of fiscal
	// quarters.
	Monthly bool
	// Daily is true if the cadence is day.
	Daily bool
	// Expires is true if the table has a limit of age, beyond which its reports are overdue.
	Expires bool
	// Events is true if the table is daily, and holds rare events such as dividends.
	Events bool
	// MixedSpans is true if the table's series joins report types of different spans, such as
	// quarterly and annual reports.
	MixedSpans bool
}

// Indicator describes an indicator of a Catalog.
type Indicator struct {
	// Column is the number of the indicator within its table.
	Column int
	Kind   Kind
	// Formula computes the column. It is nil for a stored indicator.
	Formula *Formula
}

// Catalog resolves the names in an expression. The methods that return sequences are used only to
// suggest a similar name in an error message.
type Catalog interface {
	// Table returns a table by its name. The empty name stands for the query's own table.
	Table(name string) (Table, bool)
	// Tables returns the names of all tables.
	Tables() iter.Seq[string]
	// Indicator returns an indicator of a table by its id or code.
	Indicator(slot int, name string) (Indicator, bool)
	// Indicators returns the names of the indicators of a table.
	Indicators(slot int) iter.Seq[string]
	// HasTagKind reports whether subjects can have tags of a kind, such as the "sector" in
	// tag("sector").
	HasTagKind(kind string) bool
	// TagKinds returns the kinds of tags that subjects can have.
	TagKinds() iter.Seq[string]
	// HasSubject reports whether a subject with the key exists.
	HasSubject(key string) bool
	// SubjectsNear returns the keys of subjects that are similar to key.
	SubjectsNear(key string) iter.Seq[string]
	// OddTypes returns the report types whose flows must not be compared with the other flows of a
	// table, because they cover another span and the catalog does not list them. It returns nil if
	// the query names the table's report types.
	OddTypes(slot int) []OddType
	// TestsPeriods reports whether the query tells the reports of its table apart by a condition,
	// so that it may compare subjects of any type.
	TestsPeriods() bool
}

// FormulaFaults is implemented by a Catalog whose stored formulas may fail to compile, as when a
// table begins to hold events. Catalog.Indicator does not find such a formula.
type FormulaFaults interface {
	// FormulaFault returns why a formula does not compile, or nil if the name is not such a
	// formula.
	FormulaFault(slot int, name string) error
}

// Attribute is a built-in property of a subject or a report, which an expression can name like an
// indicator.
type Attribute uint8

// These are the attributes. SubjectKey to ListingDate, and Topics, describe the subject. ReportType
// to Year describe the report at which the expression is evaluated.
const (
	SubjectKey Attribute = iota
	Name
	Status
	Category
	ListingDate
	ReportType
	Period
	ReportDate
	DeclareDate
	Year
	Topics
	// At is the date of the query. Unlike the other attributes, it yields to an indicator or a
	// column with the same name, and so is not in the array attributes.
	At
)

// attributeInfo is the name and type of an Attribute.
type attributeInfo struct {
	name string
	typ  Type
}

var attributes = [...]attributeInfo{
	SubjectKey:  {"subject", Text},
	Name:        {"name", Text},
	Status:      {"status", Text},
	Category:    {"category", Text},
	ListingDate: {"listing_date", Date},
	ReportType:  {"report_type", Text},
	Period:      {"period", Text},
	ReportDate:  {"report_date", Date},
	DeclareDate: {"declare_date", Date},
	Year:        {"year", Number},
	Topics:      {"topic", Set},
}

// OfReport reports whether an attribute describes a report instead of the subject. It relies on the
// order of the constants.
func (a Attribute) OfReport() bool { return a >= ReportType && a <= Year }

// attributeOf looks up an attribute by its name.
func attributeOf(name string) (Attribute, bool) {
	for i := range attributes {
		if attributes[i].name == name {
			return Attribute(i), true
		}
	}
	return 0, false
}
