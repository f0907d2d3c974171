package render

import "github.com/kamaitachi/kamaitachi/protocol"

// AppendPerformance appends the returns of a back-test, without the braces around them.
func AppendPerformance(dst []byte, p *protocol.Performance) []byte {
	dst = AppendInteger(dst, `"applied_index":`, int64(p.Applied))
	dst = appendFigures(append(dst, `,"summary":`...), p.Summary)
	dst = appendFigures(append(dst, `,"data":`...), p.Periods)
	dst = appendFigures(append(dst, `,"holdings":`...), p.Holdings)
	if len(p.Days) > 0 {
		dst = appendFigures(append(dst, `,"days":`...), p.Days)
	}
	return dst
}

// appendFigures appends a table as a list of objects.
func appendFigures(dst []byte, f protocol.Figures) []byte {
	dst, values := append(dst, '['), newValueObjects(f.Values(), new(nameBuffers))
	for row := range f.Rows() {
		if row > 0 {
			dst = append(dst, ',')
		}
		dst = values.appendRow(dst, row)
	}
	return append(dst, ']')
}

// AppendGroupDates appends the groups of many dates, without the braces around them.
func AppendGroupDates(dst []byte, l *protocol.GroupList, notices bool) []byte {
	dst = append(dst, `"data":[`...)
	for i, d := range l.Dates {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendDay(append(dst, `{"at":`...), protocol.At(d.At))
		if dst = AppendGroups(append(dst, ','), l.Date(i)); notices {
			dst = AppendNotices(dst, d.Notices)
		}
		dst = append(dst, '}')
	}
	return append(dst, ']')
}
