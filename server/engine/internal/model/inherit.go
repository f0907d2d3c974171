package model

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// In a table that merges amendments (docs/internals/spec/semantics.md, rule 29), the series in
// memory have the inherited values, so that reading them takes no search. Origins tells them from
// the filed values. The store has the reports as filed.

// Inheritance carries values through the declarations of one report date and type, oldest first.
// The zero value is ready.
type Inheritance struct {
	declared   []filedValue // the latest value of each column
	undeclared []float64    // of the report without a declare date, which is known from the report date
}

type filedValue struct {
	value float64
	filed int64
}

// Next takes the next declaration. It returns its values with the inherited ones, in new memory,
// and their sources. Both are nil if it inherits none.
func (i *Inheritance) Next(date int64, declared protocol.Instant, own []float64) (values []float64, from Sources) {
	if !declared.Given {
		i.undeclared = slices.Clone(own)
		return nil, nil
	}
	if more := max(len(own), len(i.undeclared)) - len(i.declared); more > 0 {
		i.declared = append(i.declared, slices.Repeat([]filedValue{{value: protocol.Missing}}, more)...)
	}
	values = make([]float64, len(i.declared))
	for column, earlier := range i.declared {
		if column < len(own) && !protocol.IsMissing(own[column]) {
			values[column], i.declared[column] = own[column], filedValue{own[column], declared.Seconds}
			continue
		}
		if protocol.IsMissing(earlier.value) && declared.Seconds >= date && column < len(i.undeclared) {
			earlier = filedValue{i.undeclared[column], date}
		}
		values[column] = earlier.value
		if !protocol.IsMissing(earlier.value) {
			from = from.with(column, earlier.filed)
		}
	}
	if from == nil {
		return nil, nil
	}
	return values, from
}

// Inherit gives the rows of one subject their inherited values, if the table merges amendments. The
// rows are whole report dates, in the order of the store. amended, which may be nil, is called with
// each row that inherits.
func Inherit(t *protocol.Table, rows []protocol.Report, amended func(*protocol.Report, Sources)) {
	if t.Amendments != protocol.AmendmentsMerge {
		return
	}
	same := func(a, b int) bool { return rows[a].ReportDate == rows[b].ReportDate && rows[a].Type == rows[b].Type }
	for first, end := 0, 0; first < len(rows); first = end {
		for end = first + 1; end < len(rows) && same(first, end); {
			end++
		}
		var from Inheritance
		for i := first; i < end && end-first > 1; i++ {
			r := &rows[i]
			if values, sources := from.Next(r.ReportDate, r.DeclareDate, r.Values); sources != nil {
				if amended != nil {
					amended(r, sources)
				}
				r.Values = values
			}
		}
	}
}
