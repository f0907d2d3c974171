package dataframe

import (
	"encoding/json"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// ndjson prints a JSON object for each row.
type ndjson struct{ names [][]byte }

// NewNDJSON returns an encoder of NDJSON: an object a line, which has no member where there is no
// value, except for Column.WritesNull.
func NewNDJSON() Encoder { return &ndjson{} }

func (n *ndjson) Begin(dst []byte, f *Frame) []byte {
	n.names = n.names[:0]
	for i := range f.Columns {
		n.names = append(n.names, append(appendJSON(nil, f.Columns[i].Name), ':'))
	}
	return dst
}

func (n *ndjson) Append(dst []byte, f *Frame) []byte {
	for row := range f.Rows {
		dst = append(dst, '{')
		start := len(dst)
		for i := range f.Columns {
			before := len(dst)
			if before > start {
				dst = append(dst, ',')
			}
			dst = append(dst, n.names[i]...)
			named := len(dst)
			dst = f.Columns[i].appendJSON(dst, row)
			switch {
			case len(dst) > named:
			case f.Columns[i].WritesNull:
				dst = append(dst, "null"...)
			default:
				dst = dst[:before]
			}
		}
		dst = append(dst, '}', '\n')
	}
	return dst
}

func (n *ndjson) End(dst []byte) []byte { return dst }

// appendJSON appends the value of a row, or nothing if there is none.
func (c *Column) appendJSON(dst []byte, row int) []byte {
	switch c.Type {
	case Number:
		if v := c.Numbers[row]; hasNumber(v) {
			return appendNumber(dst, v)
		}
	case Condition:
		if v := c.Numbers[row]; hasNumber(v) {
			return strconv.AppendBool(dst, v != 0)
		}
	case Integer:
		if n := c.Integers[row]; n != None {
			return strconv.AppendInt(dst, n, 10)
		}
	case Time:
		if n := c.Integers[row]; n != None {
			return append(times.Append(append(dst, '"'), n), '"')
		}
	case Text:
		if c.Texts[row] != "" {
			return appendJSON(dst, c.Texts[row])
		}
	case List:
		if list := c.Lists[row]; list != nil {
			dst = append(dst, '[')
			for i, text := range list {
				if i > 0 {
					dst = append(dst, ',')
				}
				dst = appendJSON(dst, text)
			}
			return append(dst, ']')
		}
	}
	return dst
}

// appendJSON appends a JSON text.
func appendJSON(dst []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			escaped, err := json.Marshal(text)
			if err != nil {
				panic("BUG: cannot encode a string as JSON: " + err.Error())
			}
			return append(dst, escaped...)
		}
	}
	return append(append(append(dst, '"'), text...), '"')
}
