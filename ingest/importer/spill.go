package importer

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// spill is a temporary file of blocks, each with encoded reports of one subject. It is written
// first and read afterwards, by this process alone.
type spill struct {
	file  *os.File
	named bool // the system cannot delete an open file
	out   *bufio.Writer
	size  int64
	head  []byte
}

const spillBuffer = 32 << 10

func newSpill(dir string) (*spill, error) {
	file, err := os.CreateTemp(dir, "kamaitachi-mirror-*")
	if err != nil {
		return nil, spillError(err)
	}
	return &spill{file: file, named: os.Remove(file.Name()) != nil, out: bufio.NewWriterSize(file, 8*spillBuffer)}, nil
}

func spillError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("keep the rows in a temporary file (TMPDIR): %w", err)
}

func (s *spill) close() error {
	err := s.file.Close()
	if s.named {
		err = errors.Join(err, os.Remove(s.file.Name()))
	}
	return spillError(err)
}

// write appends a block. An error is reported by open.
func (s *spill) write(subject string, rows []byte) {
	s.head = binary.AppendUvarint(appendText(s.head[:0], subject), uint64(len(rows)))
	for _, part := range [...][]byte{s.head, rows} {
		n, _ := s.out.Write(part) // the writer keeps its error for Flush
		s.size += int64(n)
	}
}

// open returns a reader that is at the first block between two offsets.
func (s *spill) open(from, to int64) (*blocks, error) {
	if err := s.out.Flush(); err != nil {
		return nil, spillError(err)
	}
	b := &blocks{in: bufio.NewReaderSize(io.NewSectionReader(s.file, from, to-from), spillBuffer)}
	return b, b.advance()
}

// each calls fn for every report, in order. fn may keep the strings of the report.
func (s *spill) each(fn func(r *protocol.Report, first bool) error) error {
	b, err := s.open(0, s.size)
	var data []byte
	var d rowDecoder
	for last := ""; err == nil && b.subject != ""; {
		r := protocol.Report{Subject: b.subject}
		data, err = b.take(data[:0])
		for rest := data; err == nil && len(rest) > 0; last = r.Subject {
			d.values = d.values[:0]
			rest = d.decode(rest, &r)
			err = fn(&r, r.Subject != last)
		}
	}
	return err
}

// blocks reads blocks in order.
type blocks struct {
	in      *bufio.Reader
	subject string // of the current block; "" = there is none left
}

func (b *blocks) advance() error {
	if _, err := b.in.Peek(1); err == io.EOF {
		b.subject = ""
		return nil
	}
	subject, err := b.appendField(nil)
	b.subject = string(subject)
	return err
}

// take appends the rows of the current block, and advances.
func (b *blocks) take(dst []byte) ([]byte, error) {
	dst, err := b.appendField(dst)
	if err != nil {
		return dst, err
	}
	return dst, b.advance()
}

func (b *blocks) appendField(dst []byte) ([]byte, error) {
	n, err := binary.ReadUvarint(b.in)
	if err == nil {
		at := len(dst)
		dst = slices.Grow(dst, int(n))[:at+int(n)]
		_, err = io.ReadFull(b.in, dst[at:])
	}
	return dst, spillError(err)
}

// grouper groups any number of reports by subject, by an external merge sort. The reports of a
// subject keep their order.
type grouper struct {
	*spill
	limit int // of bytes
	held  map[string][]byte
	bytes int
	ends  []int64 // of the sorted runs
}

// heldOverhead is about the memory of a subject in grouper.held besides its rows.
const heldOverhead = 96

// add adds reports, whose subjects it may keep. If they have a recency, it follows each row.
func (g *grouper) add(reports []protocol.Report, recency []dataset.Recency) error {
	for len(reports) > 0 {
		subject := reports[0].Subject
		rows, ok := g.held[subject]
		if !ok {
			g.bytes += heldOverhead
		}
		g.bytes -= cap(rows)
		for ; len(reports) > 0 && reports[0].Subject == subject; reports = reports[1:] {
			rows = appendRow(rows, &reports[0])
			if len(recency) > 0 {
				rows, recency = binary.LittleEndian.AppendUint64(rows, uint64(recency[0])), recency[1:]
			}
		}
		g.held[subject] = rows
		g.bytes += cap(rows)
	}
	if g.bytes < g.limit {
		return nil
	}
	return g.endRun()
}

func (g *grouper) endRun() error {
	for _, subject := range slices.Sorted(maps.Keys(g.held)) {
		g.write(subject, g.held[subject])
	}
	clear(g.held)
	g.bytes, g.ends = 0, append(g.ends, g.size)
	return spillError(g.out.Flush())
}

// eachSubject calls fn with all rows of each subject, in key order. fn may keep them.
func (g *grouper) eachSubject(fn func(subject string, rows []byte) error) (err error) {
	if err := g.endRun(); err != nil {
		return err
	}
	runs, from := make([]*blocks, len(g.ends)), int64(0)
	for i, end := range g.ends {
		if runs[i], err = g.open(from, end); err != nil {
			return err
		}
		from = end
	}
	for {
		if runs = slices.DeleteFunc(runs, func(b *blocks) bool { return b.subject == "" }); len(runs) == 0 {
			return nil
		}
		subject := runs[0].subject
		for _, b := range runs {
			subject = min(subject, b.subject)
		}
		var rows []byte
		for _, b := range runs {
			if b.subject == subject && err == nil {
				rows, err = b.take(rows)
			}
		}
		if err == nil {
			err = fn(subject, rows)
		}
		if err != nil {
			return err
		}
	}
}

func appendText(dst []byte, text string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

// noDeclareDate stands for an absent declare date in a row.
const noDeclareDate = math.MinInt64

// appendRow encodes a report without its subject.
func appendRow(dst []byte, r *protocol.Report) []byte {
	declared := int64(noDeclareDate)
	if r.DeclareDate.Given {
		declared = r.DeclareDate.Seconds
	}
	le := binary.LittleEndian
	dst = le.AppendUint64(le.AppendUint64(dst, uint64(r.ReportDate)), uint64(declared))
	dst = le.AppendUint16(le.AppendUint32(dst, uint32(r.Year)), uint16(len(r.Values)))
	dst = appendText(appendText(dst, r.Type), r.Period)
	for _, v := range r.Values {
		dst = le.AppendUint64(dst, math.Float64bits(v))
	}
	return dst
}

// rowDecoder reverses appendRow.
type rowDecoder struct {
	values []float64         // of the decoded reports; the caller truncates it
	texts  map[string]string // types and periods, which are few
}

const maxInterned = 1 << 12

// decode sets all of out but its subject, and returns the data after the row.
func (r *rowDecoder) decode(data []byte, out *protocol.Report) []byte {
	le := binary.LittleEndian
	out.ReportDate, out.DeclareDate, out.Year = int64(le.Uint64(data)), protocol.Instant{}, int32(le.Uint32(data[16:]))
	if declared := int64(le.Uint64(data[8:])); declared != noDeclareDate {
		out.DeclareDate = protocol.At(declared)
	}
	n, from := int(le.Uint16(data[20:])), len(r.values)
	out.Type, data = r.text(data[22:])
	out.Period, data = r.text(data)
	for i := range n {
		r.values = append(r.values, math.Float64frombits(le.Uint64(data[8*i:])))
	}
	out.Values = r.values[from:len(r.values):len(r.values)]
	return data[8*n:]
}

func (r *rowDecoder) text(data []byte) (text string, rest []byte) {
	n, size := binary.Uvarint(data)
	raw, rest := data[size:size+int(n)], data[size+int(n):]
	text, ok := r.texts[string(raw)]
	if !ok {
		if r.texts == nil || len(r.texts) == maxInterned {
			r.texts = map[string]string{}
		}
		text = string(raw)
		r.texts[text] = text
	}
	return text, rest
}
