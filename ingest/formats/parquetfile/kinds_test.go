package parquetfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/float16"
	arrow "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// kind is a type of column that arrow-go generates, writes and reads.
type kind struct {
	logical  schema.LogicalType
	physical arrow.Type
	length   int
	// write writes random values, drawn from so many distinct ones. defined is nil for a required
	// column.
	write func(w file.ColumnChunkWriter, r *rand.Rand, rows, distinct int, defined []int16) error
	// read reads a chunk and returns the check of the cell of a row.
	read func(r file.ColumnChunkReader, rows int, optional bool) (check, error)
}

// check returns what a cell should be, if it is something else.
type check func(row int, t cells.Type, content string) (want any, ok bool)

// matcher reports whether a cell represents a value.
type matcher[T any] func(v T, t cells.Type, content string) bool

func kindOf[T any](logical schema.LogicalType, physical arrow.Type, length int, draw func(*rand.Rand) T, matches matcher[T]) kind {
	k := kind{logical: logical, physical: physical, length: length}
	k.write = func(w file.ColumnChunkWriter, r *rand.Rand, rows, distinct int, defined []int16) error {
		var values []T
		for row := range rows {
			switch {
			case defined != nil && defined[row] == 0:
			case len(values) < distinct:
				values = append(values, draw(r))
			case row/50%2 == 0:
				values = append(values, values[len(values)-1])
			default:
				values = append(values, values[r.IntN(distinct)])
			}
		}
		_, err := w.(interface {
			WriteBatch([]T, []int16, []int16) (int64, error)
		}).WriteBatch(values, defined, nil)
		return err
	}
	k.read = func(r file.ColumnChunkReader, rows int, optional bool) (check, error) {
		values, defined := make([]T, rows), make([]int16, rows)
		n, _, err := r.(interface {
			ReadBatch(int64, []T, []int16, []int16) (int64, int, error)
		}).ReadBatch(int64(rows), values, defined, nil)
		if err != nil || int(n) != rows {
			return nil, fmt.Errorf("arrow-go read %d of %d rows of %s %s: %w", n, rows, physical, logical, errors.Join(err, r.Err()))
		}
		return func(row int, t cells.Type, content string) (any, bool) {
			if optional && defined[row] == 0 {
				return nil, content == ""
			}
			v := values[0]
			if values = values[1:]; matches(v, t, content) {
				return nil, true
			}
			return v, false
		}, nil
	}
	return k
}

func printed[T any](want cells.Type, format func(T) string) matcher[T] {
	return func(v T, t cells.Type, content string) bool { return t == want && content == format(v) }
}

func rejected[T any](_ T, t cells.Type, content string) bool {
	return t == cells.Unusable && content != ""
}

// sameFloat reports whether a cell reads back as a float, where round narrows to its precision.
func sameFloat(v float64, t cells.Type, content string, round func(float64) float64) bool {
	if v != v {
		return content == ""
	}
	got, err := strconv.ParseFloat(content, 64)
	return err == nil && (t == cells.Number || t == cells.Rounded) && round(got) == v
}

func sameDecimal(unscaled *big.Int, t cells.Type, content string) bool {
	got, ok := new(big.Rat).SetString(content)
	return ok && t == cells.Number && got.Cmp(new(big.Rat).SetFrac(unscaled, big.NewInt(100))) == 0
}

func sameTime(v time.Time, adjusted bool, t cells.Type, content string) bool {
	v = v.UTC()
	switch hour, minute, second := v.Clock(); {
	case adjusted:
		return t == cells.Instant && content == v.Format("2006-01-02T15:04:05")+"-00:00"
	case hour+minute+second == 0:
		return t == cells.Local && content == v.Format(time.DateOnly)
	}
	return t == cells.Local && content == v.Format("2006-01-02T15:04:05")
}

func randomBytes(r *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

// anyInt64 draws integers of every magnitude.
func anyInt64(r *rand.Rand) int64 { return int64(r.Uint64()) >> r.IntN(64) }
func anyInt32(r *rand.Rand) int32 { return int32(r.Uint32()) >> r.IntN(32) }

func numberKinds() []kind {
	none, decimal := schema.NoLogicalType{}, func(precision int32) schema.LogicalType { return schema.NewDecimalLogicalType(precision, 2) }
	signed := printed(cells.Number, func(v int32) string { return strconv.Itoa(int(v)) })
	wide := func(b []byte, t cells.Type, content string) bool {
		return sameDecimal(decimal128.New(int64(binary.BigEndian.Uint64(b)), binary.BigEndian.Uint64(b[8:])).BigInt(), t, content)
	}
	return []kind{
		kindOf(none, arrow.Types.Int32, 0, anyInt32, signed),
		kindOf(none, arrow.Types.Int64, 0, anyInt64, printed(cells.Number, func(v int64) string { return strconv.FormatInt(v, 10) })),
		kindOf(schema.NewIntLogicalType(8, true), arrow.Types.Int32, 0, func(r *rand.Rand) int32 { return r.Int32N(256) - 128 }, signed),
		kindOf(schema.NewIntLogicalType(16, false), arrow.Types.Int32, 0, func(r *rand.Rand) int32 { return r.Int32N(1 << 16) }, signed),
		kindOf(schema.NewIntLogicalType(32, false), arrow.Types.Int32, 0, anyInt32, printed(cells.Number, func(v int32) string { return fmt.Sprint(uint32(v)) })),
		kindOf(schema.NewIntLogicalType(64, false), arrow.Types.Int64, 0, anyInt64, printed(cells.Number, func(v int64) string { return fmt.Sprint(uint64(v)) })),
		kindOf(none, arrow.Types.Double, 0, func(r *rand.Rand) float64 { return math.Float64frombits(r.Uint64()) },
			func(v float64, t cells.Type, s string) bool {
				return sameFloat(v, t, s, func(x float64) float64 { return x })
			}),
		kindOf(none, arrow.Types.Float, 0, func(r *rand.Rand) float32 { return math.Float32frombits(r.Uint32()) },
			func(v float32, t cells.Type, s string) bool {
				return sameFloat(float64(v), t, s, func(x float64) float64 { return float64(float32(x)) })
			}),
		kindOf(schema.Float16LogicalType{}, arrow.Types.FixedLenByteArray, 2,
			func(r *rand.Rand) arrow.FixedLenByteArray {
				return float16.New(float32(r.IntN(4000)-2000) / 8).ToLEBytes()
			},
			func(v arrow.FixedLenByteArray, t cells.Type, s string) bool {
				want := float64(float16.FromLEBytes(v).Float32())
				got, err := strconv.ParseFloat(s, 64)
				return err == nil && t == cells.Number && math.Abs(got-want) <= math.Abs(want)/2048
			}),
		kindOf(decimal(9), arrow.Types.Int32, 0, anyInt32, func(v int32, t cells.Type, s string) bool { return sameDecimal(big.NewInt(int64(v)), t, s) }),
		kindOf(decimal(18), arrow.Types.Int64, 0, anyInt64, func(v int64, t cells.Type, s string) bool { return sameDecimal(big.NewInt(v), t, s) }),
		kindOf(decimal(38), arrow.Types.FixedLenByteArray, 16, func(r *rand.Rand) arrow.FixedLenByteArray { return randomBytes(r, 16) },
			func(v arrow.FixedLenByteArray, t cells.Type, s string) bool { return wide(v, t, s) }),
		kindOf(decimal(38), arrow.Types.ByteArray, 0, func(r *rand.Rand) arrow.ByteArray { return randomBytes(r, 16) },
			func(v arrow.ByteArray, t cells.Type, s string) bool { return wide(v, t, s) }),
	}
}

func timeKinds() []kind {
	const years = 200 * 365 * 86_400 // before and after 1970, in seconds
	kinds := []kind{
		kindOf(schema.DateLogicalType{}, arrow.Types.Int32, 0, func(r *rand.Rand) int32 { return r.Int32N(200_000) - 100_000 },
			func(v int32, t cells.Type, s string) bool {
				return sameTime(time.Unix(int64(v)*86_400, 0), false, t, s)
			}),
		kindOf(schema.NoLogicalType{}, arrow.Types.Int96, 0, func(r *rand.Rand) (v arrow.Int96) {
			v.SetNanoSeconds(r.Int64N(86_400e9))
			binary.LittleEndian.PutUint32(v[8:], 2_440_588+r.Uint32N(50_000))
			return v
		}, func(v arrow.Int96, t cells.Type, s string) bool { return sameTime(v.ToTime(), true, t, s) }),
		kindOf(schema.NewTimeLogicalType(true, schema.TimeUnitMillis), arrow.Types.Int32, 0, anyInt32, rejected),
		kindOf(schema.NewTimeLogicalType(false, schema.TimeUnitNanos), arrow.Types.Int64, 0, anyInt64, rejected),
		kindOf(schema.IntervalLogicalType{}, arrow.Types.FixedLenByteArray, 12, func(r *rand.Rand) arrow.FixedLenByteArray { return randomBytes(r, 12) }, rejected),
	}
	for i, unit := range []schema.TimeUnitType{schema.TimeUnitMillis, schema.TimeUnitMicros, schema.TimeUnitNanos} {
		perSecond := []int64{1e3, 1e6, 1e9}[i]
		for _, adjusted := range []bool{false, true} {
			kinds = append(kinds, kindOf(schema.NewTimestampLogicalType(adjusted, unit), arrow.Types.Int64, 0,
				func(r *rand.Rand) int64 { return (r.Int64N(2*years)-years)*perSecond + r.Int64N(perSecond) },
				func(v int64, t cells.Type, s string) bool {
					return sameTime(time.Unix(0, v*(1e9/perSecond)), adjusted, t, s)
				}))
		}
	}
	return kinds
}

func textKinds() []kind {
	text := func(r *rand.Rand) arrow.ByteArray { return fmt.Appendf(nil, "股票 %d", anyInt64(r))[:r.IntN(9)] }
	long := func(r *rand.Rand) arrow.ByteArray { return fmt.Appendf(nil, "股票 %d", anyInt64(r)) }
	same := printed(cells.Text, func(v arrow.ByteArray) string { return string(v) })
	sixteen := func(r *rand.Rand) arrow.FixedLenByteArray { return randomBytes(r, 16) }
	return []kind{
		kindOf(schema.NoLogicalType{}, arrow.Types.Boolean, 0, func(r *rand.Rand) bool { return r.IntN(2) == 0 }, printed(cells.Text, strconv.FormatBool)),
		kindOf(schema.StringLogicalType{}, arrow.Types.ByteArray, 0, long, same),
		kindOf(schema.NoLogicalType{}, arrow.Types.ByteArray, 0, text, same),
		kindOf(schema.EnumLogicalType{}, arrow.Types.ByteArray, 0, long, same),
		kindOf(schema.JSONLogicalType{}, arrow.Types.ByteArray, 0, long, same),
		kindOf(schema.BSONLogicalType{}, arrow.Types.ByteArray, 0, long, rejected),
		kindOf(schema.NoLogicalType{}, arrow.Types.FixedLenByteArray, 16, sixteen, printed(cells.Text, func(v arrow.FixedLenByteArray) string { return string(v) })),
		kindOf(schema.UUIDLogicalType{}, arrow.Types.FixedLenByteArray, 16, sixteen, printed(cells.Text, func(v arrow.FixedLenByteArray) string {
			b := []byte(v)
			return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
		})),
	}
}

// kindsFor returns the kinds that an encoding applies to.
func kindsFor(enc arrow.Encoding) []kind {
	t, e := arrow.Types, arrow.Encodings
	allowed := map[arrow.Encoding][]arrow.Type{
		e.RLE:                  {t.Boolean},
		e.DeltaBinaryPacked:    {t.Int32, t.Int64},
		e.DeltaLengthByteArray: {t.ByteArray},
		e.DeltaByteArray:       {t.ByteArray},
		e.ByteStreamSplit:      {t.Int32, t.Int64, t.Float, t.Double, t.FixedLenByteArray},
	}[enc]
	return slices.DeleteFunc(slices.Concat(numberKinds(), timeKinds(), textKinds()), func(k kind) bool {
		return allowed != nil && !slices.Contains(allowed, k.physical)
	})
}
