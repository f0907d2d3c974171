package detect

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset/colkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A list of companies has one row for each, and no figures. Its mapping sets attributes.

// maxTagRunes tells a class from free text.
const maxTagRunes = 80

// isList reports whether the file is a list of companies.
func (g *guess) isList() bool {
	if g.Words["date"]+g.Words["declare-date"]+g.Words["indicator"]+g.Words["value"]+g.Words["columns"] != "" {
		return false
	}
	identifies, describes := false, false
	for i := range g.columns {
		c, name := &g.columns[i], colkind.Plain(g.columns[i].name)
		isKey := c.name == g.Words["subject"] || slices.Contains(colkind.Names("subject"), name)
		if !c.used && !isKey && c.Kind == colkind.Number && !colkind.Pattern("list-number").MatchString(name) {
			return false
		}
		identifies = identifies || c.Kind != colkind.Date && 2*distinct(c.Values) > len(g.rows)
		describes = describes || c.Kind == colkind.Text &&
			(slices.Contains(colkind.Names("list-name"), name) || colkind.Pattern("class").MatchString(name))
	}
	return identifies && describes && g.named(colkind.Names("value"), colkind.Empty) == nil
}

// findAttributes returns the lines of the section [attributes] of a list.
func (g *guess) findAttributes() (lines []line) {
	use := func(attribute string, c *column) {
		if c != nil && !slices.ContainsFunc(lines, func(l line) bool { return l.word == attribute }) {
			c.used, lines = true, append(lines, line{word: attribute, value: c.reference()})
		}
	}
	use("name", g.named(colkind.Names("list-name"), colkind.Text))
	g.subject(false)
	for _, name := range []string{"status", "category", "topics"} {
		use(name, g.named([]string{name}, colkind.Text))
	}
	if c := g.named(colkind.Names("listed"), colkind.Date); c != nil && c.Layouts == nil && !c.Local {
		use("listing_date", c)
	}
	for _, c := range g.of(colkind.Text) {
		name, isTag := strings.CutPrefix(strings.ToLower(c.name), protocol.TagPrefix)
		words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
		if len(words) > 0 && (isTag || c.classifies()) {
			use(protocol.TagPrefix+strings.Join(words, "_"), c)
		}
	}
	return lines
}

// classifies reports whether a column of texts can be a tag: its texts are short, and its name or
// their repetition shows that they are classes.
func (c *column) classifies() bool {
	short := c.All(func(text string) bool {
		return utf8.RuneCountInString(text) <= maxTagRunes && protocol.CheckText(text) == nil
	})
	repeats := 2*distinct(c.Values) <= len(c.Values) && !colkind.Pattern("text").MatchString(colkind.Plain(c.name))
	return short && !c.IsDates() && (colkind.Pattern("class").MatchString(colkind.Plain(c.name)) || repeats)
}

func (g *guess) writeAttributes(b *strings.Builder) {
	b.WriteString("\n[attributes]                    ; the file has no figures, so it describes subjects\n")
	for _, l := range g.attributes {
		fmt.Fprintf(b, "%s = %s\n", l.word, l.value)
	}
}
