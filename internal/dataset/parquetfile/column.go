package parquetfile

import (
	"fmt"
	"io"
	"math/big"
	"strconv"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/kamaitachi/kamaitachi/internal/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// batch is the number of values that are decoded at once.
const batch = 256

// column reads the values of a column, page by page.
type column struct {
	name  string
	index int
	write func(dst []byte, v *parquet.Value) []byte // appends a value as text
	typ   cells.Type

	pages  parquet.Pages
	page   parquet.Page
	values parquet.ValueReader
	buf    []parquet.Value
	at, n  int
}

func newColumn(c *parquet.Column) column {
	own := column{name: c.Name(), index: c.Index(), typ: cells.Number, buf: make([]parquet.Value, batch)}
	own.write = writerOf(c.Type())
	if own.write == nil {
		own.write, own.typ = appendText, cells.Text
	}
	if l := c.Type().LogicalType(); l != nil {
		switch l.Value.(type) {
		case *format.DateType, *format.TimestampType:
			own.typ = cells.Instant
		}
	} else if c.Type().Kind() == parquet.Int96 {
		own.typ = cells.Instant
	}
	return own
}

// open begins the column of a row group.
func (c *column) open(chunks []parquet.ColumnChunk, rows int64) error {
	c.close()
	if c.index >= len(chunks) {
		return ErrDamaged
	}
	if n := chunks[c.index].NumValues(); n < 0 || n > rows {
		return fmt.Errorf("%w: column %s has %d values for %d rows", ErrDamaged, c.name, n, rows)
	}
	c.pages = chunks[c.index].Pages()
	return nil
}

func (c *column) close() {
	if c.page != nil {
		parquet.Release(c.page)
	}
	if c.pages != nil {
		c.pages.Close()
	}
	c.pages, c.page, c.values, c.at, c.n = nil, nil, nil, 0, 0
}

// next returns the next value, or io.EOF at the end of the row group. The value is valid until the
// next call.
func (c *column) next() (v parquet.Value, err error) {
	for c.at == c.n {
		if c.pages == nil {
			return v, io.EOF
		}
		c.at, c.n = 0, 0
		if c.values != nil {
			c.n, err = c.values.ReadValues(c.buf)
			if err != nil && err != io.EOF {
				return v, err
			}
			if c.n > 0 {
				continue
			}
		}
		if c.page != nil {
			parquet.Release(c.page)
			c.page, c.values = nil, nil
		}
		if c.page, err = c.pages.ReadPage(); err != nil {
			return v, err
		}
		c.values = c.page.Values()
	}
	c.at++
	return c.buf[c.at-1], nil
}

// writerOf returns the function that prints numbers and times of a type; nil = its values are
// texts.
func writerOf(t parquet.Type) func([]byte, *parquet.Value) []byte {
	if logical := t.LogicalType(); logical != nil {
		switch l := logical.Value.(type) {
		case *format.DateType:
			return func(dst []byte, v *parquet.Value) []byte {
				return times.Append(dst, int64(v.Int32())*protocol.SecondsPerDay)
			}
		case *format.TimestampType:
			perSecond := unitsPerSecond(l.Unit.Value)
			return func(dst []byte, v *parquet.Value) []byte { return appendTime(dst, v.Int64(), perSecond) }
		case *format.DecimalType:
			return decimalWriter(int(l.Scale))
		case *format.IntType:
			if !l.IsSigned {
				return appendUnsigned
			}
		}
	}
	switch t.Kind() {
	case parquet.Int32, parquet.Int64:
		return func(dst []byte, v *parquet.Value) []byte { return strconv.AppendInt(dst, integer(v), 10) }
	case parquet.Float:
		return func(dst []byte, v *parquet.Value) []byte { return appendFloat(dst, float64(v.Float()), 32) }
	case parquet.Double:
		return func(dst []byte, v *parquet.Value) []byte { return appendFloat(dst, v.Double(), 64) }
	case parquet.Int96:
		return appendInt96
	}
	return nil
}

// integer returns a value of 32 or 64 bits.
func integer(v *parquet.Value) int64 {
	if v.Kind() == parquet.Int32 {
		return int64(v.Int32())
	}
	return v.Int64()
}

func appendUnsigned(dst []byte, v *parquet.Value) []byte {
	if v.Kind() == parquet.Int32 {
		return strconv.AppendUint(dst, uint64(v.Uint32()), 10)
	}
	return strconv.AppendUint(dst, v.Uint64(), 10)
}

// appendFloat appends the shortest decimal of a number; NaN, which pandas writes for no value, is
// empty.
func appendFloat(dst []byte, v float64, bits int) []byte {
	if v != v {
		return dst
	}
	return strconv.AppendFloat(dst, v, 'g', -1, bits)
}

func appendText(dst []byte, v *parquet.Value) []byte {
	if v.Kind() == parquet.Boolean {
		return strconv.AppendBool(dst, v.Boolean())
	}
	return append(dst, v.ByteArray()...)
}

func unitsPerSecond(unit format.TimeUnitValue) int64 {
	switch unit.(type) {
	case *format.MilliSeconds:
		return 1e3
	case *format.MicroSeconds:
		return 1e6
	}
	return 1e9
}

// appendTime appends a time without its fraction of a second, as every report has it.
func appendTime(dst []byte, n, perSecond int64) []byte {
	seconds := n / perSecond
	if n%perSecond < 0 {
		seconds--
	}
	if seconds < protocol.MinTime || seconds > protocol.MaxTime {
		return append(dst, "out of range"...)
	}
	return times.Append(dst, seconds)
}

// appendInt96 appends a time of old Hadoop programs: nanoseconds of the day, and its Julian number.
func appendInt96(dst []byte, v *parquet.Value) []byte {
	const epoch = 2_440_588 // 1970-01-01
	n := v.Int96()
	nanos := int64(uint64(n[0]) | uint64(n[1])<<32)
	return appendTime(dst, (int64(n[2])-epoch)*protocol.SecondsPerDay+nanos/1e9, 1)
}

// decimalWriter prints numbers that are stored as integers, by the number of their decimals.
func decimalWriter(scale int) func([]byte, *parquet.Value) []byte {
	return func(dst []byte, v *parquet.Value) []byte {
		switch v.Kind() {
		case parquet.Int32, parquet.Int64:
			dst = strconv.AppendInt(dst, integer(v), 10)
		default:
			dst = bigEndian(v.ByteArray()).Append(dst, 10)
		}
		if scale == 0 {
			return dst
		}
		return strconv.AppendInt(append(dst, 'e'), int64(-scale), 10)
	}
}

// bigEndian reads an integer in two's complement.
func bigEndian(b []byte) *big.Int {
	n := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0]&0x80 != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return n
}
