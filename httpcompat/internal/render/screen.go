package render

import "github.com/kamaitachi/kamaitachi/protocol"

// AppendScreen appends the answer to a screen, without the braces around it. grouped shows the
// group of each row.
func AppendScreen(dst []byte, r *protocol.ScreenResult, grouped bool) []byte {
	dst = AppendInteger(dst, `"total":`, int64(r.Total))
	dst = AppendInteger(dst, `,"kept":`, int64(r.Kept))
	dst = AppendInteger(dst, `,"universe":`, int64(r.Universe))
	dst = AppendLeftOut(dst, r.LeftOut)
	if r.Unknown > 0 { // 0 may also mean that the node has not counted
		dst = AppendInteger(dst, `,"unknown":`, int64(r.Unknown))
	}
	dst = AppendInteger(dst, `,"applied_index":`, int64(r.Applied))
	dst = append(dst, `,"data":[`...)
	values := newValueObjects(r.Columns, new(nameBuffers))
	for i := range r.Rows {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(values.appendRow(BeginScreenRow(dst, &r.Rows[i], grouped), i), '}')
	}
	return append(dst, ']')
}

// AppendLeftOut appends the count of overdue and delisted subjects, unless it is 0. That may also
// mean that an older node has not counted them, or that the user must not know.
func AppendLeftOut(dst []byte, count int) []byte {
	if count == 0 {
		return dst
	}
	return AppendInteger(dst, `,"left_out":`, int64(count))
}

// BeginScreenRow appends a row up to the object of its values.
func BeginScreenRow(dst []byte, row *protocol.ScreenRow, grouped bool) []byte {
	dst = appendSubject(append(dst, `{"subject":`...), &protocol.Subject{Key: row.Subject, Name: row.Name, Status: row.Status,
		ListingDate: row.ListingDate, Category: row.Category})
	if grouped {
		dst = AppendField(dst, `,"group":`, row.Group)
	}
	return append(dst, `,"data":`...)
}

// AppendExplanation appends an explanation, without the braces around it. grouped shows the group
// of the subject.
func AppendExplanation(dst []byte, r *protocol.Explanation, grouped bool) []byte {
	s := &r.Subject
	dst = appendSubject(append(dst, `"subject":`...), &protocol.Subject{Key: s.Subject, Name: s.Name, Status: s.Status,
		ListingDate: s.ListingDate, Category: s.Category})
	if grouped {
		dst = AppendField(dst, `,"group":`, s.Group)
	}
	dst = appendBool(append(dst, `,"in_universe":`...), r.Member)
	if r.ExcludedBy != "" {
		dst = AppendField(dst, `,"excluded_by":`, r.ExcludedBy)
	}
	dst = appendBool(append(dst, `,"reported":`...), r.Reported)
	dst = appendBool(append(dst, `,"passes":`...), r.Passes)
	dst = AppendInteger(dst, `,"applied_index":`, int64(r.Applied))
	dst = append(dst, `,"data":[`...)
	for i := range r.Parts {
		p := &r.Parts[i]
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendField(dst, `{"in":`, p.In)
		dst = AppendInteger(dst, `,"depth":`, int64(p.Depth))
		dst = AppendInteger(dst, `,"column":`, int64(p.Column))
		dst = AppendField(dst, `,"expression":`, p.Value.Name)
		dst = AppendScreenValue(append(dst, `,"value":`...), &p.Value, 0)
		if p.Failed {
			dst = append(dst, `,"failed":true`...)
		}
		if p.ReportDate.Given {
			dst = AppendDay(append(dst, `,"report_date":`...), p.ReportDate)
			dst = AppendDay(append(dst, `,"declare_date":`...), p.DeclareDate)
			dst = AppendField(dst, `,"report_type":`, p.ReportType)
		}
		dst = append(dst, '}')
	}
	return append(dst, ']')
}

// AppendGroups appends figures of groups, without the braces around them.
func AppendGroups(dst []byte, r *protocol.GroupList) []byte {
	dst = AppendInteger(dst, `"total":`, int64(r.Total))
	dst = AppendInteger(dst, `,"ungrouped":`, int64(r.Ungrouped))
	dst = AppendInteger(dst, `,"universe":`, int64(r.Universe))
	dst = AppendLeftOut(dst, r.LeftOut)
	dst = AppendInteger(dst, `,"groups":`, int64(r.Groups))
	dst = AppendInteger(dst, `,"applied_index":`, int64(r.Applied))
	dst = append(dst, `,"data":[`...)
	values := newValueObjects(r.Columns, new(nameBuffers))
	for i, name := range r.Names {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendField(dst, `{"group":`, name)
		dst = append(values.appendRow(append(dst, `,"data":`...), i), '}')
	}
	return append(dst, ']')
}

// valueObjects prints the rows of some columns as objects. All rows have the same names, so it
// escapes each name only once.
type valueObjects struct {
	columns []protocol.ScreenValues
	// names[ends[c]:ends[c+1]] is the text before a value of the column c.
	names []byte
	ends  []int
}

// nameBuffers lets the names of an ordinary result stay on the caller's stack.
type nameBuffers struct {
	names [256]byte
	ends  [24]int
}

func newValueObjects(columns []protocol.ScreenValues, buffers *nameBuffers) valueObjects {
	names, ends := buffers.names[:0], buffers.ends[:1]
	for c := range columns {
		if c > 0 {
			names = append(names, ',')
		}
		names = append(AppendText(names, columns[c].Name), ':')
		ends = append(ends, len(names))
	}
	return valueObjects{columns, names, ends}
}

func (v *valueObjects) appendRow(dst []byte, row int) []byte {
	dst = append(dst, '{')
	for c := range v.columns {
		dst = AppendScreenValue(append(dst, v.names[v.ends[c]:v.ends[c+1]]...), &v.columns[c], row)
	}
	return append(dst, '}')
}

// AppendScreenValue appends a value of a column; null where there is none.
func AppendScreenValue(dst []byte, c *protocol.ScreenValues, row int) []byte {
	switch c.Type {
	case protocol.ValueText:
		if c.Texts[row] != "" {
			return AppendText(dst, c.Texts[row])
		}
		return append(dst, "null"...)
	case protocol.ValueSet:
		if len(c.Sets[row].Texts) > 0 {
			return AppendTexts(dst, c.Sets[row].Texts)
		}
		return append(dst, "null"...)
	}
	v := c.Numbers[row]
	switch {
	case v != v:
		return append(dst, "null"...)
	case c.Type == protocol.ValueDate:
		return AppendDay(dst, protocol.At(int64(v)*protocol.SecondsPerDay))
	case c.Type == protocol.ValueCondition:
		return appendBool(dst, v != 0)
	}
	return AppendNumber(dst, v)
}
