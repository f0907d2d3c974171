package outline

import (
	"strings"
	"testing"
)

const day = 24 * 60 * 60

func TestComment(t *testing.T) {
	for name, c := range map[string]struct {
		fill func(*Outline)
		want string
	}{
		"empty": {func(*Outline) {}, "# subjects: none\n"},
		"a list": {func(o *Outline) { o.AddSubject("B"); o.AddSubject("平安"); o.AddSubject("B") },
			"# subjects: 2 (\"B\", \"平安\")\n"},
		"one report": {func(o *Outline) { o.Add("A", -day) },
			"# subjects: 1 (\"A\")\n# dates: 1969-12-31\n# reports per subject: 1, 1 in all\n"},
		"many": {func(o *Outline) {
			for i, subject := range []string{"E", "D", "C", "B", "A", "A"} {
				o.Add(subject, int64(6-i)*day)
			}
		}, "# subjects: 5, such as \"A\", \"C\", \"E\"\n# dates: 1970-01-02 to 1970-01-07\n# reports per subject: 1 to 2, 6 in all\n"},
		"control characters stay in the comment": {func(o *Outline) { o.AddSubject("a\nb\r\x1b\u0085\u2028\u202e\xff") },
			`# subjects: 1 ("a\nb\r\x1b\u0085\u2028\u202e\xff")` + "\n"},
		"a long subject": {func(o *Outline) { o.AddSubject(strings.Repeat("é", 41)) },
			`# subjects: 1 ("` + strings.Repeat("é", 40) + "\"...)\n"},
	} {
		var o Outline
		c.fill(&o)
		if got := o.Comment("# "); got != c.want {
			t.Errorf("%s: got\n%swant\n%s", name, got, c.want)
		}
	}
}
