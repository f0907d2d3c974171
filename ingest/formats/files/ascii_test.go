package files

import (
	"bytes"
	"io"
	"testing"

	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/transform"
	"pgregory.net/rapid"
)

// TestMostlyASCIIDecodesWhatTheDecoderDoes compares both for valid texts. What is not GB18030 has a
// replacement character in both, which checked refuses.
func TestMostlyASCIIDecodesWhatTheDecoderDoes(t *testing.T) {
	parts := []string{"subject,report_date,revenue\n", "1,2,3,4,5,6,7,8", "\r\n", "\xbb\xa5\xc1\xaa\xcd\xf8", "\x81\x30\x84\x36", "\x95\x32\x82\x36", "\x80",
		"\xb6\x40\xb6\x7e", "\x81", "\x81\x20", "\x81\x3a", "\x81\x30\x81", "\xff", "\x81\x30\x20\x20"}
	const valid = 8
	rapid.Check(t, func(t *rapid.T) {
		kinds := rapid.SampledFrom([]int{valid, len(parts)}).Draw(t, "kinds")
		text := bytes.Join(rapid.SliceOfN(rapid.Map(rapid.SampledFrom(parts[:kinds]), func(s string) []byte { return []byte(s) }), 0, 40).Draw(t, "text"), nil)
		decode := func(by transform.Transformer, size int) []byte {
			got, err := io.ReadAll(transform.NewReader(&pieces{text, size}, by))
			if err != nil && kinds == valid {
				t.Fatalf("%q: %v", text, err)
			}
			return got
		}
		alone := simplifiedchinese.GB18030.NewDecoder()
		want := decode(alone, len(text)+1)
		got := decode(&mostlyASCII{alone}, rapid.IntRange(1, 20).Draw(t, "size"))
		bad := []byte("\ufffd")
		if bytes.Contains(want, bad) != bytes.Contains(got, bad) || !bytes.Contains(want, bad) && !bytes.Equal(want, got) {
			t.Fatalf("%q: %q, want %q", text, got, want)
		}
	})
}

// pieces is a text that is read in pieces of a size.
type pieces struct {
	text []byte
	size int
}

func (p *pieces) Read(to []byte) (int, error) {
	if len(p.text) == 0 {
		return 0, io.EOF
	}
	n := copy(to, p.text[:min(len(p.text), p.size)])
	p.text = p.text[n:]
	return n, nil
}

// TestCheckedFindsTheLineOfWhatIsNotInTheEncoding reads the replacement character cut anywhere.
func TestCheckedFindsTheLineOfWhatIsNotInTheEncoding(t *testing.T) {
	text := "a\nb\nc\ufffd\nd"
	for size := 1; size <= len(text); size++ {
		_, err := io.ReadAll(&checked{r: &pieces{[]byte(text), size}, name: "gb18030"})
		if want := "bad encoding: line 3 has bytes that are not gb18030; specify another encoding with -encoding"; err == nil || err.Error() != want {
			t.Errorf("pieces of %d bytes: %v", size, err)
		}
	}
	if got, err := io.ReadAll(&checked{r: &pieces{[]byte("a\n\xef\xbb\xbf"), 1}}); err != nil || string(got) != "a\n\xef\xbb\xbf" {
		t.Errorf("%q, %v", got, err)
	}
}
