package parquetfile

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/format"
)

var (
	errPageSize  = errors.New("a page has an invalid size")
	errFewValues = errors.New("a page has fewer values than it declares")
)

// values are the decoded non-null values of a page or dictionary.
type values struct {
	data    []byte
	offsets []uint32 // of byte arrays in data, with the end of the last one
	width   int      // bytes of each value; 0 = see offsets
}

// at returns the bytes of a value: a number in native byte order, a boolean as one byte.
func (v *values) at(i int) []byte {
	if v.width == 0 {
		return v.data[v.offsets[i]:v.offsets[i+1]]
	}
	return v.data[i*v.width : (i+1)*v.width]
}

// physical returns the library's decoder of the physical type of a column and the size of its
// values, which is 0 for byte arrays.
func physical(e *format.SchemaElement) (t parquet.Type, width int, err error) {
	switch e.Type.V {
	case format.Boolean:
		return parquet.BooleanType, 1, nil
	case format.Int32:
		return parquet.Int32Type, 4, nil
	case format.Int64:
		return parquet.Int64Type, 8, nil
	case format.Int96:
		return parquet.Int96Type, 12, nil
	case format.Float:
		return parquet.FloatType, 4, nil
	case format.Double:
		return parquet.DoubleType, 8, nil
	case format.ByteArray:
		return parquet.ByteArrayType, 0, nil
	case format.FixedLenByteArray:
		if n := int(e.TypeLength.V); n > 0 {
			return parquet.FixedLenByteArrayType(n), n, nil
		}
	}
	return nil, 0, errSchema
}

// decode replaces the values by n that are encoded in src. Bytes after them are padding, which some
// writers add.
func (v *values) decode(t parquet.Type, enc format.Encoding, src []byte, n int) (err error) {
	if n == 0 {
		return nil
	}
	if t.Kind() == parquet.Boolean {
		return v.decodeBooleans(enc, src, n)
	}
	if enc == format.Plain && v.width > 0 {
		src = src[:min(len(src), n*v.width)]
	}
	decoded, err := t.Decode(t.NewValues(v.data[:0], v.offsets[:0]), src, parquet.LookupEncoding(enc))
	if err != nil {
		return err
	}
	v.data, v.offsets = decoded.Data()
	if len(v.data) < n*v.width || v.width == 0 && len(v.offsets) <= n {
		return errFewValues
	}
	return nil
}

func (v *values) decodeBooleans(enc format.Encoding, src []byte, n int) (err error) {
	switch enc {
	case format.Plain:
		v.data, err = unpackBits(v.data, src, n, false)
	case format.RLE:
		if src, _, err = cutPrefixed(src); err == nil {
			v.data, err = decodeFlags(v.data, src, n)
		}
	default:
		err = fmt.Errorf("booleans have the encoding %s", enc)
	}
	return err
}

// cutPrefixed splits src after a part that is preceded by its length.
func cutPrefixed(src []byte) (part, rest []byte, err error) {
	if len(src) < lengthBytes || int64(binary.LittleEndian.Uint32(src)) > int64(len(src)-lengthBytes) {
		return nil, nil, errPageSize
	}
	end := lengthBytes + int(binary.LittleEndian.Uint32(src))
	return src[lengthBytes:end], src[end:], nil
}

// decodeFlags decodes n run-length encoded bits into one byte each.
func decodeFlags(dst, src []byte, n int) ([]byte, error) {
	dst, err := (&rle.Encoding{BitWidth: 1}).DecodeLevels(dst, src)
	if err != nil {
		return nil, err
	}
	if len(dst) < n {
		return nil, errFewValues
	}
	return dst[:n], nil
}

// unpackBits decodes n packed bits into one byte each.
func unpackBits(dst, src []byte, n int, highestFirst bool) ([]byte, error) {
	if len(src) < (n+7)/8 {
		return nil, errFewValues
	}
	dst = dst[:0]
	for i := range n {
		shift := i % 8
		if highestFirst {
			shift = 7 - shift
		}
		dst = append(dst, src[i/8]>>shift&1)
	}
	return dst, nil
}
