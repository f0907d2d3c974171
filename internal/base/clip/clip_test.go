package clip

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestOversizedInputIsCutAndTheCauseAndRemedyStay(t *testing.T) {
	for _, unit := range []string{"x", "名", "x名", "x ", "名 字", "\x80"} {
		got := Message(`unknown table "` + strings.Repeat(unit, 100_000) + `"; create it first`)
		if len(got) > 1000 || !strings.HasPrefix(got, `unknown table "`+unit) || !strings.Contains(got, "…") ||
			!strings.HasSuffix(got, " create it first") || utf8.ValidString(got) != utf8.ValidString(unit) {
			t.Errorf("%q: %d bytes: %.300q", unit, len(got), got)
		}
	}
}

func TestOrdinaryMessagesStay(t *testing.T) {
	for _, text := range []string{"", `unknown table "` + strings.Repeat("x", 255) + `"`, strings.Repeat("one of many\nlines ", 200)} {
		if got := Message(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}
