package parquetfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// column reads the values of a flat column, page by page.
type column struct {
	name     string
	chunk    int
	optional bool
	physical parquet.Type
	write    writer // nil = the column is not read

	// The chunk of the current row group.
	in      *bufio.Reader
	headers *thrift.Decoder
	codec   format.CompressionCodec
	size    int64 // in bytes
	unread  int64 // rows that the pages so far do not cover
	dict    values
	entries int // of dict

	// The current page.
	rows, row int
	defined   []byte // 1 for each row that is not null, if the column is optional
	indexed   bool   // indexes into dict replace page
	indexes   []int32
	page      values
	value     int // the next one of page or indexes
}

// scratch is the memory in which the columns of a file take turns to decompress a page.
type scratch struct{ packed, unpacked []byte }

// open starts on the column's chunk of a row group.
func (c *column) open(r io.ReaderAt, fileSize int64, g *rowGroup) error {
	m := &g.Chunks[c.chunk].Meta
	if m.Values != g.Rows {
		return fmt.Errorf("it has %d values for %d rows", m.Values, g.Rows)
	}
	start := m.DataOffset
	if m.DictionaryOffset > 0 && (m.DictionaryOffset < start || start == 0) {
		start = m.DictionaryOffset
	}
	if start < 0 || start > fileSize || m.Size < 0 {
		return errors.New("its data is outside the file")
	}
	c.size = min(m.Size, fileSize-start)
	if c.in == nil {
		c.in = bufio.NewReader(nil)
		c.headers = thrift.NewDecoder(new(thrift.CompactProtocol).NewReader(c.in))
	}
	c.in.Reset(io.NewSectionReader(r, start, c.size))
	c.codec, c.unread, c.entries, c.rows, c.row = m.Codec, g.Rows, 0, 0, 0
	return nil
}

var errManyRows = errors.New("it has more rows than the footer declares")

// finish verifies that no page with values follows the last row of the chunk.
func (c *column) finish() error {
	var h format.PageHeader
	if c.in != nil && c.headers.Decode(&h) == nil && h.DataPageHeader.V.NumValues+h.DataPageHeaderV2.V.NumValues > 0 {
		return errManyRows
	}
	return nil
}

// next returns the value of the next row, which is valid until the next call; ok is false for null.
func (c *column) next(s *scratch) (value []byte, ok bool, err error) {
	for c.row == c.rows {
		if err := c.readPage(s); err != nil {
			return nil, false, err
		}
	}
	c.row++
	if c.optional && c.defined[c.row-1] == 0 {
		return nil, false, nil
	}
	c.value++
	if !c.indexed {
		return c.page.at(c.value - 1), true, nil
	}
	i := int(c.indexes[c.value-1])
	if i < 0 || i >= c.entries {
		return nil, false, errors.New("a value is not in the dictionary")
	}
	return c.dict.at(i), true, nil
}

// readPage reads the next page of any type.
func (c *column) readPage(s *scratch) error {
	var h format.PageHeader
	if err := c.headers.Decode(&h); err == io.EOF {
		return fmt.Errorf("it has %d rows fewer than the footer declares", c.unread)
	} else if err != nil {
		return fmt.Errorf("page header: %w", err)
	}
	size := int(h.CompressedPageSize)
	if size < 0 || int64(size) > c.size {
		return errPageSize
	}
	s.packed = slices.Grow(s.packed[:0], size)[:size]
	if _, err := io.ReadFull(c.in, s.packed); err != nil {
		return fmt.Errorf("a page is truncated: %w", err)
	}
	if h.CRC != 0 && uint32(h.CRC) != crc32.ChecksumIEEE(s.packed) {
		return errors.New("a page fails its checksum")
	}
	switch {
	case h.Type == format.DictionaryPage && h.DictionaryPageHeader.Valid:
		return c.readDictionary(s, &h)
	case h.Type == format.DataPage && h.DataPageHeader.Valid:
		return c.readV1(s, &h)
	case h.Type == format.DataPageV2 && h.DataPageHeaderV2.Valid:
		return c.readV2(s, &h)
	case h.Type == format.IndexPage:
		return nil
	}
	return errors.New("a page has an invalid header")
}

// unpack returns src decompressed.
func (c *column) unpack(s *scratch, src []byte, size int32) (_ []byte, err error) {
	if c.codec == format.Uncompressed {
		return src, nil
	}
	s.unpacked, err = decompress(c.codec, s.unpacked, src, int(size))
	return s.unpacked, err
}

func (c *column) readDictionary(s *scratch, h *format.PageHeader) error {
	data, err := c.unpack(s, s.packed, h.UncompressedPageSize)
	if err != nil {
		return err
	}
	if c.entries = int(h.DictionaryPageHeader.V.NumValues); c.entries < 0 {
		return errPageSize
	}
	return c.dict.decode(c.physical, format.Plain, data, c.entries)
}

// readV1 decodes a page whose definition levels are compressed together with its values.
func (c *column) readV1(s *scratch, h *format.PageHeader) error {
	v1 := &h.DataPageHeader.V
	if err := c.beginPage(v1.NumValues); err != nil || c.rows == 0 {
		return err
	}
	data, err := c.unpack(s, s.packed, h.UncompressedPageSize)
	switch {
	case err != nil || !c.optional:
	case v1.DefinitionLevelEncoding == format.BitPacked:
		if c.defined, err = unpackBits(c.defined, data, c.rows, true); err == nil {
			data = data[(c.rows+7)/8:]
		}
	default:
		var levels []byte
		if levels, data, err = cutPrefixed(data); err == nil {
			c.defined, err = decodeFlags(c.defined, levels, c.rows)
		}
	}
	if err != nil {
		return err
	}
	return c.decode(v1.Encoding, data)
}

// readV2 decodes a page whose levels precede its values uncompressed.
func (c *column) readV2(s *scratch, h *format.PageHeader) (err error) {
	v2 := &h.DataPageHeaderV2.V
	if err := c.beginPage(v2.NumValues); err != nil || c.rows == 0 {
		return err
	}
	from, to := v2.RepetitionLevelsByteLength, v2.RepetitionLevelsByteLength+v2.DefinitionLevelsByteLength
	if from < 0 || to < from || int(to) > len(s.packed) {
		return errPageSize
	}
	if c.optional {
		if c.defined, err = decodeFlags(c.defined, s.packed[from:to], c.rows); err != nil {
			return err
		}
	}
	data := s.packed[to:]
	if v2.IsCompressed.V || !v2.IsCompressed.Valid {
		if data, err = c.unpack(s, data, h.UncompressedPageSize-to); err != nil {
			return err
		}
	}
	return c.decode(v2.Encoding, data)
}

// beginPage accounts for the rows of a data page.
func (c *column) beginPage(rows int32) error {
	if rows < 0 || int64(rows) > c.unread {
		return errManyRows
	}
	c.unread -= int64(rows)
	c.rows, c.row, c.value = int(rows), 0, 0
	return nil
}

// decode decodes the non-null values of a data page.
func (c *column) decode(enc format.Encoding, data []byte) (err error) {
	n := c.rows
	if c.optional {
		n -= bytes.Count(c.defined, []byte{0})
	}
	if c.indexed = enc == format.PlainDictionary || enc == format.RLEDictionary; !c.indexed { //nolint:staticcheck // older files use the deprecated encoding
		return c.page.decode(c.physical, enc, data, n)
	}
	if c.entries <= 1 { // every index is 0, and some writers omit them
		c.indexes = append(c.indexes[:0], make([]int32, n)...)
		return nil
	}
	if c.indexes, err = parquet.RLEDictionary.DecodeInt32(c.indexes, data); err == nil && len(c.indexes) < n {
		return errFewValues
	}
	return err
}
