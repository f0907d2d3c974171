package files

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// decode makes the content UTF-8. Without a name the encoding is that of a byte order mark, or
// UTF-8; text that is in neither is refused with what it would be in others.
func (f *file) decode(name string) error {
	if f.decoded {
		return nil
	}
	f.decoded = true
	head, err := f.head()
	if err != nil {
		return err
	}
	if isUTF16(head) {
		name = "utf-16"
	}
	if name == "" {
		return certain(head)
	}
	from, err := encodingOf(name)
	if err != nil || from == nil {
		return err
	}
	var decoder transform.Transformer = from.NewDecoder()
	if from == simplifiedchinese.GB18030 {
		decoder = &mostlyASCII{decoder}
	}
	text := &checked{r: transform.NewReader(f.r, decoder), name: name}
	f.r = bufio.NewReaderSize(text, headBytes)
	f.at, f.path = nil, "" // the file on disk is no longer the content
	return nil
}

func isUTF16(head []byte) bool {
	return bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
}

// decodeJSON is decode for a JSON document, all of which it validates: the JSON decoder would
// replace invalid bytes without an error.
func (f *file) decodeJSON(name string) error {
	if err := f.decode(name); err != nil {
		return err
	}
	at, size, err := f.random()
	if err != nil {
		return err
	}
	n, err := io.Copy(io.Discard, transform.NewReader(io.NewSectionReader(at, 0, size), encoding.UTF8Validator))
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		return fmt.Errorf("%w: byte %d is not UTF-8; specify the encoding with -encoding", ErrEncoding, n+1)
	}
	return err
}

// encodingOf returns an encoding by its name; nil = UTF-8.
func encodingOf(name string) (encoding.Encoding, error) {
	switch name = strings.ToLower(name); name {
	case "utf-8", "utf8":
		return nil, nil
	case "utf-16", "utf16":
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), nil
	case "gb18030", "gbk", "gb2312", "cp936":
		return simplifiedchinese.GB18030, nil // it has all characters of the others
	}
	from, err := htmlindex.Get(name)
	if err != nil {
		return nil, fmt.Errorf("%w: unknown -encoding %s; expected utf-8, utf-16, gb18030, big5, shift_jis, euc-kr, windows-1252 or "+
			"another name that web browsers accept", ErrEncoding, name)
	}
	return from, nil
}

// certain returns an error if the beginning of a text is not UTF-8.
func certain(head []byte) error {
	whole := head
	if len(head) == headBytes {
		whole = head[:bytes.LastIndexByte(head, '\n')+1]
	}
	if utf8.Valid(whole) || bytes.Count(whole, []byte{0}) > 0 {
		return nil // of what has NUL bytes the reader says what it is
	}
	at := 0
	for at < len(whole) {
		r, size := utf8.DecodeRune(whole[at:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		at += size
	}
	const around, separators = 40, ",;|\t\r\n\""
	line := 1 + bytes.Count(whole[:at], []byte("\n"))
	from := 1 + bytes.LastIndexAny(whole[:at], separators) // what stands before may only look like UTF-8
	sample := whole[from:min(len(whole), max(at, from)+around)]
	if end := bytes.IndexAny(sample, separators); end > 0 {
		sample = sample[:end]
	}
	return fmt.Errorf("%w: line %d is not UTF-8: -encoding gb18030 reads %q there, -encoding windows-1252 %q; specify the right "+
		"one, or another",
		ErrEncoding, line, decoded(simplifiedchinese.GB18030, sample), decoded(charmap.Windows1252, sample))
}

// decoded returns a text in an encoding, without a character that is cut at its end.
func decoded(from encoding.Encoding, text []byte) string {
	all, err := from.NewDecoder().Bytes(text)
	if err != nil {
		return ""
	}
	return strings.TrimRight(string(all), string(utf8.RuneError))
}

// checked is text that a decoder wrote. Decoders write U+FFFD for what is not in their encoding;
// this refuses it.
type checked struct {
	r     io.Reader
	name  string
	lines int
	edge  []byte // the last bytes, which may begin the character, and then the first of those behind them
}

func (c *checked) Read(p []byte) (int, error) {
	const behind = len(string(utf8.RuneError)) - 1
	n, err := c.r.Read(p)
	text, bad := p[:n], []byte(string(utf8.RuneError))
	c.edge = append(c.edge, text[:min(n, behind)]...)
	at := bytes.Index(text, bad)
	if bytes.Contains(c.edge, bad) {
		at = 0
	}
	if at >= 0 {
		return 0, fmt.Errorf("%w: line %d has bytes that are not %s; specify another encoding with -encoding", ErrEncoding,
			c.lines+1+bytes.Count(text[:at], []byte("\n")), c.name)
	}
	c.lines += bytes.Count(text, []byte("\n"))
	if n > behind {
		c.edge = append(c.edge[:0], text[n-behind:]...)
	} else {
		c.edge = append(c.edge[:0], c.edge[max(0, len(c.edge)-behind):]...)
	}
	return n, err
}

// withoutMark returns a UTF-8 text without the byte order mark that it may begin with.
func withoutMark(text io.ReaderAt, size int64) *io.SectionReader {
	const mark = "\ufeff"
	var head [len(mark)]byte
	if n, _ := text.ReadAt(head[:], 0); string(head[:n]) == mark { // the next read reports an error
		return io.NewSectionReader(text, int64(n), size-int64(n))
	}
	return io.NewSectionReader(text, 0, size)
}
