package xlsx

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// textSheet returns a workbook whose rows are separated by "/", and whose cells by "|".
func textSheet(t *testing.T, text string, merged ...string) []byte {
	t.Helper()
	var data strings.Builder
	for line := range strings.SplitSeq(text, "/") {
		data.WriteString("<row>")
		for cell := range strings.SplitSeq(line, "|") {
			fmt.Fprintf(&data, `<c t="inlineStr"><is><t>%s</t></is></c>`, cell)
		}
		data.WriteString("</row>")
	}
	return pack(t, sheetOf(data.String(), merged...), "<sst/>")
}

func TestMergedNotesAreNoData(t *testing.T) {
	for _, c := range []struct {
		name, text, merged string
		want, filled       string
	}{
		{"a footnote", "a|b/A|1/Note|", "A3:B3", "a|b/A|1/|", "a|b/A|1/|"},
		{"two rows and a hidden value", "a|b/A|1/Note|old/|", "A3:B4", "a|b/A|1/|/|", "a|b/A|1/|/|"},
		{"a heading, from the margin", "|a|b/Stocks||/|A|1", "A2:C2", "|a|b/||/|A|1", "|a|b/||/|A|1"},
		{"a title", "Fund|/a|b", "A1:B1", "Fund|/a|b", "Fund|Fund/a|b"},
		{"a list in wide cells", "a|/A|", "A1:B1 A2:B2", "a|/A|", "a|a/A|A"},
		{"an empty range", "a|b|c/A||", "B2:C2", "a|b|c/A||", "a|b|c/A||"},
	} {
		data := textSheet(t, c.text, strings.Fields(c.merged)...)
		for mode, want := range map[Merged]string{MergedUnsaid: c.want, MergedFirst: c.want, MergedFill: c.filled} {
			lines, err := rows(t, data, Options{Merged: mode})
			if got := strings.Join(lines, "/"); err != nil || got != want {
				t.Errorf("%s, -merged %q: %s, %v; want %s", c.name, mode, got, err, want)
			}
		}
	}
	if _, err := rows(t, textSheet(t, "a|b|c/A|halted|", "B2:C2"), Options{}); !errors.Is(err, ErrMerged) {
		t.Errorf("merged cells beside a subject: %v", err)
	}
}
