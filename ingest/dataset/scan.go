package dataset

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/bits"
)

// Sizes of a scanner's memory.
const (
	scanBuffer  = 256 << 10
	emptyReads  = 100 // reads without data or error until io.ErrNoProgress
	quote, sep  = '"', ','
	lineFeed    = '\n'
	carriageRet = '\r'
)

// scanner splits a stream into lines and CSV records (RFC 4180 as encoding/csv reads it; a
// differential test compares the two). Its results point into its buffer and are valid until the
// next call.
//
// After a bad record it continues with the second line of that record: a quotation mark that is
// never closed costs one row, not all that follow.
type scanner struct {
	r          io.Reader
	err        error // the final error of r; io.EOF at its end
	buf        []byte
	start, end int   // buf[start:end] is read and not consumed
	lines      int64 // consumed
	line       int64 // first line of the last record
	maxFields  int
	sep        byte // between fields

	// from is where the last record begins in buf; open is set where that of a block has a
	// quotation mark that is not closed in the block. See ahead.
	from int
	open bool

	only    []byte // the line of the last record, unless it has several
	fields  [][]byte
	lasting bool   // fields are valid as long as buf and scratch
	scratch []byte // the fields of a record with quotation marks, one after another
	ends    []int  // where each ends in scratch

	apostrophe bool // the last record may contain one

	live      Sampled // the input, if the sample is what has arrived
	longLines bool    // MaxRowBytes does not apply

	lenient     bool // see newTextScanner
	translateCR bool // lines end with CR, which load replaces with LF
	afterCR     bool // the last byte that was read is a CR
}

// newScanner returns a scanner of r that has loaded the sample of a Sampled input. It fails if
// nothing can be read.
func newScanner(r io.Reader) (*scanner, error) {
	s := &scanner{r: r, buf: make([]byte, scanBuffer), maxFields: MaxColumns, sep: sep}
	needed := 1
	if in, ok := r.(Sampled); ok && in.SampleBytes() > 0 {
		s.live, needed = in, in.SampleBytes()
	}
	for s.end < needed && s.err == nil {
		s.load()
	}
	if s.end == 0 && s.err != io.EOF {
		return nil, s.err
	}
	return s, nil
}

// load reads more after buf[start:end], which may move.
func (s *scanner) load() {
	if s.end == len(s.buf) {
		if s.start > 0 {
			s.end = copy(s.buf, s.buf[s.start:s.end])
			s.start = 0
		} else {
			s.buf = append(s.buf, make([]byte, len(s.buf))...)
		}
	}
	for range emptyReads {
		var n int
		n, s.err = s.r.Read(s.buf[s.end:])
		if s.translateCR {
			n = s.toLineFeeds(s.buf[s.end : s.end+n])
		}
		s.end += n
		if n > 0 || s.err != nil {
			return
		}
	}
	s.err = io.ErrNoProgress
}

// fill reads until the buffer holds the whole line that begins at the offset from start, and
// returns the offset of its end, line feed included. It returns io.EOF if the stream ends before
// such a line.
func (s *scanner) fill(from int) (end int, err error) {
	for look := from; ; {
		if i := bytes.IndexByte(s.buf[s.start+look:s.end], lineFeed); i >= 0 {
			end = look + i + 1
			break
		}
		look = s.end - s.start
		if look > MaxRowBytes && !s.longLines {
			return 0, ErrRowLength
		}
		if s.err != nil {
			if s.err != io.EOF || look == from {
				return 0, s.err
			}
			end = look
			break
		}
		s.load()
	}
	if end > MaxRowBytes && !s.longLines {
		return 0, ErrRowLength
	}
	return end, nil
}

// readLine consumes the next line that is not empty and returns it without its line end.
func (s *scanner) readLine() ([]byte, error) {
	for {
		end, err := s.fill(0)
		if errors.Is(err, ErrRowLength) {
			return nil, s.skipLine()
		}
		if err != nil {
			return nil, err
		}
		line := trimEnd(s.buf[s.start : s.start+end])
		s.from = s.start
		s.start += end
		s.lines++
		s.line = s.lines
		if len(line) > 0 {
			return line, nil
		}
	}
}

// skipRaw consumes the next line, whatever it is.
func (s *scanner) skipRaw() error {
	end, err := s.fill(0)
	if errors.Is(err, ErrRowLength) {
		if err = s.skipLine(); errors.Is(err, ErrRowLength) {
			err = nil
		}
		return err
	}
	if err == nil {
		s.start += end
		s.lines++
	}
	return err
}

// skipLine consumes a line that is too long for the buffer and returns ErrRowLength.
func (s *scanner) skipLine() error {
	s.lines++
	s.line = s.lines
	for {
		if i := bytes.IndexByte(s.buf[s.start:s.end], lineFeed); i >= 0 {
			s.start += i + 1
			return ErrRowLength
		}
		s.start, s.end = 0, 0
		if s.err == io.EOF {
			return ErrRowLength
		}
		if s.err != nil {
			return s.err
		}
		s.load()
	}
}

// trimEnd removes LF or CRLF, and a CR at the end of the stream.
func trimEnd(line []byte) []byte {
	if n := len(line); n > 0 && line[n-1] == lineFeed {
		line = line[:n-1]
	}
	if n := len(line); n > 0 && line[n-1] == carriageRet {
		line = line[:n-1]
	}
	return line
}

// readRecord consumes the next record and returns its fields. It skips empty lines.
func (s *scanner) readRecord() ([][]byte, error) {
	line, err := s.readLine()
	if err != nil {
		return nil, err
	}
	if s.only = line; bytes.IndexByte(line, quote) >= 0 {
		s.apostrophe = true // the record may continue on later lines
		return s.quoted(line)
	}
	s.apostrophe = bytes.IndexByte(line, '\'') >= 0
	return s.split(line)
}

// split splits a line without quotation marks. Separators are looked for in eight bytes at once:
// x has a byte 0 where one is, and found the highest bit of that byte.
func (s *scanner) split(line []byte) ([][]byte, error) {
	const ones, low = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f
	fields, from, i := s.fields[:0], 0, 0
	for separators := ones * uint64(s.sep); i+8 <= len(line); i += 8 {
		x := binary.LittleEndian.Uint64(line[i:]) ^ separators
		for found := ^((x&low + low) | x | low); found != 0; found &= found - 1 {
			if len(fields) == s.maxFields {
				return nil, ErrFields
			}
			at := i + bits.TrailingZeros64(found)/8
			fields = append(fields, line[from:at])
			from = at + 1
		}
	}
	for more := true; more; {
		if len(fields) == s.maxFields {
			return nil, ErrFields
		}
		for ; i < len(line) && line[i] != s.sep; i++ {
		}
		fields = append(fields, line[from:i])
		more = i < len(line)
		i++
		from = i
	}
	s.fields = fields
	return fields, nil
}

// quoted splits a record with quotation marks. line is its first line, which is consumed.
func (s *scanner) quoted(line []byte) ([][]byte, error) {
	from := 0
	if s.lasting {
		from = len(s.scratch)
	}
	s.scratch = s.scratch[:from]
	used, err := s.unquote(line)
	if err != nil {
		s.lines = s.line
		return nil, err
	}
	s.start += used
	s.fields = s.fields[:0]
	for _, end := range s.ends {
		field := s.scratch[from:end]
		if len(field) > 0 && field[0] == '=' && s.lenient {
			if text, ok := textFormula(field); ok {
				field = text
			}
		}
		s.fields = append(s.fields, field)
		from = end
	}
	return s.fields, nil
}

// unquote writes the fields of a record into scratch and returns the length of the record after its
// first line.
func (s *scanner) unquote(rest []byte) (used int, err error) {
	s.ends = s.ends[:0]
	for more := true; more; {
		if len(s.ends) == s.maxFields {
			return 0, ErrFields
		}
		if len(rest) > 0 && rest[0] == ' ' && s.lenient {
			rest = s.unpadded(rest)
		}
		if len(rest) > 0 && rest[0] == quote {
			rest, used, more, err = s.quotedField(rest[1:], used)
		} else {
			rest, more, err = s.plainField(rest)
		}
		if err != nil {
			return 0, err
		}
		s.ends = append(s.ends, len(s.scratch))
	}
	return used, nil
}

// plainField appends a field without quotation marks to scratch and returns the rest of the line.
func (s *scanner) plainField(rest []byte) (_ []byte, more bool, err error) {
	i := bytes.IndexByte(rest, s.sep)
	field := rest
	if i >= 0 {
		field, rest, more = rest[:i], rest[i+1:], true
	}
	if bytes.IndexByte(field, quote) >= 0 {
		text, ok := textFormula(field)
		if !ok || !s.lenient {
			return nil, false, ErrQuote
		}
		field = text
	}
	s.scratch = append(s.scratch, field...)
	return rest, more, nil
}

// quotedField appends a quoted field to scratch; rest is the line after its first quotation mark.
// The field may continue on further lines: used counts their bytes after start, which are consumed
// when the whole record is good.
func (s *scanner) quotedField(rest []byte, used int) (_ []byte, _ int, more bool, err error) {
	for {
		i := bytes.IndexByte(rest, quote)
		if i < 0 {
			s.scratch = append(append(s.scratch, rest...), lineFeed)
			if rest, used, err = s.nextLine(rest, used); err != nil {
				return nil, 0, false, err
			}
			continue
		}
		s.scratch = append(s.scratch, rest[:i]...)
		rest = rest[i+1:]
		if len(rest) > 0 && rest[0] == ' ' && s.lenient {
			if after := s.unpadded(rest); len(after) == 0 || after[0] == s.sep {
				rest = after
			}
		}
		switch {
		case len(rest) == 0:
			return rest, used, false, nil
		case rest[0] == s.sep:
			return rest[1:], used, true, nil
		case rest[0] != quote:
			return nil, 0, false, ErrQuote
		}
		s.scratch = append(s.scratch, quote)
		rest = rest[1:]
	}
}

// nextLine returns the line after the used bytes, within a record. last is the part of the
// previous line that is in the open cell.
func (s *scanner) nextLine(last []byte, used int) (line []byte, end int, err error) {
	s.only = nil
	if in, ok := s.r.(Sampled); ok {
		in.AwaitQuote(s.line, used > 0 && bytes.Count(last, []byte{s.sep})+1 == s.maxFields)
		defer in.AwaitQuote(0, false)
	}
	end, err = s.fill(used)
	s.open = err == io.EOF
	if err == io.EOF || errors.Is(err, ErrRowLength) {
		return nil, 0, ErrQuote
	}
	if err != nil {
		return nil, 0, err
	}
	s.lines++
	return trimEnd(s.buf[s.start+used : s.start+end]), end, nil
}
