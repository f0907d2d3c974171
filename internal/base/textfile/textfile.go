// Package textfile turns the bytes of a user's text into UTF-8. A byte order mark decides the
// encoding, or else the user does, or else it is UTF-8. Nothing is guessed.
//
// Nodes link this package, so it must not import the tables of code pages. A caller that offers
// code pages passes one in an Encoding.
package textfile

import (
	"bytes"
	"errors"
	"io"
	"regexp"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"
)

// ErrEncoding means that a text has bytes that are not valid in its encoding.
var ErrEncoding = errors.New("bad encoding")

// Encoding says how to read a text without a byte order mark. The zero value is UTF-8, for a text
// whose encoding the user cannot choose.
type Encoding struct {
	// Charset is nil for UTF-8.
	Charset encoding.Encoding
	// Name is what errors call Charset.
	Name string
	// Remedy tells the user how to choose another encoding.
	Remedy string
}

// NewReader returns the text of r in UTF-8, without a byte order mark. The reader returns the text
// before the first invalid byte, and then an error that wraps ErrEncoding and names the line.
func NewReader(r io.Reader, e Encoding) io.Reader {
	return transform.NewReader(r, &checker{decoder: newDecoder(e)})
}

// Decode returns the content of a small file as NewReader does for the zero Encoding, with LF line
// ends.
func Decode(data []byte) ([]byte, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(data), Encoding{}))
	if err != nil {
		return nil, err
	}
	return withLF(text), nil
}

// Normalize is Decode without the check, for content that need not be text, such as a secret or
// the first bytes of an unknown file. It leaves invalid UTF-8 as it is.
func Normalize(data []byte) []byte {
	if IsUTF16(data) && len(data)%2 == 1 { // These bytes only begin like UTF-16.
		return withLF(data)
	}
	text, _, _ := transform.Bytes(newDecoder(Encoding{}), data) // The decoders never fail.
	return withLF(text)
}

// IsUTF16 reports whether data begins with a byte order mark of UTF-16.
func IsUTF16(data []byte) bool {
	return bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff"))
}

// lineEnd matches CRLF and CR. Programs that convert line ends twice write CR CR LF.
var lineEnd = regexp.MustCompile(`\r+\n|\r`)

func withLF(text []byte) []byte { return lineEnd.ReplaceAllLiteral(text, []byte("\n")) }
