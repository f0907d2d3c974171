package detect

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/colkind"
)

// useGiven marks the columns to which the user's options give a role.
func (g *guess) useGiven() {
	for _, word := range []string{"subject", "date", "declare-date", "report-type", "topic", "indicator", "value", "ignore"} {
		for _, name := range append(strings.Split(strings.ReplaceAll(g.Words[word], " + ", ","), ","), g.Words[word]) {
			for i := range g.columns {
				if c := &g.columns[i]; c.name == strings.TrimSpace(name) {
					if c.used = true; word == "date" {
						g.reported = c
					}
				}
			}
		}
	}
}

// findDeclared finds the columns of publication dates by their names. The only dates of a file are
// its report dates, whatever their name.
func (g *guess) findDeclared() {
	if _, given := g.Words["declare-date"]; given {
		return
	}
	names := colkind.Names("declare-date")
	others := len(g.of(colkind.Date)) + len(g.of(colkind.Year)) - len(g.all(names, colkind.Date))
	if others == 0 && !g.pivoted && g.Words["date"] == "" {
		return
	}
	for c := g.named(names, colkind.Date, colkind.Empty); c != nil; c = g.named(names, colkind.Date, colkind.Empty) {
		c.used = true
		g.declared = append(g.declared, c)
	}
	var first *column // fallbacks share the options of the first column that has dates
	g.declared = slices.DeleteFunc(g.declared, func(c *column) bool {
		if first == nil && c.Kind == colkind.Date {
			first = c
		}
		c.used = c.Kind == colkind.Empty || c.Local == first.Local && (c.Layouts == nil) == (first.Layouts == nil)
		return !c.used
	})
}

// askZone asks for the zone of report or declare dates that have a time of day without one.
func (g *guess) askZone() {
	for _, c := range append([]*column{g.reported}, g.declared...) {
		if c != nil && c.Local && !g.AssumeUTC {
			g.say("time-zone", question, "the zone of times such as "+c.Texts[0]+": UTC, America/New_York, Asia/Shanghai, ...")
			return
		}
	}
}

// askDeclared asks whether one of the unused date columns has the publication dates, unless their
// dates show that none can.
func (g *guess) askDeclared() {
	candidates := g.of(colkind.Date)
	if g.reported != nil {
		candidates = slices.DeleteFunc(candidates, func(c *column) bool { return !g.follows(c, g.reported) })
	} else if !g.pivoted && g.Words["date"] == "" && len(candidates)+len(g.of(colkind.Year)) < 2 {
		return
	}
	if len(g.declared) == 0 && len(candidates) > 0 {
		g.say("declare-date", question, "the column with the day on which each row was published; without one, delete this line"+among(candidates))
	}
}

// follows reports whether a column's date is after that of another in some row, or may be.
func (g *guess) follows(c, other *column) bool {
	if len(c.Layouts) > 1 || len(other.Layouts) > 1 || other.Kind != colkind.Date {
		return true
	}
	compared := false
	for _, r := range g.rows {
		a, okA := c.dateIn(r)
		b, okB := other.dateIn(r)
		if okA && okB && a > b {
			return true
		}
		compared = compared || okA && okB
	}
	return !compared
}

// dateIn returns the column's date in a row.
func (c *column) dateIn(r Row) (seconds int64, ok bool) {
	layout, err := cells.ParseLayout(strings.Join(c.Layouts, ""), cells.Clock{Zone: time.UTC})
	if err != nil || c.index >= len(r.Fields) {
		return 0, false
	}
	seconds, err = layout.Parse(r.Fields[c.index])
	return seconds, err == nil
}

// yearAndPeriod proposes a column of years together with one of quarters or months as the date.
func (g *guess) yearAndPeriod(year *column) bool {
	inRange := func(c *column, prefix string, most int) bool {
		return c != nil && c.All(func(text string) bool {
			n, err := strconv.Atoi(strings.TrimLeft(text, prefix))
			return err == nil && n >= 1 && n <= most
		})
	}
	parts, layout := []*column{year}, ""
	quarter, period := g.named(colkind.Names("quarter-of-year"), colkind.Number, colkind.Text), g.named(colkind.Names("period-of-year"), colkind.Text)
	month, day := g.named(colkind.Names("month"), colkind.Number), g.named(colkind.Names("day"), colkind.Number)
	switch {
	case inRange(month, "", 12) && inRange(day, "", 31):
		parts, layout = append(parts, month, day), "YYYY M D"
	case inRange(month, "", 12):
		parts, layout = append(parts, month), "YYYY M"
	case inRange(quarter, "Qq", 4):
		parts, layout = append(parts, quarter), "YYYY Q"
	case inRange(period, "Qq", 4):
		parts, layout = append(parts, period), "YYYY Q"
	default:
		return false
	}
	var names []string
	for _, c := range parts {
		c.used, names = true, append(names, c.name)
	}
	comment := ""
	if strings.Contains(colkind.Plain(strings.Join(names, "")), "fiscal") {
		comment = "correct only if fiscal years end in December"
	}
	g.say("date", strings.Join(names, " + "), comment)
	g.say("date-layout", layout, "")
	return true
}

// value returns the value of an option, as the user gave it or as it was detected.
func (g *guess) value(word string) string {
	if i := slices.IndexFunc(g.lines, func(l line) bool { return l.word == word }); i >= 0 {
		return g.lines[i].value
	}
	return g.Words[word]
}

// isoLayouts are the layouts of common dates that need none, for use beside dates that do.
var isoLayouts = []string{"YYYY-MM-DD", "YYYYMMDD", "YYYY/M/D", "YYYY-MM-DD hh:mm:ss", "YYYY-MM-DDThh:mm:ssZ", "YYYY-MM-DDThh:mm:ss"}

// writeDeclared writes the section [declare_date]. It has a layout if that of the file does not
// fit.
func (g *guess) writeDeclared(b *strings.Builder, m *Mapping) {
	if len(g.declared) == 0 || g.canonical && len(g.declared) == 1 && g.declared[0].name == "declare_date" && g.declared[0].Layouts == nil &&
		g.value("date-layout") == "" {
		return
	}
	var names, texts []string
	for _, c := range g.declared {
		names, texts = append(names, c.name), append(texts, c.Texts...)
	}
	fmt.Fprintf(b, "\n[declare_date]\ncolumn = %s\n", names[0])
	if len(names) > 1 {
		fmt.Fprintf(b, "fallback = %s\n", strings.Join(names[1:], ", "))
	}
	general, layouts := g.value("date-layout"), cells.DateLayouts(texts)
	if general == "" && !slices.ContainsFunc(g.declared, func(c *column) bool { return c.Layouts != nil }) {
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
	m.Questions = append(m.Questions, "layout")
	fmt.Fprintf(b, "%-31s ; the layout of dates such as %q, for example DD/MM/YYYY\n", "layout = "+question, texts[0])
}
