package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
)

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

// fillColumns copies row i of a block's results to a row of the result columns.
func fillColumns(columns []protocol.ScreenValues, row int, r *expr.Results, i int) {
	for k := range columns {
		fillValue(&columns[k], row, r, k, i)
	}
}

// fillValue copies row i of item k of a block's results to a row of one result column.
func fillValue(c *protocol.ScreenValues, row int, r *expr.Results, k, i int) {
	switch c.Type {
	case protocol.ValueText:
		c.Texts[row] = r.Texts(k)[i]
	case protocol.ValueSet:
		c.Sets[row].Texts = append(c.Sets[row].Texts[:0], r.Sets(k).Of(i)...)
	case protocol.ValueCondition:
		c.Numbers[row] = protocol.Missing
		if truth := r.Condition(k); truth.True.Has(i) {
			c.Numbers[row] = 1
		} else if truth.False.Has(i) {
			c.Numbers[row] = 0
		}
	default:
		c.Numbers[row] = r.Numbers(k)[i]
		if c.Numbers[row] != c.Numbers[row] {
			// Responses use only one bit pattern for NaN.
			c.Numbers[row] = protocol.Missing
		}
	}
}
