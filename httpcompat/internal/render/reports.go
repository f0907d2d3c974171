package render

import (
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// reportPrinter appends the reports of one result to one buffer. Consecutive bars of a chart differ
// only in their date and their values, so it copies the other fields from the previous report.
type reportPrinter struct {
	result   *protocol.Result
	labels   *Labels
	withType bool

	// The buffer has the fields of the row printed at [start:end]. end is 0 before the first report.
	printed    int
	start, end int
}

// appendReport appends one report: the fixed fields, then its values.
func (r *reportPrinter) appendReport(dst []byte, row int) []byte {
	dst = protocol.AppendDay(append(dst, `{"end_date":"`...), r.result.Heads[row].ReportDate)
	if r.hasPrintedFields(row) {
		dst = append(dst, dst[r.start:r.end]...)
	} else {
		r.printed, r.start = row, len(dst)
		dst = r.appendFields(dst, row)
		r.end = len(dst)
	}
	return append(r.labels.appendData(dst, r.result, row, true), '}')
}

// hasPrintedFields reports whether appendFields would repeat its last text for a row.
func (r *reportPrinter) hasPrintedFields(row int) bool {
	h, last := &r.result.Heads[row], &r.result.Heads[r.printed]
	return r.end > 0 && r.result.Subjects[row] == r.result.Subjects[r.printed] &&
		h.Year == last.Year && h.DeclareDate == last.DeclareDate && h.Period == last.Period && h.Type == last.Type
}

// appendFields appends the quote that closes the end date, and the other fixed fields.
func (r *reportPrinter) appendFields(dst []byte, row int) []byte {
	h := &r.result.Heads[row]
	dst = AppendField(dst, `","period":`, h.Period)
	dst = AppendDay(append(dst, `,"declare_date":`...), h.DeclareDate)
	dst = append(dst, `,"year":"`...)
	dst = strconv.AppendInt(dst, int64(h.Year), 10)
	dst = append(dst, `","combine":`...)
	dst = appendCombine(dst, r.result.Subjects[row].Key, h)
	if r.withType {
		dst = AppendField(dst, `,"report_type":`, h.Type)
	}
	return dst
}

// appendCombine appends "subject:year_period" as a JSON string.
func appendCombine(dst []byte, key string, h *protocol.Head) []byte {
	dst = AppendText(dst, key)
	dst = append(dst[:len(dst)-1], ':') // within the quotes
	dst = strconv.AppendInt(dst, int64(h.Year), 10)
	dst = append(dst, '_')
	end := len(dst)
	dst = AppendText(dst, h.Period)
	return append(dst[:end], dst[end+1:]...) // without the quote between
}
