package render

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// AppendHistory appends the values of a subject at some report dates, without the braces around
// them.
func AppendHistory(dst []byte, subject string, applied uint64, dates []int64, columns []protocol.ScreenValues) []byte {
	dst = AppendField(dst, `"subject":`, subject)
	dst = AppendInteger(dst, `,"applied_index":`, int64(applied))
	dst = AppendArray(append(dst, `,"columns":`...), columns, func(dst []byte, c *protocol.ScreenValues) []byte { return AppendText(dst, c.Name) })
	dst = append(dst, `,"data":[`...)
	values := newValueObjects(columns, new(nameBuffers))
	var days times.Series
	for row, date := range dates {
		if row > 0 {
			dst = append(dst, ',')
		}
		dst = append(days.Append(append(dst, `{"report_date":"`...), date), `","values":`...)
		dst = append(values.appendRow(dst, row), '}')
	}
	return append(dst, ']')
}
