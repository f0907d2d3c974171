package jsonrows

import (
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// reader reads the tokens of a document and knows their lines.
type reader struct {
	decoder *jsontext.Decoder
	in      io.Reader
	// failure is the error that has stopped the reading of the input. It is never io.EOF.
	failure error
	// left is the number of bytes that may still be read for the next token.
	left int
	// read is the number of bytes that were read so far.
	read int64
	// ends has the offsets of the line ends that lines does not count yet.
	ends []int64
	// lines is the number of lines that end before the last token.
	lines int64
}

func newReader(in io.Reader) *reader {
	r := &reader{in: in}
	// A repeated key, and an escape of half a surrogate pair, do not make a document invalid.
	r.decoder = jsontext.NewDecoder((*counting)(r), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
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
		c.failure = fmt.Errorf("%w: a string of more than %d bytes", ErrSize, maxToken)
		return 0, c.failure
	}
	n, err := c.in.Read(p[:min(len(p), c.left)])
	if err != nil && err != io.EOF {
		c.failure = err
	}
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
	at := r.decoder.InputOffset()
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

// more reports whether the current array or object has another element. After false, the next token
// is its end, or the error that has kept more from reading it.
func (r *reader) more() bool {
	kind := r.decoder.PeekKind()
	return kind != jsontext.KindInvalid && kind != jsontext.KindEndArray && kind != jsontext.KindEndObject
}

// token returns the next token, or io.EOF between documents. A number is a json.Number.
func (r *reader) token() (json.Token, error) {
	r.left = maxToken
	t, err := r.decoder.ReadToken()
	if len(r.ends) > maxEnds {
		r.line()
	}
	if err != nil {
		return nil, r.explain(err)
	}
	switch kind := t.Kind(); kind {
	case jsontext.KindNull:
		return nil, nil
	case jsontext.KindFalse, jsontext.KindTrue:
		return t.Bool(), nil
	case jsontext.KindString:
		return t.String(), nil
	case jsontext.KindNumber:
		return json.Number(t.String()), nil
	default:
		return json.Delim(kind), nil
	}
}

// decode reads the next value into v.
func (r *reader) decode(v any) error {
	value, err := r.decoder.ReadValue()
	if err != nil {
		return r.explain(err)
	}
	return json.Unmarshal(value, v)
}

// explain turns an error of the decoder into one of this package.
func (r *reader) explain(err error) error {
	syntax, isSyntax := errors.AsType[*jsontext.SyntacticError](err)
	switch {
	case !isSyntax:
		return cmp.Or(r.failure, err)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return io.ErrUnexpectedEOF
	case r.decoder.StackDepth() >= maxNested:
		return fmt.Errorf("%w: more than %d nested arrays and objects", ErrSize, maxNested)
	}
	return fmt.Errorf("%w: %w", ErrJSON, syntax.Err)
}

// inside returns the next token at a place where a document cannot end.
func (r *reader) inside() (json.Token, error) {
	t, err := r.token()
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return t, err
}

const (
	maxEnds   = 1 << 16 // At most this many line ends are noted before they are counted.
	maxNested = 10_000  // The decoder accepts this many nested arrays and objects.
)

// skip reads to the end of a value that began with a token.
func (r *reader) skip(t json.Token) error {
	depth := 0
	for {
		switch t {
		case json.Delim('{'), json.Delim('['):
			depth++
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
