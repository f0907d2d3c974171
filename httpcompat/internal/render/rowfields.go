package render

import (
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// labelPart is the label of a column or row field, in an answer whose query names row fields among
// its ids (docs/internals/spec/semantics.md, rule 11a).
type labelPart struct {
	end    int // of the label in Labels.text
	column int // -1 = a field
	field  string
}

// hasRowField reports whether one of ids is a row field.
func hasRowField(ids []string) bool {
	return slices.ContainsFunc(ids, func(id string) bool {
		_, ok := protocol.RowField(id)
		return ok
	})
}

// mix sets the labels in the order of the requested ids (docs/internals/spec/semantics.md, rule
// 16). columns are those of the result, in the same order. fixed are the fields that every entry
// has.
func (l *Labels) mix(asked, columns []string, fixed ...string) {
	l.text, l.parts = l.text[:0], l.parts[:0]
	column := 0
	for i, id := range asked {
		if id == "" || slices.Contains(asked[:i], id) || slices.Contains(fixed, id) {
			continue
		}
		p := labelPart{column: -1, field: id}
		if column < len(columns) && columns[column] == id {
			p.column = column
			column++
		}
		l.text = append(AppendText(append(l.text, ','), id), ':')
		p.end = len(l.text)
		l.parts = append(l.parts, p)
	}
}

// appendMixed appends the values and row fields that a row has, each under its label. comma reports
// whether a field precedes them.
func (l *Labels) appendMixed(dst []byte, r *protocol.Result, row int, comma bool) []byte {
	start := 0
	for _, p := range l.parts {
		label := l.text[start:p.end]
		start = p.end
		if !comma {
			label = label[1:]
		}
		before := len(dst)
		dst = append(dst, label...)
		labelled := len(dst)
		if p.column >= 0 {
			if v := r.Value(row, p.column); v == v {
				dst = AppendNumber(dst, v)
			}
		} else {
			dst = appendRowField(dst, p.field, r, row)
		}
		if len(dst) == labelled {
			dst = dst[:before] // the row has no such value
			continue
		}
		comma = true
	}
	return dst
}

// appendRowField appends a field of a row, or nothing if the row has none.
func appendRowField(dst []byte, field string, r *protocol.Result, row int) []byte {
	if field == protocol.NameField {
		return appendPresent(dst, r.Subjects[row].Name)
	}
	h := &r.Heads[row]
	switch field {
	case protocol.ReportDateField:
		return append(times.Append(append(dst, '"'), h.ReportDate), '"')
	case protocol.EndDateField:
		return AppendDay(dst, protocol.At(h.ReportDate))
	case protocol.DeclareDateField:
		if h.DeclareDate.Given {
			return AppendDay(dst, h.DeclareDate)
		}
	case protocol.ReportTypeField:
		return appendPresent(dst, h.Type)
	case protocol.PeriodField:
		return appendPresent(dst, h.Period)
	case protocol.YearField:
		return append(strconv.AppendInt(append(dst, '"'), int64(h.Year), 10), '"')
	}
	return dst
}

// appendPresent appends a text, or nothing for an empty one.
func appendPresent(dst []byte, text string) []byte {
	if text == "" {
		return dst
	}
	return AppendText(dst, text)
}

// The fields that every report of series and days has.
var (
	reportFields = []string{protocol.EndDateField, protocol.PeriodField, protocol.DeclareDateField, protocol.YearField}
	recentFixed  = append(slices.Clone(reportFields), protocol.ReportTypeField)
)
