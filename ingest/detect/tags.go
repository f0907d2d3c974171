package detect

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/detect/vendors"
	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// tagOf returns the attribute of a column as a tag, "" if its name gives none, and whether the
// column is already named so. A column with other names of the subject becomes an alias.
func tagOf(c *column) (attribute string, isTag bool) {
	name, isTag := strings.CutPrefix(strings.ToLower(c.Name), protocol.TagPrefix)
	prefix := protocol.TagPrefix
	name, isAlias := strings.CutPrefix(name, tagkind.AliasPrefix)
	if isAlias || !isTag && colkind.IsAlias(c.Name) && name != tagkind.Alias {
		prefix += tagkind.AliasPrefix
	}
	words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if len(words) == 0 {
		return "", false
	}
	return prefix + strings.Join(words, "_"), isTag
}

// use makes a column an attribute, unless another column is. c may be nil.
func (g *guess) use(attribute string, c *column) {
	if c != nil && attribute != "" && !slices.ContainsFunc(g.attributes, func(l vendors.Option) bool { return l.Key == attribute }) {
		c.Used, g.attributes = true, append(g.attributes, vendors.Option{Key: attribute, Value: reference(c)})
		if strings.HasPrefix(attribute, protocol.TagPrefix) {
			g.tags = append(g.tags, c)
		}
	}
}

// findTags proposes tags beside figures. A tag applies to all dates, so its column must have one
// value for each subject. It returns comments on the classes that do not.
func (g *guess) findTags() (comments []string) {
	g.findAliases()
	for _, c := range g.Of(colkind.Text) {
		attribute, isTag := tagOf(c)
		reserved := isTag || protocol.CheckIndicator(strings.ReplaceAll(strings.ToLower(c.Name), " ", "_")) != nil
		if g.canonical && reserved || slices.Contains(g.Candidates, c) || !isShort(c) || c.HasDates() {
			continue
		}
		subjects, constant := g.perSubject(c)
		shared := roles.Distinct(c.Values) > 1 && repeats(c, subjects) && !hasAmounts(c)
		switch {
		case isTag || constant && (c.IsClass() || shared):
			g.use(attribute, c)
		case c.IsClass() && g.value("subject") != question:
			comments = append(comments, fmt.Sprintf("%s differs between the rows of a subject. To keep its last value for all dates, move "+
				"it to [attributes]: %s = %s", c.Name, attribute, reference(c)))
		}
	}
	return comments
}

// findAliases proposes the unused columns with other names of the subjects. Such a column may be an
// open candidate for the subject too, since a mapping can use a column twice.
func (g *guess) findAliases() {
	for _, c := range g.Of(colkind.Text, colkind.Code) {
		// Beside figures no column gives the name, so a column of plain names is no other name.
		isName := !g.list && colkind.Names("list-name").Has(c.Name)
		if _, constant := g.perSubject(c); colkind.IsAlias(c.Name) && !isName && (constant || g.list) && isShort(c) {
			attribute, _ := tagOf(c)
			g.use(attribute, c)
		}
	}
}

// perSubject returns the number of subjects that have a value in a column, and whether each has
// only one.
func (g *guess) perSubject(c *column) (subjects int, constant bool) {
	values := map[string]string{}
	for _, r := range g.rows {
		subject, text := g.subjectIn(r), r.field(c.Index)
		if colkind.IsMissing(text) {
			continue
		}
		if before, seen := values[subject]; seen && before != text {
			return 0, false
		}
		values[subject] = text
	}
	return len(values), true
}

// writeAttributes writes the section [attributes], and keeps markers such as N/A from becoming
// tags. A marker that is also a subject, such as NA, must stay.
func (g *guess) writeAttributes(b *strings.Builder, comment string) {
	if len(g.attributes) == 0 && !g.list {
		return
	}
	b.WriteString("\n" + commented("[attributes]", comment))
	for _, l := range g.attributes {
		fmt.Fprintf(b, "%s = %s\n", l.Key, l.Value)
	}
	markers := g.blanksIn(g.tags, colkind.IsMissing)
	if g.Subject != nil {
		subjects := g.blanksIn([]*column{g.Subject}, colkind.IsMissing)
		markers = slices.DeleteFunc(markers, func(text string) bool { return slices.Contains(subjects, text) })
	}
	if len(markers) > 0 {
		b.WriteString("\n[rows]\n" + commented("null = "+quoted(strings.Join(markers, ", ")), "these are no tags"))
	}
}
