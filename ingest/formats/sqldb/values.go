package sqldb

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// Kind is how the values of a column are read.
type Kind uint8

// The kinds of columns.
const (
	Text    Kind = iota
	Decimal      // an integer or an exact decimal
	Float32
	Float64
	Boolean // t or f
	Bits    // a big-endian integer
	Local   // a day, or a time without a zone
	Instant // a time with an offset; UTC if it has none
	List    // an array, whose items are joined by semicolons
	Set     // items between commas, read as a List
	JSON    // an array is read as a List, and anything else as text
)

// IsNumber reports whether the values of a kind are read as numbers.
func (k Kind) IsNumber() bool { return k >= Decimal && k <= Bits }

// Column is a column of a result.
type Column struct {
	Name  string
	Kind  Kind
	Width int // to which MySQL pads its integers with zeros; 0 = it does not
}

// Decoder turns values, as a server prints them, into cells. The zero value works.
type Decoder struct {
	fields [][]byte
	types  []cells.Type
}

// Decode fills a row, which is valid until the next call. NULL is nil, and becomes an empty cell.
func (d *Decoder) Decode(columns []Column, values [][]byte, row *dataset.Row) {
	if len(d.fields) != len(columns) {
		d.fields, d.types = make([][]byte, len(columns)), make([]cells.Type, len(columns))
	}
	for i, value := range values {
		d.fields[i], d.types[i] = appendCell(d.fields[i][:0], columns[i].Kind, value)
	}
	row.Fields, row.Types = d.fields, d.types
}

func appendCell(dst []byte, kind Kind, value []byte) ([]byte, cells.Type) {
	if len(value) == 0 {
		return dst, cells.Text
	}
	switch kind {
	case Decimal, Float32, Float64:
		return appendNumber(dst, kind, value)
	case Boolean:
		if value[0] == 't' {
			return append(dst, '1'), cells.Number
		}
		return append(dst, '0'), cells.Number
	case Bits:
		var n uint64
		for _, b := range value {
			n = n<<8 | uint64(b)
		}
		return strconv.AppendUint(dst, n, 10), cells.Number
	case Local, Instant:
		return appendTime(dst, kind, value)
	case List:
		return appendList(dst, value)
	case Set:
		return appendItems(dst, strings.Split(string(value), ","))
	case JSON:
		if bytes.HasPrefix(bytes.TrimSpace(value), []byte("[")) {
			return appendJSONList(dst, value)
		}
	}
	return append(dst, value...), cells.Text
}

func appendNumber(dst []byte, kind Kind, value []byte) ([]byte, cells.Type) {
	const exactDigits = 7 // every float holds the integers of this many digits
	if string(value) == "NaN" {
		return dst, cells.Text
	}
	whole, _, _ := bytes.Cut(value, []byte("."))
	if kind != Decimal && (len(whole) > exactDigits || bytes.IndexByte(value, 'e') >= 0) {
		bits := 64
		if kind == Float32 {
			bits = 32
		}
		if v, err := strconv.ParseFloat(string(value), bits); err == nil {
			return cells.AppendFloat(dst, v, bits)
		}
	}
	return append(dst, value...), cells.Number
}

// offsets are the layouts of what follows a time of day.
var offsets = []string{"", "-07", "-07:00", "-07:00:00"}

// appendTime drops fractions of a second. MySQL's zero date is no date.
func appendTime(dst []byte, kind Kind, value []byte) ([]byte, cells.Type) {
	switch {
	case bytes.HasPrefix(value, []byte("0000-00-00")):
		return dst, cells.Text
	case len(value) == len(time.DateOnly):
		return append(dst, value...), cells.Local
	}
	for _, offset := range offsets {
		t, err := time.Parse(time.DateTime+offset, string(value))
		if err == nil && kind == Local {
			return cells.AppendLocal(dst, t.Unix())
		} else if err == nil {
			return cells.AppendInstant(dst, t.Unix(), nil)
		}
	}
	return fmt.Appendf(dst, "%s is not a time in the years 1 to 9999", value), cells.Unusable
}

// appendList appends the items of an array such as {a,"b c",NULL}.
func appendList(dst, value []byte) ([]byte, cells.Type) {
	text, isArray := strings.CutPrefix(string(value), "{")
	if !isArray || strings.HasPrefix(text, "{") || strings.Contains(text, ";") {
		return append(dst, "the array is nested, has bounds, or has an item with a semicolon"...), cells.Unusable
	}
	start, quoted := len(dst), false
	for i, item := 0, 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			dst = append(dst, text[i])
		case c == '"':
			quoted = !quoted
		case quoted || c != ',' && c != '}':
			dst = append(dst, c)
		case text[item:i] == "NULL" || i == item:
			dst, item = dst[:len(dst)-(i-item)], i+1
		default:
			dst, item = append(dst, ';'), i+1
		}
	}
	return dst[:max(start, len(dst)-1)], cells.Text
}

// appendJSONList appends the items of an array such as ["a", 1, null].
func appendJSONList(dst, value []byte) ([]byte, cells.Type) {
	var values []any
	d := json.NewDecoder(bytes.NewReader(value))
	d.UseNumber()
	if err := d.Decode(&values); err != nil {
		return append(dst, err.Error()...), cells.Unusable
	}
	var items []string
	for _, v := range values {
		switch v.(type) {
		case nil:
		case []any, map[string]any:
			return append(dst, "the array is nested"...), cells.Unusable
		default:
			items = append(items, fmt.Sprint(v))
		}
	}
	return appendItems(dst, items)
}

func appendItems(dst []byte, items []string) ([]byte, cells.Type) {
	if slices.ContainsFunc(items, func(item string) bool { return strings.Contains(item, ";") }) {
		return append(dst, "the list has an item with a semicolon"...), cells.Unusable
	}
	return append(dst, strings.Join(items, ";")...), cells.Text
}
