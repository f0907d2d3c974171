package textfile

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding/simplifiedchinese"
)

var gbk = Encoding{Charset: simplifiedchinese.GB18030, Name: "gbk", Remedy: "choose another"}

// readers returns data at once, and split within every character.
func readers(data string) []io.Reader {
	return []io.Reader{
		strings.NewReader(data),
		iotest.OneByteReader(strings.NewReader(data)),
		iotest.DataErrReader(strings.NewReader(data)),
	}
}

func TestReaderDecodes(t *testing.T) {
	long := strings.Repeat("中😀", 5000)
	for name, c := range map[string]struct {
		data     string
		encoding Encoding
		want     string
	}{
		"empty":                   {"", Encoding{}, ""},
		"only a mark":             {"\xff\xfe", Encoding{}, ""},
		"UTF-8":                   {long, Encoding{}, long},
		"UTF-8 with a mark":       {"\ufeff" + long, Encoding{}, long},
		"real U+FFFD":             {"a\ufffd", Encoding{}, "a\ufffd"},
		"real U+FFFD with a mark": {"\ufeffa\ufffd", gbk, "a\ufffd"},
		"later U+FEFF":            {"a\xd6\xd0\x84\x31\x95\x33", gbk, "a中\ufeff"},
		"GBK":                     {"a\xd6\xd0", gbk, "a中"},
		"UTF-8 mark wins":         {"\ufeffa中", gbk, "a中"},
		"UTF-16LE mark wins":      {"\xff\xfea\x00\x2d\x4e", gbk, "a中"},
		"UTF-16BE mark wins":      {"\xfe\xff\x00a\x4e\x2d", gbk, "a中"},
		"mark converted to GBK":   {"\x84\x31\x95\x33a", gbk, "a"},
		"mark converted to UTF16": {"\xff\xfe\xff\xfea\x00", Encoding{}, "a"},
	} {
		for _, r := range readers(c.data) {
			got, err := io.ReadAll(NewReader(r, c.encoding))
			if err != nil || string(got) != c.want {
				t.Errorf("%s, %T: got %.40q, %v", name, r, got, err)
			}
		}
	}
}

func TestReaderStopsAtInvalidBytes(t *testing.T) {
	lines := strings.Repeat("中\n", 5000)
	for name, c := range map[string]struct {
		data         string
		encoding     Encoding
		before, want string
	}{
		"UTF-8":         {"a\r\nb\xd6\xd0\n", Encoding{}, "a\r\nb", "line 2 is not UTF-8; save the file as UTF-8"},
		"late":          {lines + "\xff\n", Encoding{}, lines, "line 5001 is not UTF-8"},
		"CR":            {"a\rb\r\xe9\r", Encoding{}, "a\rb\r", "line 3 is not UTF-8"},
		"cut character": {"a\n\xe4\xb8", Encoding{}, "a\n", "line 2 is not UTF-8"},
		"after a mark":  {"\ufeffa\n\xd6\xd0\n", gbk, "a\n", "line 2 is not UTF-8; its byte order mark says so"},
		"GBK":           {"a\n\xd6\xd0\xff", gbk, "a\n中", "line 2 is not gbk; choose another"},
		"surrogate":     {"\xff\xfe\n\x00\x00\xd8a\x00", Encoding{}, "\n", "line 2 is not UTF-16"},
		"odd UTF-16":    {"\xff\xfea\x00\n", Encoding{}, "a", "line 1 is not UTF-16"},
	} {
		for _, r := range readers(c.data) {
			got, err := io.ReadAll(NewReader(r, c.encoding))
			if string(got) != c.before || !errors.Is(err, ErrEncoding) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s, %T: got %.40q, %v", name, r, got, err)
			}
		}
	}
}

// A pipe may pause within a character, and the lines before that must not wait.
func TestReaderDoesNotReadAheadOfWholeLines(t *testing.T) {
	for data, encoding := range map[string]Encoding{"abc\n\xe4\xb8": {}, "abc\n\xd6": gbk} {
		later := strings.NewReader("later")
		got := make([]byte, 100)
		n, err := NewReader(io.MultiReader(strings.NewReader(data), later), encoding).Read(got)
		if string(got[:n]) != "abc\n" || err != nil || later.Len() == 0 {
			t.Errorf("%q: got %q, %v, and %d later bytes are unread", data, got[:n], err, later.Len())
		}
	}
}

func TestReaderKeepsTheErrorOfItsInput(t *testing.T) {
	cut := io.MultiReader(strings.NewReader("abc\xe4"), iotest.ErrReader(io.ErrUnexpectedEOF))
	if _, err := io.ReadAll(NewReader(cut, Encoding{})); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v, want the error of the input", err)
	}
}

func TestNormalize(t *testing.T) {
	for text, want := range map[string]string{
		"":                                  "",
		"a\nb":                              "a\nb",
		"a\r\rb\r":                          "a\n\nb\n",
		"a\r\nb\r\r\nc\rd\n":                "a\nb\nc\nd\n",
		"\xef\xbb\xbfa\r\n":                 "a\n",
		"\xff\xfea\x00\r\x00\n\x00\xe9\x00": "a\né",
		"\xfe\xff\x00a\x00\r\x00\xe9":       "a\né",
		"; \xd6\xd0\r":                      "; \xd6\xd0\n",
		// A secret may have any bytes, and all nodes must derive the same key from them.
		"\xef\xbb\xbf\x80\xff":     "\x80\xff",
		"\xff\xfea\x00\n":          "\xff\xfea\x00\n",
		"\xff\xfe\x00\xd8a\x00":    "\ufffda",
		"\xff\xfe\xff\xfea\x00":    "a",
		"\xef\xbb\xbf\xef\xbb\xbf": "\ufeff",
	} {
		if got := string(Normalize([]byte(text))); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"a\r\n中", "\ufeff\xff", "\xff\xfea\x00", "\xfe\xff\xd8\x00", "\ufffd"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		text, err := Decode(data)
		if err != nil && (utf8.Valid(data) || !errors.Is(err, ErrEncoding)) {
			t.Fatalf("%q: %v", data, err)
		}
		if err == nil && (!utf8.Valid(text) || !bytes.Equal(text, Normalize(data))) {
			t.Fatalf("%q: got %q", data, text)
		}
	})
}
