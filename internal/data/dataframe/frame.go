package dataframe

import (
	"math"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Type is what the values of a column are.
type Type uint8

// The types, with the list of Column that has their values.
const (
	Number    Type = iota // Numbers; Missing where there is none
	Condition             // Numbers: 1 is true, 0 is false
	Integer               // Integers; None where there is none
	Time                  // Integers: UTC seconds
	Text                  // Texts; "" where there is none
	List                  // Lists of texts; nil where there is none
)

// None is the value of an Integer or Time where there is none.
const None = math.MinInt64

// Column has a value for each row, in the list of its Type.
type Column struct {
	Name     string
	Type     Type
	Numbers  []float64
	Integers []int64
	Texts    []string
	Lists    [][]string
	// About describes an indicator: code, title, unit and kind. nil = nothing is known.
	About *protocol.Indicator
	// WritesNull makes NDJSON write null where there is no value. An import keeps the stored value
	// of a key that a line lacks.
	WritesNull bool
}

// Frame is a table of columns.
type Frame struct {
	Rows    int
	Columns []Column
	// Table is the table of the catalog that the rows are from. nil = unknown.
	Table *protocol.Table
}

// add appends a column of as many values as there are rows.
func (f *Frame) add(c Column) { f.Columns = append(f.Columns, c) }

// has reports whether there is a column of that name.
func (f *Frame) has(name string) bool {
	for i := range f.Columns {
		if f.Columns[i].Name == name {
			return true
		}
	}
	return false
}

// texts appends a column of texts.
func (f *Frame) texts(name string, of func(row int) string) {
	list := make([]string, f.Rows)
	for i := range list {
		list[i] = of(i)
	}
	f.add(Column{Name: name, Type: Text, Texts: list})
}

// integers appends a column of whole numbers or times.
func (f *Frame) integers(name string, t Type, of func(row int) int64) {
	list := make([]int64, f.Rows)
	for i := range list {
		list[i] = of(i)
	}
	f.add(Column{Name: name, Type: t, Integers: list})
}

// lists appends a column of lists.
func (f *Frame) lists(name string, of func(row int) []string) {
	list := make([][]string, f.Rows)
	for i := range list {
		list[i] = of(i)
	}
	f.add(Column{Name: name, Type: List, Lists: list})
}

// Without takes columns out, by name.
func (f *Frame) Without(names ...string) {
	kept := f.Columns[:0]
	for _, c := range f.Columns {
		out := false
		for _, name := range names {
			out = out || c.Name == name
		}
		if !out {
			kept = append(kept, c)
		}
	}
	f.Columns = kept
}

// Describe adds what a table says of its indicators to the columns that have their ids or codes.
func (f *Frame) Describe(t *protocol.Table) {
	places := map[string]int{}
	for i := range t.Indicators {
		if in := &t.Indicators[i]; !in.Retired {
			places[in.ID], places[in.Code] = i, i
		}
	}
	for i := range f.Columns {
		c := &f.Columns[i]
		if at, ok := places[c.Name]; ok && c.Type == Number && c.Name != "" {
			c.About = &t.Indicators[at]
		} else if formula := t.Formula(c.Name); formula != nil && c.Type == Number {
			c.About = new(AsIndicator(formula))
		}
	}
}

// instant returns the seconds of a time, or None.
func instant(at protocol.Instant) int64 {
	if !at.Given {
		return None
	}
	return at.Seconds
}

// positive returns a number, or None for 0.
func positive(n int64) int64 {
	if n == 0 {
		return None
	}
	return n
}
