package parquetfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The anchors of pandas frequencies: the month in which a year ends, or the last day of a week.
var (
	monthAnchors = strings.Fields("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC")
	dayAnchors   = strings.Fields("SUN MON TUE WED THU FRI SAT")
)

// outOfRange is a time that cells.AppendLocal rejects.
const outOfRange = protocol.MaxTime + 1

// periodWriter writes the ordinals of pandas periods. A period of a day or more is its last day,
// and a shorter one its start.
func periodWriter(freq string) writer {
	seconds := periodTime(freq)
	if seconds == nil {
		return unsupported(fmt.Sprintf("the pandas type period[%s]", freq))
	}
	return func(dst, v []byte) ([]byte, cells.Type) {
		n := integer(v)
		if n < protocol.MinTime || n > protocol.MaxTime { // beyond every frequency, and safe from overflow
			return cells.AppendLocal(dst, outOfRange)
		}
		return cells.AppendLocal(dst, seconds(n))
	}
}

// periodTime returns the function from an ordinal to its wall-clock time; nil = the frequency is
// unknown. Ordinal 0 is the first period of the (fiscal) year 1970, except for weeks.
func periodTime(freq string) func(n int64) int64 {
	const day = protocol.SecondsPerDay
	unit, anchor, _ := strings.Cut(freq, "-")
	month, weekday := int64(slices.Index(monthAnchors, anchor)), int64(slices.Index(dayAnchors, anchor))
	switch {
	case (unit == "Y" || unit == "A") && month >= 0:
		return func(n int64) int64 { return monthEnd(12*n + month) }
	case unit == "Q" && month >= 0:
		return func(n int64) int64 { return monthEnd(3*n + month - 9) }
	case freq == "M":
		return monthEnd
	case unit == "W" && weekday >= 0: // week 1 that ends on a Sunday ends on 1970-01-04
		return func(n int64) int64 { return (7*n - 4 + weekday) * day }
	case freq == "B": // business days, from Thursday 1970-01-01
		return func(n int64) int64 { return (n + 2*floorDiv(n+3, 5)) * day }
	}
	if size, ok := map[string]int64{"D": day, "h": 3600, "H": 3600, "min": 60, "T": 60, "s": 1, "S": 1}[freq]; ok {
		return func(n int64) int64 { return n * size }
	}
	return nil
}

// monthEnd returns the last day of a month, counted from January 1970.
func monthEnd(n int64) int64 {
	years := floorDiv(n, 12)
	month := int(n-12*years) + 1
	span, ok := times.Months(int(1970+years), month, month)
	if !ok {
		return outOfRange
	}
	return span.Date()
}
