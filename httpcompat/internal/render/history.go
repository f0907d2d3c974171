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
	// All rows have the same names, so each name is escaped only once.
	var buffer [256]byte
	names, ends := buffer[:0], make([]int, 1, 16)
	for c := range columns {
		if c > 0 {
			names = append(names, ',')
		}
		names = append(AppendText(names, columns[c].Name), ':')
		ends = append(ends, len(names))
	}
	for row, date := range dates {
		if row > 0 {
			dst = append(dst, ',')
		}
		dst = append(times.Append(append(dst, `{"report_date":"`...), date), `","values":{`...)
		for c := range columns {
			dst = AppendScreenValue(append(dst, names[ends[c]:ends[c+1]]...), &columns[c], row)
		}
		dst = append(dst, "}}"...)
	}
	return append(dst, ']')
}
