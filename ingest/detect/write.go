package detect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/detect/vendors"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// inMapping are the values that a comment would begin with, as a mapping writes them.
var inMapping = map[string]string{";": "semicolon", "\t": "tab"}

// write returns the mapping.
func (g *guess) write() *Mapping {
	var b strings.Builder
	m := &Mapping{}
	fmt.Fprintf(&b, "; kamaitachi import -map THIS-FILE %s\n;\n", g.argument())
	fmt.Fprintf(&b, "; Detected from the first rows (%d were read). Review it, replace each question mark, and import with -dry-run "+
		"first.\n\n[file]\n", len(g.rows))
	g.say("skip", strings.Join(g.skip, ","), "")
	for _, o := range g.options() {
		b.WriteString(commented(o.Key+" = "+quoted(o.Value), o.Comment))
	}
	g.writeDeclared(&b)
	var comments []string
	switch {
	case g.canonical:
		g.findDelisting()
		if comments = g.findTags(); len(g.attributes) == 0 {
			b.WriteString("; The columns have the canonical names and need no mapping.\n")
		}
		g.writeAttributes(&b, "the other columns have the canonical names")
	case g.list:
		g.writeAttributes(&b, "the file has no figures, so it describes subjects")
	case !g.stacked:
		comments = g.writeColumns(&b)
		g.warnings = append(g.warnings, g.mixedWarnings()...)
	}
	g.writeIgnored(&b, m)
	for _, q := range roles.Keep(g.Questions, func(q roles.Question) bool { return q.Option == "" && g.reported != nil }) {
		comments = append(comments, q.Text)
	}
	for _, comment := range comments {
		b.WriteString("; " + oneLine(comment) + "\n")
	}
	m.Warnings = g.warnings
	m.Text = b.String()
	return m
}

// options returns the options of the user, and then those that were detected.
func (g *guess) options() (options []vendors.Option) {
	for _, word := range slices.Sorted(maps.Keys(g.Words)) {
		options = append(options, vendors.Option{Key: word, Value: cmp.Or(inMapping[g.Words[word]], g.Words[word])})
	}
	return append(options, g.lines...)
}

var lineBreaks = strings.NewReplacer("\n", `\n`, "\t", `\t`)

// oneLine returns a text that stays within one comment.
func oneLine(text string) string { return lineBreaks.Replace(termtext.Escape(text)) }

// commented returns a line of a mapping with a comment, which may be "".
func commented(text, comment string) string {
	if comment == "" {
		return text + "\n"
	}
	return fmt.Sprintf("%-31s ; %s\n", text, oneLine(comment))
}

// quoted returns a value in a form in which no part of it begins a comment or another line.
func quoted(value string) string {
	switch {
	case !strings.ContainsAny(value, "#;\n"), len(value) > 1 && value[0] == '`' && value[len(value)-1] == '`':
		return value
	case strings.Contains(value, "`"):
		return `"""` + value + `"""`
	}
	return "`" + value + "`"
}

// writeColumns writes what becomes of the columns that are left. It returns comments on those that
// stay unused.
func (g *guess) writeColumns(b *strings.Builder) (comments []string) {
	g.use("name", g.Named(colkind.Names("name"), colkind.Text))
	g.findDelisting()
	comments = g.findTags()
	g.writeAttributes(b, "")
	if year := g.Named(colkind.Names("year"), colkind.Year); year != nil && g.reported != nil {
		year.Used = true
		fmt.Fprintf(b, "\n[year]\ncolumn = %s\n", year.Name)
	}
	if len(g.series) > 0 {
		b.WriteString("\n[table]\n" + commented("series = "+g.series.String(), "the months that each report type spans"))
	}
	g.writeIndicators(b)
	return comments
}

// writeIgnored lists the unused columns. A canonical file uses all but dates, codes and row
// numbers.
func (g *guess) writeIgnored(b *strings.Builder, m *Mapping) {
	var ignored []string
	for _, c := range g.Columns {
		if c.Used || c.Header == "" && c.Kind == colkind.Empty {
			continue
		}
		isCode := c.Kind == colkind.Code && indicator(c.Name) != ""
		if g.canonical && c.Kind != colkind.Date && !isCode && (c.Kind != colkind.Label || !colkind.Pattern("index").MatchString(c.Header)) {
			continue
		}
		if c.IsDates() && !g.list {
			m.IgnoredDates = append(m.IgnoredDates, c.Name)
		}
		ignored = append(ignored, reference(c))
	}
	if len(ignored) > 0 {
		fmt.Fprintf(b, "\n[ignore]                        ; unused columns\ncolumns = %s\n", strings.Join(ignored, ", "))
	}
	if len(m.IgnoredDates) > 0 {
		fmt.Fprintf(b, "; These ignored columns have dates: %s\n", strings.Join(m.IgnoredDates, ", "))
	}
}

// reference returns how the value of a key names a column.
func reference(c *column) string {
	if strings.ContainsAny(c.Name, "#;`\"") {
		return fmt.Sprintf("column %d", c.Index+1)
	}
	return c.Name
}

// writeIndicators writes which columns are indicators.
func (g *guess) writeIndicators(b *strings.Builder) {
	if g.pivoted {
		if column := g.value("indicator"); column != "" && column != question && column[0] != '=' {
			b.WriteString("\n[indicators]                    ; name in the file = indicator; the last line is for all others\n* = *\n")
		}
		return
	}
	// An empty column may have numbers after the sample or in the next file.
	sparse := slices.DeleteFunc(g.Of(colkind.Empty), func(c *column) bool {
		return c.HasTextName() || c.Header == "" || strings.HasPrefix(c.Header, "Unnamed: ") || !c.Marked && !g.isPartial()
	})
	numbers := roles.Keep(slices.Concat(g.Of(colkind.Number), g.Of(colkind.Year), sparse), canBeIndicator)
	for _, c := range numbers {
		c.Used = true
	}
	const most = 300
	b.WriteString("\n[indicators]                    ; column = indicator\n")
	if len(numbers) > most {
		b.WriteString("* = *\n")
		return
	}
	for _, c := range numbers {
		comment := ""
		if c.Kind == colkind.Empty {
			comment = "no value in the first rows; move it to [ignore] if it has text"
		}
		b.WriteString(commented(key(c.Name)+" = "+g.indicatorOf(c), comment))
	}
	if g.Directory != nil && g.Directory.ColumnsVary {
		b.WriteString(commented("* = *", "the files differ: those above are optional, and further columns keep their names"))
	}
}

func canBeIndicator(c *column) bool { return indicator(c.Name) != "" && !c.IsDates() }

// indicatorOf returns the indicator of a column. A repeated name gets a suffix: close_2.
func (g *guess) indicatorOf(c *column) string {
	id := indicator(c.Name)
	for i, n := 0, 1; i < c.Index && indicator(c.Header) != ""; i++ {
		for taken := g.header[i] == c.Header; taken; taken = slices.Contains(g.header, id) {
			n++
			id = fmt.Sprintf("%s_%d", indicator(c.Header), n)
		}
	}
	return id
}

// key returns the name of a column as the key of a section.
func key(name string) string {
	if strings.ContainsAny(name, "=#;") {
		return `"` + name + `"`
	}
	return name
}

// indicator returns the id of an indicator after the name of its column; "" = it cannot be one.
func indicator(name string) string {
	id := strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if strings.ContainsRune(",=#;\"`*", r) {
			return ' '
		}
		return r
	}, name)), " ")
	if protocol.CheckIndicator(id) != nil {
		return ""
	}
	return id
}
