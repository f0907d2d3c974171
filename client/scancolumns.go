package client

import (
	"github.com/kamaitachi/kamaitachi/internal/base/daytext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// scanColumn is a column of any result. It has the accessor of its type.
type scanColumn struct {
	name      string
	typ       protocol.ValueType
	requested bool                  // the query names it, so a struct must have a field for it
	numbers   []float64             // It takes the place of number if the result has the values as a slice.
	number    func(row int) float64 // NaN = missing; dates are in seconds
	text      func(row int) string
	set       func(row int) []string
}

// numberAt returns the value in a row of a column of numbers, conditions or dates.
func (s *scanColumn) numberAt(row int) float64 {
	if s.number != nil {
		return s.number(row)
	}
	return s.numbers[row]
}

// appendColumns appends the columns of a result, its values first. It also returns the number of
// its rows.
func appendColumns(columns []scanColumn, result any) (_ []scanColumn, rows int) {
	switch r := result.(type) {
	case *protocol.Result:
		return appendResultColumns(columns, r), r.Rows()
	case *protocol.ScreenResult:
		return append(appendComputed(columns, r.Columns),
			textColumn(protocol.SubjectKeyField, func(i int) string { return r.Rows[i].Subject }),
			textColumn(protocol.NameField, func(i int) string { return r.Rows[i].Name }),
			textColumn(statusField, func(i int) string { return r.Rows[i].Status }),
			listingDateColumn(func(i int) string { return r.Rows[i].ListingDate }),
			textColumn(categoryField, func(i int) string { return r.Rows[i].Category }),
			textColumn(groupField, func(i int) string { return r.Rows[i].Group })), len(r.Rows)
	default:
		l := r.(*protocol.GroupList)
		return append(appendComputed(columns, l.Columns), textColumn(groupField, func(i int) string { return l.Names[i] })), len(l.Names)
	}
}

func textColumn(name string, text func(int) string) scanColumn {
	return scanColumn{name: name, typ: protocol.ValueText, text: text}
}

func dateColumn(name string, at func(int) protocol.Instant) scanColumn {
	return scanColumn{name: name, typ: protocol.ValueDate, number: func(i int) float64 {
		if t := at(i); t.Given {
			return float64(t.Seconds)
		}
		return protocol.Missing
	}}
}

// listingDateColumn is free text, which also scans as a date if it has the form of one.
func listingDateColumn(text func(int) string) scanColumn {
	c := dateColumn(listingDateField, func(i int) protocol.Instant {
		seconds, ok := daytext.Parse(text(i))
		return protocol.Instant{Seconds: seconds, Given: ok}
	})
	c.text = text
	return c
}

func appendComputed(columns []scanColumn, values []protocol.ScreenValues) []scanColumn {
	for column := range values {
		v := &values[column]
		_, isAttribute := withOf(v.Name) // the page of a watched ranking has these unasked
		c := scanColumn{name: v.Name, typ: v.Type, requested: !isAttribute}
		switch v.Type {
		case protocol.ValueText:
			c.text = func(i int) string { return v.Texts[i] }
		case protocol.ValueSet:
			c.set = func(i int) []string { return v.Sets[i].Texts }
		case protocol.ValueDate:
			c.number = func(i int) float64 { return v.Numbers[i] * protocol.SecondsPerDay }
		default:
			c.numbers = v.Numbers
		}
		columns = append(columns, c)
	}
	return columns
}

func appendResultColumns(columns []scanColumn, r *protocol.Result) []scanColumn {
	for c, id := range r.IDs {
		if _, isField := protocol.RowField(id); !isField {
			columns = append(columns, scanColumn{name: id, requested: r.With&protocol.WithIDs == 0, numbers: r.Column(c)})
		}
	}
	columns = append(columns, textColumn(protocol.SubjectKeyField, func(i int) string { return r.Subjects[i].Key }))
	if r.With&protocol.WithSubjects != 0 {
		columns = append(columns,
			textColumn(protocol.NameField, func(i int) string { return r.Subjects[i].Name }),
			textColumn(statusField, func(i int) string { return r.Subjects[i].Status }),
			listingDateColumn(func(i int) string { return r.Subjects[i].ListingDate }),
			textColumn(categoryField, func(i int) string { return r.Subjects[i].Category }))
	}
	if len(r.Heads) > 0 || r.Rows() == 0 && r.With&protocol.WithReports != 0 {
		columns = append(columns,
			dateColumn(protocol.ReportDateField, func(i int) protocol.Instant { return protocol.At(r.Heads[i].ReportDate) }),
			dateColumn(protocol.EndDateField, func(i int) protocol.Instant { return protocol.At(protocol.DayStart(r.Heads[i].ReportDate)) }),
			dateColumn(protocol.DeclareDateField, func(i int) protocol.Instant { return r.Heads[i].DeclareDate }),
			textColumn(protocol.ReportTypeField, func(i int) string { return r.Heads[i].Type }),
			textColumn(protocol.PeriodField, func(i int) string { return r.Heads[i].Period }),
			scanColumn{name: protocol.YearField, number: func(i int) float64 { return float64(r.Heads[i].Year) }})
	}
	return columns
}
