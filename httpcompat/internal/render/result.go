package render

import (
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// AppendSnapshot appends a list of one entry per row: the subject and its values.
func AppendSnapshot(dst []byte, r *protocol.Result, l *Labels) []byte {
	if l.memo != nil && !l.mixed() {
		return l.memo.figures.appendEntries(dst, r, l)
	}
	l.label(r.IDs)
	dst = append(dst, '[')
	for row := range r.Subjects {
		if row > 0 {
			dst = append(dst, ',')
		}
		dst = l.appendEntry(dst, r, row)
	}
	return append(dst, ']')
}

// appendEntry appends a row of a ranking.
func (l *Labels) appendEntry(dst []byte, r *protocol.Result, row int) []byte {
	dst = appendOpening(dst, r.Subjects[row])
	return append(l.appendData(dst, r, row, false), "}}"...)
}

// AppendSeries appends a list of one entry per group: the subject and its reports. withType adds
// the report type of each report.
func AppendSeries(dst []byte, r *protocol.Result, l *Labels, withType bool) []byte {
	if withType {
		l.label(r.IDs, recentFixed...)
	} else {
		l.label(r.IDs, reportFields...)
	}
	reports := reportPrinter{result: r, labels: l, withType: withType}
	dst = append(dst, '[')
	for g := range r.Groups {
		from, to := r.Group(g)
		if g > 0 {
			dst = append(dst, ',')
		}
		dst = l.memo.appendSubject(append(dst, `{"subject":`...), r.Subjects[from])
		dst = append(dst, `,"data":[`...)
		for row := from; row < to; row++ {
			if row > from {
				dst = append(dst, ',')
			}
			dst = reports.appendReport(dst, row)
		}
		dst = append(dst, "]}"...)
	}
	return append(dst, ']')
}

// AppendDays appends an object from the day of each group to its entries: the subject and its
// report.
func AppendDays(dst []byte, r *protocol.Result, l *Labels) []byte {
	return append(appendDays(append(dst, '{'), r, l, "", ":[", "]"), '}')
}

// AppendDayList is AppendDays as a list.
func AppendDayList(dst []byte, r *protocol.Result, l *Labels) []byte {
	return append(appendDays(append(dst, '['), r, l, `{"at":`, `,"data":[`, "]}"), ']')
}

// appendDays appends each day and its entries, between three texts.
func appendDays(dst []byte, r *protocol.Result, l *Labels, before, between, after string) []byte {
	l.label(r.IDs, reportFields...)
	reports := reportPrinter{result: r, labels: l}
	for g := range r.Groups {
		from, to := r.Group(g)
		if g > 0 {
			dst = append(dst, ',')
		}
		dst = AppendDay(append(dst, before...), protocol.At(r.Heads[from].ReportDate))
		dst = append(dst, between...)
		for row := from; row < to; row++ {
			if row > from {
				dst = append(dst, ',')
			}
			dst = l.memo.appendSubject(append(dst, `{"subject":`...), r.Subjects[row])
			dst = reports.appendReport(append(dst, `,"data":`...), row)
			dst = append(dst, '}')
		}
		dst = append(dst, after...)
	}
	return dst
}

// AppendRow appends the reports of group g, with values in the order of the table and null for
// missing ones. It omits missing values at the end of a report, so that a saved report is returned
// as it was sent.
func AppendRow(dst []byte, r *protocol.Result, l *Labels, g int) []byte {
	from, to := r.Group(g)
	dst = AppendField(dst, `{"id":`, r.Subjects[from].Key)
	dst = append(dst, `,"data":{`...)
	for row := from; row < to; row++ {
		if row > from {
			dst = append(dst, ',')
		}
		key := r.Heads[row].ReportDate
		if l.KeyZone.Given() {
			key = l.KeyZone.Midnight(key)
		}
		dst = strconv.AppendInt(append(dst, '"'), key, 10)
		dst = append(dst, `":[`...)
		dst = append(appendRowValues(dst, r, row), ']')
	}
	dst = append(dst, `},"createTime":"`...)
	dst = protocol.AppendTime(dst, r.Stamps[g].Create)
	dst = AppendInteger(dst, `","updateTime":`, r.Stamps[g].Update)
	return append(dst, '}')
}

// appendRowValues appends the values of a row up to the last one that is present.
func appendRowValues(dst []byte, r *protocol.Result, row int) []byte {
	end := len(dst)
	for c := range r.IDs {
		if c > 0 {
			dst = append(dst, ',')
		}
		if v := r.Value(row, c); v == v {
			dst = AppendNumber(dst, v)
			end = len(dst)
		} else {
			dst = append(dst, "null"...)
		}
	}
	return dst[:end]
}

// AppendMore appends the field that follows the data of a page, if more rows follow that page.
func AppendMore(dst []byte, more bool) []byte {
	if more {
		return append(dst, `,"more":true`...)
	}
	return dst
}
