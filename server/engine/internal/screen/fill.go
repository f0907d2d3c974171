package screen

import (
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
)

// A program computes its results for one block of subjects at a time, in buffers that the next
// block overwrites. This file copies single rows from these buffers to the columns of a response.

// prepareColumn sets the name and the type of a result column, and sizes it for a number of rows.
func prepareColumn(c *protocol.ScreenValues, name string, typ expr.Type, rows int) {
	c.Name = name
	switch typ {
	case expr.Text:
		c.Type = protocol.ValueText
	case expr.Set:
		c.Type = protocol.ValueSet
	case expr.Date:
		c.Type = protocol.ValueDate
	case expr.Condition:
		c.Type = protocol.ValueCondition
	default:
		c.Type = protocol.ValueNumber
	}
	sizeColumn(c, rows)
}

// sizeColumn sizes a result column for a number of rows. The column's type must be set.
func sizeColumn(c *protocol.ScreenValues, rows int) {
	switch c.Type {
	case protocol.ValueText:
		c.Texts = buffers.Sized(c.Texts, rows)
	case protocol.ValueSet:
		c.Sets = buffers.Sized(c.Sets, rows)
	default:
		c.Numbers = buffers.Sized(c.Numbers, rows)
	}
}

// fillColumns copies the row blockRow of a block's results to a row of the result columns.
func fillColumns(columns []protocol.ScreenValues, row int, r *expr.Results, blockRow int) {
	for item := range columns {
		fillValue(&columns[item], row, r, item, blockRow)
	}
}

// fillValue copies one value of a block's results to a row of a result column. item is the index of
// the program's expression, and blockRow is the subject's row in the block.
func fillValue(c *protocol.ScreenValues, row int, r *expr.Results, item, blockRow int) {
	switch c.Type {
	case protocol.ValueText:
		c.Texts[row] = r.Texts(item)[blockRow]
	case protocol.ValueSet:
		c.Sets[row].Texts = append(c.Sets[row].Texts[:0], r.Sets(item).Of(blockRow)...)
	case protocol.ValueCondition:
		c.Numbers[row] = numberOfTruth(r.Condition(item), blockRow)
	default:
		c.Numbers[row] = r.Numbers(item)[blockRow]
		if math.IsNaN(c.Numbers[row]) {
			// Responses use only one bit pattern for NaN.
			c.Numbers[row] = protocol.Missing
		}
	}
}

// numberOfTruth returns 1 if a condition is true in a row, 0 if it is false, and otherwise missing.
func numberOfTruth(t *expr.Truth, row int) float64 {
	switch {
	case t.True.Has(row):
		return 1
	case t.False.Has(row):
		return 0
	}
	return protocol.Missing
}
