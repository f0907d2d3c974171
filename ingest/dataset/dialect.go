package dataset

import (
	"bytes"
	"io"
	"regexp"
	"slices"
	"strings"
)

// newTextScanner returns a scanner that also accepts what people and spreadsheets add to RFC 4180:
// CR line ends, spaces around quoted fields, and ="000931".
func newTextScanner(r io.Reader) (*scanner, error) {
	s, err := newScanner(r)
	if err != nil {
		return nil, err
	}
	s.lenient = true
	if endsLinesWithCR(s.sample()) {
		s.translateCR = true
		s.end = s.start + s.toLineFeeds(s.buf[s.start:s.end])
	}
	return s, nil
}

// endsLinesWithCR reports whether a CR without LF ends a line of a text. In a text that has LFs, a
// CR inside quotation marks or at the end of a field is data.
func endsLinesWithCR(text []byte) bool {
	if bytes.IndexByte(text, lineFeed) < 0 {
		return bytes.IndexByte(text, carriageRet) >= 0
	}
	inside := false
	for i, c := range text[:len(text)-1] {
		inside = inside != (c == quote)
		if c == carriageRet && !inside && strings.IndexByte(separators+" \r\n", text[i+1]) < 0 {
			return true
		}
	}
	return false
}

// toLineFeeds replaces CR and CRLF with LF in place, and returns the new length.
func (s *scanner) toLineFeeds(text []byte) (n int) {
	for _, c := range text {
		repeated := c == lineFeed && s.afterCR
		if s.afterCR = c == carriageRet; s.afterCR {
			c = lineFeed
		}
		if !repeated {
			text[n] = c
			n++
		}
	}
	return n
}

// unpadded returns the rest of a line without the spaces before a quotation mark or a separator.
func (s *scanner) unpadded(rest []byte) []byte {
	if s.sep == ' ' {
		return rest
	}
	if after := bytes.TrimLeft(rest, " "); len(after) == 0 || after[0] == quote || after[0] == s.sep {
		return after
	}
	return rest
}

// textFormula returns the text of ="000931", with which exports keep a spreadsheet from dropping
// leading zeros.
func textFormula(field []byte) (text []byte, ok bool) {
	field = bytes.TrimSpace(field)
	if len(field) < len(`=""`) || field[0] != '=' || field[1] != quote || field[len(field)-1] != quote {
		return nil, false
	}
	text = field[2 : len(field)-1]
	return text, bytes.IndexByte(text, quote) < 0
}

// separators are the characters that are recognized between columns, in order of preference.
const separators = ",\t;|"

// separatorHint matches the first line with which a file tells Excel its separator.
var separatorHint = regexp.MustCompile(`^"?(?i:sep)=([^"\r\n\x{80}-\x{10FFFF}])"?[,;\t|]*\r?\n`)

// open reads a separator hint and skips the leading lines that the form names.
func (c *csvTable) open(f *Form) error {
	skip := f.Skip.Lines
	if hint := separatorHint.FindSubmatch(c.scan.sample()); hint != nil {
		c.hinted, c.scan.sep, skip = true, hint[1][0], max(skip, 1)
	}
	if f.Delimiter != 0 {
		c.scan.sep = f.Delimiter
	}
	if skip == 1 && f.Names == NamesSubjects && namedLevels(c.preview(c.scan.sep)) == NamesIndicatorsSubjects {
		skip = 0 // without the first line, the columns of one subject cannot be told apart
	}
	for range skip {
		if err := c.scan.skipRaw(); err != nil && err != io.EOF {
			return err
		}
	}
	return nil
}

// findSeparator returns the separator that yields the columns of subjects and dates. If none does,
// the first line decides: a tab inside it cannot be part of a name, and other separators count only
// if they are the only kind.
func (c *csvTable) findSeparator(keys []string) byte {
	best, most := byte(sep), 0
	var splitting []byte
	for _, separator := range []byte(separators) {
		if bytes.IndexByte(c.scan.sample(), separator) < 0 {
			continue
		}
		rows := c.preview(separator)
		for i := range rows[:min(len(rows), maxTitleRows)] {
			if n := countKeys(&rows[i], keys); n > most {
				best, most = separator, n
			}
		}
		if most > 0 && most == len(keys) {
			break
		}
		if len(rows) > 0 && len(rows[0].Fields) > 1 {
			splitting = append(splitting, separator)
		}
	}
	if most > 0 || len(splitting) == 0 {
		return best
	}
	if len(splitting) == 1 {
		return splitting[0]
	}
	hasTab := func(name []byte) bool { return bytes.IndexByte(bytes.TrimSpace(name), '\t') >= 0 }
	if rows := c.preview(sep); len(rows) > 0 && slices.ContainsFunc(rows[0].Fields, hasTab) {
		return '\t'
	}
	return sep
}
