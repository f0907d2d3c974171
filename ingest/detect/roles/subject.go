package roles

import (
	"regexp"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

// ChooseSubject sets Subject, if a name or a foreign key suggests it. Being the only text of a
// table is no evidence, since that is as often a currency or a unit.
func (t *Table) ChooseSubject() {
	role := colkind.Names("any-subject")
	named := t.Matching(func(c *Column) bool {
		isNumbered := c.Kind == colkind.Number && colkind.Names("subject").Has(c.Name) && !c.HasDates()
		return isNumbered || c.isCode() && t.best([]*Column{c}, role) != nil
	})
	hinted := t.Matching(func(c *Column) bool { return c.isCode() && c.NamesSubjects() })
	if keys := slices.DeleteFunc(slices.Clone(named), (*Column).IsClass); len(keys) > 0 || slices.ContainsFunc(hinted, (*Column).isTicker) {
		named = keys // Beside a ticker, a country only classifies.
	}
	likely := t.Matching(func(c *Column) bool { return c.isCode() && c.Foreign })
	if len(named) > 0 {
		likely = named
	} else if len(likely) == 0 {
		likely = hinted
	}
	t.Subject = t.first(likely, role)
	// Beside a usual name, a row ID or another spelling of the ticker raises no doubt.
	rivals := Keep(likely, func(c *Column) bool { return len(named) == 0 || colkind.Names("subject-code").Has(c.Name) })
	switch {
	case len(rivals) == 0 || t.Subject.Keyed:
	case len(rivals) > 1:
		t.Candidates = rivals
	case len(rivals[0].Values) > 0 && Distinct(rivals[0].Values) >= Distinct(t.Subject.Values):
		t.Subject = rivals[0] // A rarer name, such as ric beside isin, must tell more subjects apart.
	}
}

// isCode reports whether a column may identify subjects. A key can show that despite dates in it.
func (c *Column) isCode() bool {
	return (c.Kind == colkind.Text || c.Kind == colkind.Code) && (c.Keyed && !c.Shared || !c.HasDates())
}

// NamesSubjects reports whether the name of a column suggests subjects, as company_id does.
func (c *Column) NamesSubjects() bool {
	return c.isTicker() || colkind.Words("entity").Ends(colkind.Stem(c.Header)) || colkind.Words("row-key").In(c.Header) || c.Header == "_key"
}

func (c *Column) isTicker() bool {
	return colkind.Words("ticker").Ends(c.Header) && !colkind.Words("lookup").In(c.Header) && !colkind.Words("related").In(c.Header)
}

// IsClass reports whether a column is named like a sector, a country or another class of subjects.
func (c *Column) IsClass() bool { return colkind.Pattern("class").MatchString(colkind.Plain(c.Name)) }

// datePart matches a day, a month with a separator, or a quarter within a key.
var datePart = regexp.MustCompile(`(^|\D)(19|20)\d\d([-/._]?(0[1-9]|1[0-2])[-/._]?(0[1-9]|[12]\d|3[01])|[-/_](0[1-9]|1[0-2])|[-_ ]?Q[1-4])(\D|$)`)

// HasDates reports whether the values of a column are or contain dates, as in AAPL_2024-01-31. As
// subjects, they would split a series into single reports. Only a ticker may name an expiry date.
func (c *Column) HasDates() bool {
	return c.IsDates() || !c.isTicker() && len(c.Values) > 0 && c.All(datePart.MatchString)
}
