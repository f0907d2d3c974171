package xlsx

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// cell is a c element as it is stored.
type cell struct {
	kind, style string // the attributes t and s
	value       string
	inline      []byte
	array       string // the range of an array formula

	hasValue, hasInline, hasFormula bool
}

func parseCell(p *parser, e element) cell {
	c := cell{kind: e.attr("t"), style: e.attr("s")}
	for child := range p.children(e) {
		switch child.name {
		case "v":
			c.value, c.hasValue = strings.TrimSpace(p.text(child)), true
		case "is":
			c.inline, c.hasInline = appendRichText(nil, p, child), true
		case "f":
			if c.hasFormula = true; child.attr("t") == "array" {
				c.array = child.attr("ref")
			}
		}
	}
	return c
}

// uncomputed reports whether a cell is a formula whose result is not stored. Libraries that write
// workbooks do not evaluate formulas. They store no value, or they store 0 and ask for a
// calculation on opening; such a placeholder cannot be told from a computed 0.
func (b *book) uncomputed(c *cell) bool {
	switch {
	case !c.hasFormula || c.hasInline:
		return false
	case c.value == "":
		return c.kind != "str" || !c.hasValue // the empty string is a result
	case !b.recalculate || c.kind != "" && c.kind != "n":
		return false
	}
	v, err := cells.Plain(c.value)
	return err == nil && v == 0
}

func appendUncomputed(dst []byte, name string) ([]byte, cells.Type) {
	return fmt.Appendf(dst, "%s is a formula without a computed value; recalculate and save the workbook in a spreadsheet", name), cells.Unusable
}

// markArrays marks the cells of the current row that belong to uncomputed array formulas. Only
// the first cell of such a range has the formula; the others are placeholders or absent.
func (t *Table) markArrays() error {
	t.arrays = slices.DeleteFunc(t.arrays, func(a area) bool { return a.bottom < t.line })
	for _, a := range t.arrays {
		t.extend(a.right + 1)
		for column := a.left; column <= a.right; column++ {
			f := field{from: len(t.text)}
			t.text, f.kind = appendUncomputed(t.text, cellName(column, t.line))
			f.to = len(t.text)
			t.fields[column] = f
		}
		if len(t.text) > maxRowText {
			return errLongRow
		}
	}
	return nil
}

// appendCell appends the content of a cell of the current row, and returns its type.
func (t *Table) appendCell(dst []byte, c *cell, column int) ([]byte, cells.Type, error) {
	kind := cells.Text
	switch {
	case t.book.uncomputed(c):
		if a, ok := parseArea(c.array); ok {
			t.arrays = append(t.arrays, a)
		}
		dst, kind = appendUncomputed(dst, cellName(column, t.line))
	case c.hasInline && (c.kind == "inlineStr" || c.value == ""): // some writers repeat it as a value
		dst = append(dst, c.inline...)
	case c.value == "":
	case c.kind == "s":
		text, err := t.book.strings.at(c.value)
		return append(dst, text...), kind, err
	case c.kind == "str", c.kind == "inlineStr":
		dst = append(dst, unescape(c.value)...)
	case c.kind == "b":
		dst = strconv.AppendBool(dst, isTrue(c.value))
	case c.kind == "e":
		dst, kind = append(dst, c.value...), cells.Error
	case c.kind == "d":
		dst, kind = appendISO(dst, c.value)
	default:
		dst, kind = t.appendNumber(dst, c, column)
	}
	return dst, kind, nil
}

// appendISO appends a date that is stored as ISO 8601 text. A time of day or a duration stays text.
func appendISO(dst []byte, value string) ([]byte, cells.Type) {
	if t, err := time.Parse(time.RFC3339, value); err == nil {
		return t.Round(time.Second).AppendFormat(dst, time.RFC3339), cells.Instant
	}
	for _, layout := range []string{"2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly} {
		if t, err := time.Parse(layout, value); err == nil {
			if seconds, err := times.Date(t.Round(time.Second).Format(time.RFC3339)); err == nil {
				return cells.AppendLocal(dst, seconds)
			}
		}
	}
	return append(dst, value...), cells.Text
}

// leapDay is 1900-02-29, a day that exists only in the 1900 date system.
const leapDay = 60

// appendNumber appends a numeric cell: a date if its format displays one, or else the number with
// all its stored digits.
func (t *Table) appendNumber(dst []byte, c *cell, column int) ([]byte, cells.Type) {
	s := t.book.style(c.style)
	if s.currency != "" {
		return cells.AppendMoney(dst, c.value, s.currency)
	}
	if s.class == classNumber && s.zeros <= 1 {
		return append(dst, c.value...), cells.Number
	}
	v, err := cells.Plain(c.value)
	switch {
	case err != nil:
	case s.class == classNumber:
		if v >= 0 && v < 1e15 && v == float64(int64(v)) {
			return fmt.Appendf(dst, "%0*d", s.zeros, int64(v)), cells.Number
		}
	case s.class == classClock && v < leapDay+1: // a time of day or a duration, in days
	default:
		if seconds, ok := t.book.date(c.value, v); ok {
			return cells.AppendLocal(dst, seconds)
		}
		if v < leapDay+1 { // a number after the year 9999 is not a day number, but may be 20231231
			return fmt.Appendf(dst, "%s has a date format, but %v is not a day of the workbook's calendar", cellName(column, t.line), v), cells.Unusable
		}
	}
	return append(dst, c.value...), cells.Number
}

// date converts a day number, given as text and as its value, to wall-clock seconds.
func (b *book) date(text string, days float64) (int64, bool) {
	if b.date1904 || days < 1 || days >= leapDay {
		seconds, err := cells.Serial(text, b.date1904)
		return seconds, err == nil
	}
	// Before the false leap day, the 1900 system is the 1904 system less four years.
	const fourYears = (4*365 + 1) * protocol.SecondsPerDay
	seconds, err := cells.Serial(text, true)
	return seconds - fourYears, err == nil
}
