package files

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// textFormats has a text of each format, with a row of a subject after any number of other rows.
var textFormats = map[string]struct{ name, options, start, row, end string }{
	"CSV":           {"a.csv", "", "subject,report_date,v\n", "%s,2023,1\n", ""},
	"NDJSON":        {"a.ndjson", "", "\n", `{"subject":"%s","report_date":"2023","v":1}` + "\n", ""},
	"mapped NDJSON": {"a.ndjson", "subject=s", "\n", `{"s":"%s","report_date":"2023","v":1}` + "\n", ""},
	"JSON objects":  {"a.json", "", "[\n", `{"subject":"%s","report_date":"2023","v":1},` + "\n", `{"subject":"z","report_date":"2023","v":1}]`},
	"JSON arrays":   {"a.json", "", `[["subject","report_date","v"]` + "\n", `,["%s","2023",1]` + "\n", "]"},
}

func TestInvalidBytesAreRefusedWithTheirLine(t *testing.T) {
	for name, f := range textFormats {
		for _, mark := range []string{"", "\ufeff"} {
			for _, rows := range []int{0, headBytes / 8} {
				text := mark + f.start + strings.Repeat(fmt.Sprintf(f.row, "a"), rows) + fmt.Sprintf(f.row, "M\xfcller") + f.end
				got, err := readText(t, put(t, f.name, []byte(text)), f.options)
				want := fmt.Sprintf("line %d is not UTF-8", rows+2)
				if !errors.Is(err, textfile.ErrEncoding) || !strings.Contains(err.Error(), want) || strings.Contains(got, "M") {
					t.Errorf("%s, mark %q: got %v, want %s", name, mark, err, want)
				}
			}
		}
	}
}

func TestARealReplacementCharacterIsText(t *testing.T) {
	for name, f := range textFormats {
		for _, mark := range []string{"", "\ufeff"} {
			text := mark + f.start + fmt.Sprintf(f.row, "M\ufffdller") + f.end
			got, err := readText(t, put(t, f.name, []byte(text)), f.options)
			if err != nil || !strings.HasPrefix(got, "M\ufffdller ") {
				t.Errorf("%s, mark %q: got %s, %v", name, mark, got, err)
			}
		}
	}
}

func TestOpenPipeWithInvalidBytesStopsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := importPipe(t.Context(), t, nil)
		fmt.Fprint(p, pipeHeader+"X,2024,1\n\xd6\xd0,2024,1\n")
		if err := <-p.done; !errors.Is(err, textfile.ErrEncoding) || p.take() != nil {
			t.Errorf("got %v, want an error before any row is written", err)
		}
	})
}
