package parquetfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// footer is the part of FileMetaData that the reader needs. The library's own struct rejects a
// metadata key without a value, which the format allows.
type footer struct {
	Schema    thrift.Slice[format.SchemaElement] `thrift:"2,required"`
	Rows      int64                              `thrift:"3,required"`
	Groups    thrift.Slice[rowGroup]             `thrift:"4,required"`
	Metadata  thrift.Slice[keyValue]             `thrift:"5,optional"`
	CreatedBy string                             `thrift:"6,optional"`
	Encrypted format.EncryptionAlgorithm         `thrift:"8,optional"`
}

type rowGroup struct {
	Chunks thrift.Slice[columnChunk] `thrift:"1,required"`
	Rows   int64                     `thrift:"3,required"`
}

type columnChunk struct {
	File string        `thrift:"1,optional"`
	Meta chunkMetadata `thrift:"3,optional"`
}

type chunkMetadata struct {
	Codec            format.CompressionCodec `thrift:"4,required"`
	Values           int64                   `thrift:"5,required"`
	Size             int64                   `thrift:"7,required"`
	DataOffset       int64                   `thrift:"9,required"`
	DictionaryOffset int64                   `thrift:"11,optional"`
}

type keyValue struct {
	Key   string `thrift:"1,required"`
	Value string `thrift:"2,optional"`
}

// A file starts with the magic, and ends with the footer, its length and the magic.
const (
	magic          = "PAR1"
	encryptedMagic = "PARE"
	lengthBytes    = 4
)

// readFooter decodes the footer of a file.
func readFooter(r io.ReaderAt, size int64) (*footer, error) {
	var tail [lengthBytes + len(magic)]byte
	room := size - int64(len(magic)+len(tail))
	if room < 0 {
		return nil, fmt.Errorf("%w: it is truncated", ErrDamaged)
	}
	if _, err := r.ReadAt(tail[:], size-int64(len(tail))); err != nil && err != io.EOF {
		return nil, err
	}
	errEncrypted := fmt.Errorf("%w: it is encrypted", ErrUnsupported)
	length := int64(binary.LittleEndian.Uint32(tail[:]))
	switch end := string(tail[lengthBytes:]); {
	case end == encryptedMagic:
		return nil, errEncrypted
	case end != magic || length > room:
		return nil, fmt.Errorf("%w: it has no footer, so it may be truncated", ErrDamaged)
	}
	data := make([]byte, length)
	if _, err := r.ReadAt(data, size-int64(len(tail))-length); err != nil {
		return nil, err
	}
	f := new(footer)
	if err := thrift.NewDecoder(new(thrift.CompactProtocol).NewReaderFromBytes(data)).Decode(f); err != nil {
		return nil, fmt.Errorf("%w: footer: %w", ErrDamaged, err)
	}
	if f.Encrypted.Value != nil {
		return nil, errEncrypted
	}
	return f, nil
}

// lookup returns a value of the file's metadata.
func (f *footer) lookup(key string) (value string, ok bool) {
	for _, kv := range f.Metadata {
		if kv.Key == key {
			return kv.Value, true
		}
	}
	return "", false
}

// field is a top-level column of the schema.
type field struct {
	*format.SchemaElement
	chunk  int // the index of its chunk in a row group
	nested bool
}

var errSchema = errors.New("its schema is invalid")

// fields returns the top-level columns. The schema lists a tree in depth-first order, and each leaf
// has one chunk in every row group.
func (f *footer) fields() (fields []field, err error) {
	if len(f.Schema) == 0 {
		return nil, errSchema
	}
	next, leaves := 1, 0
	for range f.Schema[0].NumChildren.V {
		if next == len(f.Schema) {
			return nil, errSchema
		}
		e := &f.Schema[next]
		fields = append(fields, field{e, leaves, !isLeaf(e) || e.RepetitionType.V == format.Repeated})
		for open := int64(1); open > 0; open-- {
			if next == len(f.Schema) {
				return nil, errSchema
			}
			if e := &f.Schema[next]; isLeaf(e) {
				leaves++
			} else {
				open += int64(max(e.NumChildren.V, 0))
			}
			next++
		}
	}
	for i := range f.Groups {
		if len(f.Groups[i].Chunks) != leaves {
			return nil, errSchema
		}
	}
	return fields, nil
}

func isLeaf(e *format.SchemaElement) bool { return e.Type.Valid && e.NumChildren.V == 0 }

// fairRows is how many rows a file may have for each of its bytes: equal values take nearly none.
const fairRows = 10_000

// checkRows verifies that the row groups add up to the row count of the footer. Each chunk is held
// to the count of its group while it is read.
func (f *footer) checkRows(size int64) error {
	var sum int64
	for i := range f.Groups {
		rows := f.Groups[i].Rows
		if sum += rows; rows < 0 || sum < 0 || sum > fairRows && sum/fairRows > size {
			return fmt.Errorf("a row group declares %d rows in a file of %d bytes", rows, size)
		}
	}
	if sum != f.Rows {
		return fmt.Errorf("the footer declares %d rows, but the row groups have %d", f.Rows, sum)
	}
	return nil
}
