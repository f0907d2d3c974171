package detect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/detect/vendors"
)

// useGiven marks the columns to which the user's options give a role.
func (g *guess) useGiven() {
	for _, word := range []string{"subject", "date", "declare-date", "report-type", "topic", "indicator", "value", "ignore"} {
		for _, name := range append(strings.Split(strings.ReplaceAll(g.Words[word], " + ", ","), ","), g.Words[word]) {
			if c := g.called(strings.TrimSpace(name)); c != nil {
				c.Used = true
				if word == "date" {
					g.reported, g.Date = c, c
				}
				if word == "date" && c.Name != g.Words[word] {
					g.DateParts = append(g.DateParts, c)
				}
			}
		}
	}
	g.Subject = g.called(g.Words["subject"])
}

// findDeclared takes the columns of publication dates or asks, unless the user has named one.
func (g *guess) findDeclared() {
	if _, given := g.Words["declare-date"]; given {
		return
	}
	g.ChooseDeclared()
	// Fallbacks share the options of the first column that has dates.
	first := g.FirstDeclared()
	g.Declared = slices.DeleteFunc(g.Declared, func(c *column) bool {
		c.Used = c.Kind == colkind.Empty || c.Local == first.Local && (c.Layouts == nil) == (first.Layouts == nil)
		return !c.Used
	})
	g.askAboutRestatements()
	for _, q := range g.Questions {
		if q.Option == "declare-date" {
			g.say(q.Option, question, q.Text+" Without publication dates, delete this line"+among(g.Matching((*column).IsEventDate)))
		}
	}
}

// askZone asks for the zone of report or declare dates that have a time of day without one.
func (g *guess) askZone() {
	for _, c := range append([]*column{g.reported}, g.Declared...) {
		if c != nil && c.Local && !g.AssumeUTC {
			g.say("time-zone", question, "the zone of times such as "+c.Texts[0]+": UTC, America/New_York, Asia/Shanghai, ...")
			return
		}
	}
}

// pairs returns the subject and two columns of each row. A report date may have several parts.
func (g *guess) pairs(a, b *column) (rows [][]string) {
	for _, r := range g.rows {
		text := func(c *column) string {
			if c == g.Date && g.DateParts != nil {
				return roles.Join(g.DateParts, " ", func(part *column) string { return r.field(part.Index) })
			}
			return r.field(c.Index)
		}
		rows = append(rows, []string{g.subjectIn(r), text(a), text(b)})
	}
	return rows
}

// value returns the value of an option, as the user gave it or as it was detected.
func (g *guess) value(word string) string {
	if i := slices.IndexFunc(g.lines, func(l vendors.Option) bool { return l.Key == word }); i >= 0 {
		return g.lines[i].Value
	}
	return g.Words[word]
}

// isoLayouts are the layouts of common dates that need none, for use beside dates that do.
var isoLayouts = []string{"YYYY-MM-DD", "YYYYMMDD", "YYYY/M/D", "YYYY-MM-DD hh:mm:ss", "YYYY-MM-DDThh:mm:ssZ", "YYYY-MM-DDThh:mm:ss"}

// writeDeclared writes the section [declare_date]. It has a layout if that of the file does not
// fit.
func (g *guess) writeDeclared(b *strings.Builder) {
	blanks := g.blanksIn(g.Declared, colkind.IsNoDate)
	if len(g.Declared) == 0 || g.canonical && len(g.Declared) == 1 && g.Declared[0].Name == "declare_date" && g.Declared[0].Layouts == nil &&
		g.value("date-layout") == "" && len(blanks) == 0 {
		return
	}
	var texts []string
	for _, c := range g.Declared {
		texts = append(texts, c.Texts...)
	}
	fmt.Fprintf(b, "\n[declare_date]\ncolumn = %s\n", reference(g.Declared[0]))
	if len(g.Declared) > 1 {
		fmt.Fprintf(b, "fallback = %s\n", roles.Join(g.Declared[1:], ", ", reference))
	}
	if len(blanks) > 0 {
		b.WriteString(commented("null = "+quoted(strings.Join(blanks, ", ")), "these stand for no date"))
	}
	general, layouts := g.value("date-layout"), cells.DateLayouts(texts)
	if own := g.Declared[0].Layouts; layouts == nil && len(own) == 1 { // of numbers, such as milliseconds
		layouts = own
	}
	if general == "" && !slices.ContainsFunc(g.Declared, func(c *column) bool { return c.Layouts != nil }) {
		return
	}
	if len(texts) == 0 || cells.ReadsAll(general, texts) || general == question && g.reported != nil && len(layouts) > 1 &&
		slices.Equal(layouts, g.reported.Layouts) {
		return
	}
	if layouts == nil {
		layouts = slices.DeleteFunc(slices.Clone(isoLayouts), func(layout string) bool { return !cells.ReadsAll(layout, texts) })
	}
	if len(layouts) == 1 {
		fmt.Fprintf(b, "layout = %s\n", layouts[0])
		return
	}
	fmt.Fprintf(b, "%-31s ; the layout of dates such as %q, for example DD/MM/YYYY\n", "layout = "+question, texts[0])
}
