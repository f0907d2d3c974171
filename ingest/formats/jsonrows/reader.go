package jsonrows

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// reader reads the tokens of a document and knows their lines.
type reader struct {
	*json.Decoder
	in    io.Reader
	left  int     // bytes that may be read until the next token
	read  int64   // bytes
	ends  []int64 // of the lines behind the last token
	lines int64   // before it
}

func newReader(in io.Reader) *reader {
	r := &reader{in: in}
	r.Decoder = json.NewDecoder((*counting)(r))
	r.UseNumber()
	return r
}

// progress counts the bytes that are read of a file, before they are decoded.
type progress struct {
	in   io.Reader
	done *atomic.Int64
}

func (p *progress) Read(dst []byte) (int, error) {
	n, err := p.in.Read(dst)
	p.done.Add(int64(n))
	return n, err
}

// counting is the input of the decoder.
type counting reader

// Read notes where lines end, and refuses more than one token may need.
func (c *counting) Read(p []byte) (int, error) {
	if c.left <= 0 {
		return 0, fmt.Errorf("%w: a string of more than %d bytes", ErrSize, maxToken)
	}
	n, err := c.in.Read(p[:min(len(p), c.left)])
	for i, b := range p[:n] {
		if b == '\n' {
			c.ends = append(c.ends, c.read+int64(i)+1)
		}
	}
	c.left -= n
	c.read += int64(n)
	return n, err
}

// line returns the line of the last token.
func (r *reader) line() int64 {
	at := r.InputOffset()
	i := 0
	for i < len(r.ends) && r.ends[i] < at {
		i++
	}
	r.lines += int64(i)
	r.ends = r.ends[i:]
	return r.lines + 1
}

// withLine adds the line of the last token to an error, unless the error names its own line.
func (r *reader) withLine(err error) error {
	if errors.Is(err, textfile.ErrEncoding) {
		return err
	}
	return fmt.Errorf("line %d: %w", r.line(), err)
}

// token returns the next token, or io.EOF between documents.
func (r *reader) token() (json.Token, error) {
	r.left = maxToken
	t, err := r.Token()
	if len(r.ends) > maxEnds {
		r.line()
	}
	if err == nil || err == io.EOF || errors.Is(err, ErrSize) || errors.Is(err, textfile.ErrEncoding) {
		return t, err
	}
	return nil, fmt.Errorf("%w: %w", ErrJSON, err)
}

// inside is token where a document cannot end.
func (r *reader) inside() (json.Token, error) {
	t, err := r.token()
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return t, err
}

const (
	maxEnds   = 1 << 16 // of lines that are noted before they are counted
	maxNested = 10_000  // lists and objects in a value that is skipped, as encoding/json has it
)

// skip reads to the end of a value that began with a token.
func (r *reader) skip(t json.Token) error {
	depth := 0
	for {
		switch t {
		case json.Delim('{'), json.Delim('['):
			if depth++; depth > maxNested {
				return fmt.Errorf("%w: more than %d nested arrays and objects", ErrSize, maxNested)
			}
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		if depth == 0 {
			return nil
		}
		var err error
		if t, err = r.inside(); err != nil {
			return err
		}
	}
}
