package render

import (
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// reportPrinter appends the reports of one result to one buffer. Consecutive reports have the same
// subject, and the bars of a chart differ only in their date and their values. It copies such texts
// from where the buffer has them.
type reportPrinter struct {
	result   *protocol.Result
	labels   *Labels
	withType bool

	printed     int      // the last row whose fields were printed
	fields, key textSpan // They locate the text of that row, and are empty before the first report.
}

// textSpan is a part of the buffer.
type textSpan struct{ start, end int }

func (t textSpan) appendTo(dst []byte) []byte { return append(dst, dst[t.start:t.end]...) }

// appendReport appends one report: the fixed fields, then its values.
func (r *reportPrinter) appendReport(dst []byte, row int) []byte {
	h, last := &r.result.Heads[row], &r.result.Heads[r.printed]
	dst = protocol.AppendDay(append(dst, `{"end_date":"`...), h.ReportDate)
	sameSubject := r.fields.end > 0 && r.result.Subjects[row] == r.result.Subjects[r.printed]
	if sameSubject && h.DeclareDate == last.DeclareDate && h.Year == last.Year && h.Period == last.Period && h.Type == last.Type {
		dst = r.fields.appendTo(dst)
	} else {
		start := len(dst)
		dst = r.appendFields(dst, row, sameSubject)
		r.printed, r.fields = row, textSpan{start, len(dst)}
	}
	return append(r.labels.appendData(dst, r.result, row, true), '}')
}

// appendFields appends the quote that closes the end date, and the other fixed fields. The field
// combine is "subject:year_period".
func (r *reportPrinter) appendFields(dst []byte, row int, sameSubject bool) []byte {
	h := &r.result.Heads[row]
	dst = append(dst, `","period":`...)
	period := textSpan{start: len(dst) + len(`"`)}
	dst = AppendText(dst, h.Period)
	period.end = len(dst) // with the closing quote

	dst = AppendDay(append(dst, `,"declare_date":`...), h.DeclareDate)
	dst = append(dst, `,"year":"`...)
	year := textSpan{start: len(dst)}
	dst = strconv.AppendInt(dst, int64(h.Year), 10)
	year.end = len(dst)

	dst = append(dst, `","combine":`...)
	if sameSubject {
		dst = r.key.appendTo(dst)
	} else {
		r.key.start = len(dst)
		dst = AppendText(dst, r.result.Subjects[row].Key)
		dst[len(dst)-1] = ':' // replaces the closing quote
		r.key.end = len(dst)
	}
	dst = period.appendTo(append(year.appendTo(dst), '_'))
	if r.withType {
		dst = AppendField(dst, `,"report_type":`, h.Type)
	}
	return dst
}
