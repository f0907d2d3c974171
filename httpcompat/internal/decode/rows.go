package decode

import (
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// batch is the body of POST /api/v2/rows.
type batch struct {
	protocol.Put
	replace bool
	columns map[string]int // in IDs
	lastRow []int          // of each column: the last row that has it, from 1
	counts  []int          // of each row: its columns
	values  int            // of all reports
}

// maxRowValues limits the memory of rows that each name other columns.
const maxRowValues = 1 << 21

var rowsFields = map[string]func(*batch, *reader){
	"table":   func(b *batch, r *reader) { b.Table = r.name() },
	"replace": func(b *batch, r *reader) { b.replace = r.OptionalBool() },
	"rows":    func(b *batch, r *reader) { readItems(r, protocol.MaxWriteRows, func() { b.readRow(r) }) },
}

// Rows decodes a batch of reports whose values are named.
func (d *Decoder) Rows(data []byte) (*protocol.Put, error) {
	b := batch{columns: map[string]int{}}
	if err := readFields(d.strict(data), &b, rowsFields); err != nil {
		return nil, err
	}
	switch partial := slices.IndexFunc(b.counts, func(n int) bool { return n < len(b.IDs) }); {
	case b.Table == "":
		return nil, FieldError("table", "a name or number is required")
	case len(b.IDs) == 0:
		return nil, FieldError("rows", "at least one row with an indicator is required")
	case b.replace:
	case partial >= 0: // a write has one list of columns, so the others would be cleared
		return nil, FieldError(fmt.Sprintf("rows[%d]", partial), "it has %d of the %d indicators in this request; give all rows the same ones "+
			"(null clears a value), send it separately, or set replace", b.counts[partial], len(b.IDs))
	default:
		b.Keep = protocol.Merge
	}
	return &b.Put, nil
}

func (b *batch) readRow(r *reader) {
	var report protocol.Report
	var date protocol.Instant
	var read times.RowDates
	place := fmt.Sprintf("rows[%d]", len(b.Reports))
	r.Field, b.counts = place, append(b.counts, 0)
	for first := r.Open('{', "an object"); r.Next('}', &first); {
		name := r.Key()
		switch r.Field = place + "." + name; name {
		case "subject":
			report.Subject = r.Text()
		case protocol.ReportDateField:
			date = r.time(times.Span.Date)
			read.Report = r.reading(date)
		case protocol.DeclareDateField:
			report.DeclareDate = r.time(times.Span.Date)
			read.Declare = r.reading(report.DeclareDate)
		case protocol.ReportTypeField:
			report.Type = r.OptionalText()
		case protocol.PeriodField:
			report.Period = r.OptionalText()
		case protocol.YearField:
			report.Year = int32(min(max(r.OptionalInt(), math.MinInt32), math.MaxInt32))
		default:
			b.readValue(r, name, &report)
		}
	}
	if r.Field, report.ReportDate = place, date.Seconds; report.Subject == "" || !date.Given {
		r.Fail("subject and report_date are required")
	}
	b.Reports, r.rows = append(b.Reports, report), append(r.rows, read)
}

func (b *batch) readValue(r *reader, name string, report *protocol.Report) {
	row := len(b.counts)
	column, known := b.columns[name]
	if !known {
		column = len(b.IDs)
		b.columns[name], b.IDs, b.lastRow = column, append(b.IDs, name), append(b.lastRow, 0)
	}
	for ; len(report.Values) <= column; b.values++ {
		report.Values = append(report.Values, protocol.Missing)
	}
	switch {
	case b.lastRow[column] == row:
		r.Fail("it appears twice")
	case column == protocol.MaxIndicators || b.values > maxRowValues:
		r.Fail("more than %d indicators, or %d values with the absent ones; split the request", protocol.MaxIndicators, maxRowValues)
	case !r.Null():
		report.Values[column] = r.Float()
	}
	b.lastRow[column] = row
	b.counts[row-1]++
}
