package detect

import (
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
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
	for _, c := range g.Columns {
		name := colkind.Plain(c.Name)
		isKey := c.Name == g.Words["subject"] || slices.Contains(colkind.Names("subject"), name)
		if !c.Used && !isKey && c.Kind == colkind.Number && !colkind.Pattern("list-number").MatchString(name) {
			return false
		}
		identifies = identifies || c.Kind != colkind.Date && 2*roles.Distinct(c.Values) > len(g.rows)
		describes = describes || c.Kind == colkind.Text &&
			(slices.Contains(colkind.Names("list-name"), name) || colkind.Pattern("class").MatchString(name))
	}
	return identifies && describes && g.Named(colkind.Names("value"), colkind.Empty) == nil
}

// findAttributes finds the subjects of a list, and their attributes.
func (g *guess) findAttributes() {
	g.use("name", g.Named(colkind.Names("list-name"), colkind.Text))
	g.chooseSubject()
	g.saySubject(false)
	for _, name := range []string{"status", "category", "topics"} {
		g.use(name, g.Named([]string{name}, colkind.Text))
	}
	if c := g.Named(colkind.Names("listed"), colkind.Date, colkind.Text); c != nil {
		if g.use("listing_date", c); c.Layouts != nil {
			g.layout(c.Layouts, c.Values[0])
		}
	}
	g.findDelisting()
	g.findAliases()
	for _, c := range g.Of(colkind.Text) {
		if attribute, isTag := tagOf(c); isTag || isShort(c) && !c.IsDates() && (c.IsClass() || repeats(c, len(c.Values))) {
			g.use(attribute, c)
		}
	}
}

// findDelisting finds the column of delisting dates. A column that is empty in the sample counts
// too, since the delisted stocks often come last, unless its name also suits a flag.
func (g *guess) findDelisting() {
	c := g.Named(colkind.Names("delisted"), colkind.Date, colkind.Empty)
	if c == nil || c.Kind == colkind.Empty && colkind.Plain(c.Name) == "delisted" {
		return
	}
	if g.use(dataset.DelistingDateColumn, c); c.Layouts != nil && len(c.Values) > 0 && g.list {
		g.layout(c.Layouts, c.Values[0])
	}
}

// repeats reports whether some subjects share the texts of a column, as they share classes.
func repeats(c *column, subjects int) bool {
	return 2*roles.Distinct(c.Values) <= subjects && !colkind.Pattern("text").MatchString(colkind.Plain(c.Name))
}

func isShort(c *column) bool {
	return c.All(func(text string) bool {
		return utf8.RuneCountInString(text) <= maxTagRunes && protocol.CheckText(text) == nil
	})
}
