package textfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const (
	mark        = "\ufeff"
	replacement = "\ufffd"

	saveAsUTF8 = "save the file as UTF-8"
	markRemedy = "its byte order mark says so, but it is damaged or mixes encodings; " + saveAsUTF8
)

// decoder is unicode.BOMOverride, and knows which encoding that has chosen. It copies UTF-8
// unchecked, with or without a mark. In other encodings it replaces invalid bytes by U+FFFD.
type decoder struct {
	transform.Transformer
	name, remedy string
	converts     bool // The input is not UTF-8.
	hasRead      bool
	hasWritten   bool
}

func newDecoder(e Encoding) *decoder {
	fallback := transform.Transformer(transform.Nop)
	if e.Charset != nil {
		fallback = e.Charset.NewDecoder()
	}
	return &decoder{
		Transformer: unicode.BOMOverride(fallback),
		name:        cmp.Or(e.Name, "UTF-8"),
		remedy:      cmp.Or(e.Remedy, saveAsUTF8),
		converts:    e.Charset != nil,
	}
}

// Transform implements transform.Transformer.
func (d *decoder) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	switch {
	case d.hasRead:
	case IsUTF16(src):
		d.name, d.remedy, d.converts = "UTF-16", markRemedy, true
	case bytes.HasPrefix(src, []byte(mark)):
		d.name, d.remedy, d.converts = "UTF-8", markRemedy, false
	}
	nDst, nSrc, err = d.Transformer.Transform(dst, src, atEOF)
	d.hasRead = d.hasRead || nSrc > 0
	if d.converts && !d.hasWritten && nDst > 0 {
		// A file that iconv has converted from UTF-8 keeps its old mark, in the new encoding.
		nDst = copy(dst, bytes.TrimPrefix(dst[:nDst], []byte(mark)))
		d.hasWritten = true
	}
	return nDst, nSrc, err
}

// checker stops a decoder at the first invalid byte.
type checker struct {
	*decoder
	lineFeeds int
	returns   int // They end the lines of a text that has no line feeds.
}

// Transform implements transform.Transformer.
func (c *checker) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	nDst, nSrc, err = c.decoder.Transform(dst, src, atEOF)
	valid := c.validPrefix(dst[:nDst])
	c.countLines(dst[:valid])
	if rest := dst[valid:nDst]; len(rest) > 0 {
		if atEOF || utf8.FullRune(rest) {
			line := 1 + cmp.Or(c.lineFeeds, c.returns)
			return valid, nSrc, fmt.Errorf("%w: line %d is not %s; %s", ErrEncoding, line, c.name, c.remedy)
		}
		// Only copied UTF-8 can end within a character, so rest is also the end of the input.
		nDst, nSrc, err = valid, nSrc-len(rest), transform.ErrShortSrc
	}
	if nDst > 0 && errors.Is(err, transform.ErrShortSrc) {
		// Otherwise transform.Reader holds this text back until a pipe delivers more.
		err = transform.ErrShortDst
	}
	return nDst, nSrc, err
}

// validPrefix returns the length of the decoder's output before the first invalid character.
func (c *checker) validPrefix(text []byte) int {
	if c.converts {
		before, _, _ := bytes.Cut(text, []byte(replacement))
		return len(before)
	}
	// A piece of valid text often ends within a character, so its end is checked separately.
	at := len(bytes.TrimRight(text, replacement))
	if !utf8.Valid(text[:at]) {
		at = 0
	}
	for at < len(text) {
		r, size := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		at += size
	}
	return at
}

func (c *checker) countLines(text []byte) {
	c.lineFeeds += bytes.Count(text, []byte("\n"))
	if c.lineFeeds == 0 {
		c.returns += bytes.Count(text, []byte("\r"))
	}
}
