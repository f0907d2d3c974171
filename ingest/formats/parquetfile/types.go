package parquetfile

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"strconv"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A writer appends a non-null value (see values.at) as a cell and returns the type of the cell.
type writer func(dst, value []byte) ([]byte, cells.Type)

// writerOf returns the writer for the type of a column.
func writerOf(e *format.SchemaElement, h hint) writer {
	isInteger := e.Type.V == format.Int32 || e.Type.V == format.Int64
	switch l := logicalType(e).(type) {
	case *format.DateType:
		return fits(e, e.Type.V == format.Int32, appendDate)
	case *format.TimestampType:
		return fits(e, e.Type.V == format.Int64, timestampWriter(l, h))
	case *format.DecimalType:
		return fits(e, isInteger || e.Type.V == format.ByteArray || e.Type.V == format.FixedLenByteArray, decimalWriter(isInteger, l.Scale))
	case *format.IntType:
		if !l.IsSigned {
			return fits(e, isInteger, appendUnsigned)
		}
	case *format.Float16Type:
		return fits(e, e.Type.V == format.FixedLenByteArray && e.TypeLength.V == 2, appendFloat16)
	case *format.UUIDType:
		return fits(e, e.Type.V == format.FixedLenByteArray && e.TypeLength.V == 16, appendUUID)
	case *format.TimeType:
		return unsupported("the Parquet type TIME (a time of day)")
	case *format.BsonType:
		return unsupported("the Parquet type BSON")
	case *format.GeometryType, *format.GeographyType:
		return unsupported("a geospatial Parquet type")
	}
	switch {
	case e.ConvertedType.Valid && e.ConvertedType.V == deprecated.Interval:
		return unsupported("the Parquet type INTERVAL")
	case isInteger && h.period != "":
		return periodWriter(h.period)
	case isInteger:
		return appendInteger
	case e.Type.V == format.Float, e.Type.V == format.Double:
		return appendFloat
	case e.Type.V == format.Int96:
		return int96Writer(h)
	case e.Type.V == format.Boolean:
		return func(dst, v []byte) ([]byte, cells.Type) { return strconv.AppendBool(dst, v[0] != 0), cells.Text }
	}
	return func(dst, v []byte) ([]byte, cells.Type) { return append(dst, v...), cells.Text }
}

// logicalType returns the logical type of a column, which older writers give as a converted type;
// nil = the physical type says it all.
func logicalType(e *format.SchemaElement) format.LogicalTypeValue {
	if e.LogicalType.Value != nil || !e.ConvertedType.Valid {
		return e.LogicalType.Value
	}
	switch e.ConvertedType.V {
	case deprecated.Date:
		return &format.DateType{}
	case deprecated.Decimal:
		return &format.DecimalType{Scale: e.Scale.V}
	case deprecated.TimeMillis, deprecated.TimeMicros:
		return &format.TimeType{}
	case deprecated.TimestampMillis:
		return &format.TimestampType{IsAdjustedToUTC: true, Unit: format.TimeUnit{Value: &format.MilliSeconds{}}}
	case deprecated.TimestampMicros:
		return &format.TimestampType{IsAdjustedToUTC: true, Unit: format.TimeUnit{Value: &format.MicroSeconds{}}}
	case deprecated.Uint8, deprecated.Uint16, deprecated.Uint32, deprecated.Uint64:
		return &format.IntType{}
	case deprecated.Bson:
		return &format.BsonType{}
	}
	return nil
}

// fits returns w if the physical type of a column is one that its logical type allows.
func fits(e *format.SchemaElement, ok bool, w writer) writer {
	if !ok {
		return unsupported(fmt.Sprintf("its logical type, stored as %s,", e.Type.V))
	}
	return w
}

// unsupported returns a writer of cells that are rejected if their column is used.
func unsupported(what string) writer {
	cause := what + " is not supported; convert the column to text or numbers, or ignore it (-ignore)"
	return func(dst, _ []byte) ([]byte, cells.Type) { return append(dst, cause...), cells.Unusable }
}

// integer returns a signed value of 32 or 64 bits.
func integer(v []byte) int64 {
	if len(v) == 4 {
		return int64(int32(binary.NativeEndian.Uint32(v)))
	}
	return int64(binary.NativeEndian.Uint64(v))
}

func appendInteger(dst, v []byte) ([]byte, cells.Type) {
	return strconv.AppendInt(dst, integer(v), 10), cells.Number
}

func appendUnsigned(dst, v []byte) ([]byte, cells.Type) {
	if len(v) == 4 {
		return strconv.AppendUint(dst, uint64(binary.NativeEndian.Uint32(v)), 10), cells.Number
	}
	return strconv.AppendUint(dst, binary.NativeEndian.Uint64(v), 10), cells.Number
}

func appendFloat(dst, v []byte) ([]byte, cells.Type) {
	if len(v) == 4 {
		return cells.AppendFloat(dst, float64(math.Float32frombits(binary.NativeEndian.Uint32(v))), 32)
	}
	return cells.AppendFloat(dst, math.Float64frombits(binary.NativeEndian.Uint64(v)), 64)
}

// appendFloat16 appends the shortest decimal that rounds to an IEEE 754 half-precision number, as
// strconv does for the wider floats. A whole number is written exactly.
func appendFloat16(dst, v []byte) ([]byte, cells.Type) {
	const fractionBits, bias, special, one = 10, 15, 31, 1 << 10
	bits := binary.LittleEndian.Uint16(v)
	exponent, fraction := int(bits>>fractionBits&special), float64(bits%one)
	step := math.Ldexp(1, max(exponent, 1)-bias-fractionBits) // to the next larger number
	x := fraction * step
	switch {
	case exponent == special && fraction > 0:
		x = math.NaN()
	case exponent == special:
		x = math.Inf(1)
	case exponent > 0:
		x += one * step
	}
	if fraction == 0 && exponent > 1 {
		step /= 2 // the next smaller number is closer
	}
	for digits := 1; x != math.Trunc(x) && x == x; digits++ {
		if short, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'g', digits, 64), 64); math.Abs(short-x) < step/2 {
			x = short
			break
		}
	}
	rounded := x > 2*one
	if bits>>15 != 0 {
		x = -x
	}
	dst, t := cells.AppendFloat(dst, x, 64)
	if rounded {
		t = cells.Rounded
	}
	return dst, t
}

func appendUUID(dst, v []byte) ([]byte, cells.Type) {
	dst = hex.AppendEncode(dst, v[:4])
	for _, part := range [][]byte{v[4:6], v[6:8], v[8:10], v[10:]} {
		dst = hex.AppendEncode(append(dst, '-'), part)
	}
	return dst, cells.Text
}

// decimalWriter writes numbers that are stored as integers, scaled by a power of ten.
func decimalWriter(isInteger bool, scale int32) writer {
	return func(dst, v []byte) ([]byte, cells.Type) {
		if isInteger {
			dst = strconv.AppendInt(dst, integer(v), 10)
		} else {
			dst = bigEndian(v).Append(dst, 10)
		}
		if scale != 0 {
			dst = strconv.AppendInt(append(dst, 'e'), -int64(scale), 10)
		}
		return dst, cells.Number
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

func appendDate(dst, v []byte) ([]byte, cells.Type) {
	return cells.AppendLocal(dst, integer(v)*protocol.SecondsPerDay)
}

// timestampWriter writes times without their fraction of a second, as every report has them.
func timestampWriter(t *format.TimestampType, h hint) writer {
	perSecond := int64(1e9)
	switch t.Unit.Value.(type) {
	case *format.MilliSeconds:
		perSecond = 1e3
	case *format.MicroSeconds:
		perSecond = 1e6
	}
	return h.timeWriter(t.IsAdjustedToUTC, func(v []byte) int64 { return floorDiv(integer(v), perSecond) })
}

// int96Writer writes the times of older Hadoop programs: nanoseconds of the day, then its Julian
// day number.
func int96Writer(h hint) writer {
	const epoch = 2_440_588 // 1970-01-01
	return h.timeWriter(true, func(v []byte) int64 {
		nanos, day := int64(binary.LittleEndian.Uint64(v)), int64(binary.LittleEndian.Uint32(v[8:]))
		return (day-epoch)*protocol.SecondsPerDay + floorDiv(nanos, 1e9)
	})
}

func floorDiv(n, by int64) int64 {
	if n%by < 0 {
		return n/by - 1
	}
	return n / by
}
