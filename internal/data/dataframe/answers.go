package dataframe

import "github.com/kamaitachi/kamaitachi/protocol"

// OfResult returns the rows of a query's answer: subject, report, values. asked are the ids of the
// query, which may name fields of rows; nil = all columns of the answer. reports shows every field
// of a report, and otherwise only those among asked. The frame uses the values of r.
func OfResult(r *protocol.Result, asked []string, reports bool) *Frame {
	f := &Frame{Rows: r.Rows()}
	f.texts(protocol.SubjectKeyField, func(i int) string { return r.Subjects[i].Key })
	if r.With&protocol.WithSubjects != 0 {
		for _, name := range []string{protocol.NameField, "status", "listing_date", "category"} {
			f.attribute(name, r.Subjects)
		}
	}
	if reports {
		for _, name := range reportFields {
			f.rowField(name, r)
		}
	}
	if asked == nil {
		asked = r.IDs
	}
	column, seen := 0, map[string]bool{}
	for _, id := range asked {
		switch {
		case column < len(r.IDs) && r.IDs[column] == id && !seen[id]:
			if id != "" { // else it was deleted
				f.add(Column{Name: id, Type: Number, Numbers: r.Column(column)})
				seen[id] = true
			}
			column++
		case !seen[id] && !f.has(id):
			f.rowField(id, r)
		}
	}
	return f
}

// attribute appends a column with an attribute of the subjects.
func (f *Frame) attribute(name string, subjects []*protocol.Subject) {
	f.texts(name, func(i int) string {
		switch s := subjects[i]; name {
		case protocol.NameField:
			return s.Name
		case "status":
			return s.Status
		case "listing_date":
			return s.ListingDate
		default:
			return s.Category
		}
	})
}

// reportFields are the columns of a report.
var reportFields = []string{protocol.ReportDateField, protocol.ReportTypeField, protocol.DeclareDateField, protocol.PeriodField,
	protocol.YearField}

// rowField appends the column that a query names as a field of its rows.
func (f *Frame) rowField(name string, r *protocol.Result) {
	if name == protocol.NameField {
		f.attribute(name, r.Subjects)
		return
	}
	if len(r.Heads) != f.Rows {
		return
	}
	switch h := r.Heads; name {
	case protocol.ReportDateField:
		f.integers(name, Time, func(i int) int64 { return h[i].ReportDate })
	case protocol.EndDateField:
		f.integers(name, Time, func(i int) int64 { return protocol.DayStart(h[i].ReportDate) })
	case protocol.DeclareDateField:
		f.integers(name, Time, func(i int) int64 { return instant(h[i].DeclareDate) })
	case protocol.YearField:
		f.integers(name, Integer, func(i int) int64 { return int64(h[i].Year) })
	case protocol.ReportTypeField:
		f.texts(name, func(i int) string { return h[i].Type })
	case protocol.PeriodField:
		f.texts(name, func(i int) string { return h[i].Period })
	}
}

// OfScreen returns the rows of a screen. grouped shows the group of each.
func OfScreen(r *protocol.ScreenResult, grouped bool) *Frame { return ofScreen(r, grouped, true) }

// OfBriefScreen is OfScreen without the attributes other than the name.
func OfBriefScreen(r *protocol.ScreenResult, grouped bool) *Frame { return ofScreen(r, grouped, false) }

func ofScreen(r *protocol.ScreenResult, grouped, attributes bool) *Frame {
	f := &Frame{Rows: len(r.Rows)}
	f.texts(protocol.SubjectKeyField, func(i int) string { return r.Rows[i].Subject })
	f.texts(protocol.NameField, func(i int) string { return r.Rows[i].Name })
	if attributes {
		f.texts("status", func(i int) string { return r.Rows[i].Status })
		f.texts("listing_date", func(i int) string { return r.Rows[i].ListingDate })
		f.texts("category", func(i int) string { return r.Rows[i].Category })
	}
	if grouped {
		f.texts("group", func(i int) string { return r.Rows[i].Group })
	}
	f.Computed(r.Columns)
	f.suffixRepeats()
	return f
}

// OfGroups returns figures of groups, by the name of each.
func OfGroups(r *protocol.GroupList) *Frame {
	f := &Frame{Rows: len(r.Names)}
	f.add(Column{Name: "group", Type: Text, Texts: r.Names})
	f.Computed(r.Columns)
	f.suffixRepeats()
	return f
}

// OfExplanation returns the parts of expressions. Their values are of several types, and so texts.
func OfExplanation(r *protocol.Explanation) *Frame {
	p := r.Parts
	f := &Frame{Rows: len(p)}
	f.texts("in", func(i int) string { return p[i].In })
	f.integers("depth", Integer, func(i int) int64 { return int64(p[i].Depth) })
	f.integers("column", Integer, func(i int) int64 { return int64(p[i].Column) })
	f.texts("expression", func(i int) string { return p[i].Value.Name })
	f.texts("value", func(i int) string {
		one := &Frame{Rows: 1}
		one.Computed([]protocol.ScreenValues{p[i].Value})
		switch c := &one.Columns[0]; c.Type {
		case Text:
			return c.Texts[0]
		case List:
			return Joined(c.Lists[0])
		default:
			return string(c.appendCSV(nil, 0))
		}
	})
	failed := make([]float64, len(p))
	for i := range p {
		if p[i].Failed {
			failed[i] = 1
		}
	}
	f.add(Column{Name: "failed", Type: Condition, Numbers: failed})
	f.integers(protocol.ReportDateField, Time, func(i int) int64 { return instant(p[i].ReportDate) })
	f.integers(protocol.DeclareDateField, Time, func(i int) int64 { return instant(p[i].DeclareDate) })
	f.texts(protocol.ReportTypeField, func(i int) string { return p[i].ReportType })
	return f
}

// Computed appends computed columns.
func (f *Frame) Computed(columns []protocol.ScreenValues) {
	for i := range columns {
		switch c := &columns[i]; c.Type {
		case protocol.ValueText:
			f.add(Column{Name: c.Name, Type: Text, Texts: c.Texts})
		case protocol.ValueSet:
			f.lists(c.Name, func(i int) []string { return c.Sets[i].Texts })
		case protocol.ValueDate:
			f.integers(c.Name, Time, func(i int) int64 {
				if protocol.IsMissing(c.Numbers[i]) {
					return None
				}
				return int64(c.Numbers[i]) * protocol.SecondsPerDay
			})
		case protocol.ValueCondition:
			f.add(Column{Name: c.Name, Type: Condition, Numbers: c.Numbers})
		default:
			f.add(Column{Name: c.Name, Type: Number, Numbers: c.Numbers})
		}
	}
}
