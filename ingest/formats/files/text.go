package files

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/simplifiedchinese"

	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
)

const usualEncodings = "gb18030 (Simplified Chinese), big5 (Traditional Chinese), shift_jis (Japanese), " +
	"euc-kr (Korean) or windows-1252 (Western)"

// encodingOf returns the encoding that a value of -encoding names; "" is UTF-8.
func encodingOf(name string) (textfile.Encoding, error) {
	e := textfile.Encoding{Remedy: "specify the file's encoding with -encoding, usually " + usualEncodings}
	switch name = strings.ToLower(name); name {
	case "", "utf-8", "utf8":
	case "gbk", "gb2312", "cp936":
		e.Name, e.Charset = name, simplifiedchinese.GB18030 // It has all characters of these.
	default:
		charset, err := htmlindex.Get(strings.Replace(name, "utf16", "utf-16", 1))
		if err != nil {
			return e, fmt.Errorf("%w: unknown -encoding %s; expected a name that web browsers accept, such as utf-8, utf-16, %s",
				textfile.ErrEncoding, name, usualEncodings)
		}
		e.Name, e.Charset = name, charset
	}
	return e, nil
}

// decode makes the content UTF-8, for reading from start to end. It fails if the beginning is not
// text with rows, so that a wrong file or encoding is refused before a row is written.
func (f *file) decode(encoding string) error {
	e, err := encodingOf(encoding)
	if err != nil {
		return err
	}
	return f.decodeFrom(e)
}

func (f *file) decodeFrom(e textfile.Encoding) error {
	f.r = bufio.NewReaderSize(textfile.NewReader(f.r, e), headBytes)
	f.at, f.path = nil, "" // The file on disk is no longer the content.
	head, err := f.r.Peek(min(headBytes, cmp.Or(f.sample, headBytes)))
	start := head[:min(len(head), filekind.HeadBytes)]
	switch {
	case filekind.IsSQL(start):
		return fmt.Errorf("%w: it is SQL, not CSV; %s", ErrForm, filekind.SQLAdvice)
	case 3*bytes.Count(start, []byte{0}) > len(start):
		return fmt.Errorf("%w: it is not text (it contains NUL bytes); if it is UTF-16 without a byte order mark, "+
			"specify -encoding utf-16le or utf-16be", ErrForm)
	case errors.Is(err, textfile.ErrEncoding):
		return err
	}
	return nil // After any other error, the rows before it are read, and then it is returned again.
}
