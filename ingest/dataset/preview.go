package dataset

import (
	"bytes"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// The sample at the start of a file decides its line ends, separator, header rows and spellings. It
// ends with the first line that reaches both minimums, so it does not depend on the size of reads.
const (
	sampleBytes    = 32 << 10
	sampleLines    = 5
	maxSampleBytes = 4 * MaxRowBytes
)

// sample returns the next lines of the stream without consuming them.
func (s *scanner) sample() []byte {
	for {
		text := s.buf[s.start:s.end]
		for end, lines := 0, 1; len(text) >= sampleBytes; lines++ {
			i := bytes.IndexByte(text[end:], lineFeed)
			if i < 0 {
				break
			}
			if end += i + 1; end >= sampleBytes && lines >= sampleLines {
				return text[:end]
			}
		}
		if s.err != nil || len(text) >= maxSampleBytes {
			return text
		}
		if s.live != nil {
			return s.buffered()
		}
		s.load()
	}
}

// buffered returns the whole lines that are read and not consumed.
func (s *scanner) buffered() []byte {
	text := s.buf[s.start:s.end]
	end := bytes.LastIndexByte(text, lineFeed)
	if end < 0 && s.lines == 0 { // the kind of line end is not known yet
		end = bytes.LastIndexByte(text, carriageRet)
	}
	return text[:end+1]
}

// wouldWait reports whether the next line that is not blank has yet to arrive.
func (s *scanner) wouldWait() bool { return len(bytes.TrimSpace(s.buffered())) == 0 }

// preview returns the rows of the sample that are not blank, as split by a separator. An invalid
// row has no fields.
func (c *csvTable) preview(separator byte) (rows []Row) {
	text := c.scan.sample()
	s := &scanner{buf: text, end: len(text), err: io.EOF, lines: c.scan.lines, sep: separator, maxFields: MaxSpread, lenient: true}
	for {
		fields, err := s.readRecord()
		if err == io.EOF {
			return rows
		}
		if row := (Row{Line: s.line, Fields: fields}); err != nil || !blank(fields) {
			rows = append(rows, row.Clone())
		}
	}
}

// Clone returns a row that stays valid after the next read.
func (r *Row) Clone() Row {
	own := Row{Line: r.Line, Types: slices.Clone(r.Types)}
	for _, f := range r.Fields {
		own.Fields = append(own.Fields, slices.Clone(f))
	}
	return own
}

// text returns a field without surrounding space; "" if the row is shorter.
func (r *Row) text(field int) string {
	if field >= len(r.Fields) {
		return ""
	}
	return trim(borrow(r.Fields[field]))
}

// name returns a field as the name of a column, or "" if it cannot be one.
func (r *Row) name(field int) string {
	name, _ := cells.TypeAt(r.Types, field).Text(r.text(field)) // An error comes with no text.
	return name
}

// texts returns copies of all fields, without surrounding space.
func (r *Row) texts() (texts []string) {
	for _, f := range r.Fields {
		texts = append(texts, trim(string(f)))
	}
	return texts
}

// firstFilled returns the first field of a row that is not blank, or 0.
func firstFilled(r *Row) int {
	return max(0, slices.IndexFunc(r.Fields, func(f []byte) bool { return trim(borrow(f)) != "" }))
}

// rejectedFields returns the fields of the last record, which was rejected, as a header would have
// them: any number of them, after a byte order mark. It returns nil if the line is not valid CSV.
func (s *scanner) rejectedFields() [][]byte {
	line := bytes.TrimPrefix(s.only, []byte(byteOrderMark))
	again := &scanner{buf: line, end: len(line), err: io.EOF, sep: s.sep, maxFields: MaxSpread, lenient: true}
	fields, _ := again.readRecord() // An error comes with no fields.
	return fields
}

// replayed is a table whose first results were read ahead.
type replayed struct {
	Table
	held []heldRow
}

type heldRow struct {
	Row
	err error
}

// Next returns the held results, and then those of the table.
func (r *replayed) Next(row *Row) error {
	if len(r.held) == 0 {
		return r.Table.Next(row)
	}
	next := r.held[0]
	if next.err == nil || isRowError(next.err) { // a final error is repeated
		r.held = r.held[1:]
	}
	*row = next.Row
	return next.err
}

// preview returns the next rows that are not blank, without consuming them. An invalid row has no
// fields.
func (t *tableSource) preview() (rows []Row) {
	if t.csv != nil {
		return t.csv.preview(t.csv.scan.sep)
	}
	r := &replayed{Table: t.table}
	t.table = r
	var row Row
	for size := 0; size < sampleBytes || len(r.held) < sampleLines; size++ {
		if t.lines != nil && t.lines.wouldWait() {
			break
		}
		if err := r.Table.Next(&row); err != nil {
			r.held, rows = append(r.held, heldRow{Row{Line: row.Line}, err}), append(rows, Row{Line: row.Line})
			if !isRowError(err) {
				break
			}
			continue
		}
		r.held = append(r.held, heldRow{Row: row.Clone()})
		if !blank(row.Fields) {
			rows = append(rows, row.Clone())
		}
		for _, f := range row.Fields {
			size += len(f) + 1
		}
	}
	return rows
}

// skipTo consumes what precedes a line of the preview, valid or not.
func (t *tableSource) skipTo(line int64) error {
	for t.csv != nil && t.csv.scan.lines < line-1 {
		if err := t.csv.scan.skipRaw(); err != nil {
			return err
		}
	}
	if r, ok := t.table.(*replayed); ok {
		for len(r.held) > 0 && r.held[0].Line < line {
			r.held = r.held[1:]
		}
	}
	return nil
}
