package detect

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
)

// column is a column of a sample. Its Name is the one that a mapping uses.
type column = roles.Column

// readColumns finds out what each column has, and which rows are no reports.
func (g *guess) readColumns() {
	seen := map[string]bool{}
	for i, name := range g.header {
		if name == "" || seen[name] || oneLine(name) != name { // a printed mapping cannot contain such a name
			name = fmt.Sprintf("column %d", i+1)
		}
		seen[name] = true
		g.Columns = append(g.Columns, &column{Column: colkind.Column{Header: g.header[i]}, Name: name, Index: i})
	}
	for _, r := range g.rows {
		if g.CSV && len(r.Fields) > len(g.header) && len(filled(r.Fields[len(g.header):])) == 0 {
			g.skip = append(g.skip, "commas")
		}
		texts := filled(r.Fields)
		if len(r.Fields) < len(g.header) && g.CSV || len(texts) == 1 && (len(g.header) > 2 || dataset.HasNoteLabel(texts[0])) {
			g.skip = append(g.skip, "notes")
			continue
		}
		for i, c := range g.Columns {
			c.Add(r.field(i), cells.TypeAt(r.Types, i))
		}
	}
	g.skip = slices.Compact(slices.Sorted(slices.Values(g.skip)))
	for _, c := range g.Columns {
		c.Classify()
		findDates(c)
	}
	g.keepMarkedNumbers()
	g.ignoreTableBeside()
}

// readNumber reads a text by the separators of n. NaN is no evidence for any separator: the value
// is missing, or has an ambiguous scale, which the import reports.
func readNumber(n cells.Numbers, text string) (float64, bool) {
	n.Percent, n.Suffix = cells.PercentNumber, cells.SuffixFlags
	v, err := n.Parse(text)
	if errors.Is(err, cells.ErrTwoNumbers) {
		return math.NaN(), true
	}
	return v, err == nil
}

// numbers finds out how the numbers of the file are written.
func (g *guess) numbers() {
	var texts, words []string
	percent := ""
	for _, c := range roles.Keep(g.Columns, func(c *column) bool { return c.Kind == colkind.Number }) {
		for _, text := range c.Texts {
			if c.Words[text] == 0 {
				texts = append(texts, text)
			} else if mayMeanMissing(text) {
				words = append(words, text)
			}
			if strings.ContainsAny(text, "%％") {
				percent = text
			}
		}
	}
	manners := roles.Keep(cells.Manners(), func(m cells.Manner) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { _, ok := readNumber(m.Numbers, text); return !ok })
	})
	switch differ := firstDifference(manners, texts); {
	case differ != "" && g.Words["decimal"] == "" && g.Words["thousands"] == "":
		g.say("decimal", question, differ)
	case len(manners) == 0:
		g.say("decimal", question, "the numbers are written in several ways")
	default:
		n := manners[0].Numbers
		if n.Decimal == ',' {
			g.say("decimal", ",", "")
		}
		g.say("thousands", map[byte]string{' ': "space", '\'': "apostrophe", ',': ",", '.': "."}[n.Thousands], "")
	}
	if percent != "" {
		g.say("percent", question, fmt.Sprintf("fraction divides %s by 100, number keeps it unchanged", percent))
	}
	g.say("missing", quoted(strings.Join(slices.Compact(slices.Sorted(slices.Values(words))), ",")), "these appear among numbers")
	for _, c := range g.Columns {
		if sentinel := sentinel(c); sentinel != "" {
			g.say("missing", question, fmt.Sprintf("column %s has %s, far from its other numbers: if it means no value, write it here; "+
				"otherwise delete this line", c.Name, sentinel))
		}
	}
}

// mayMeanMissing reports whether a text among numbers can be proposed as a missing value. A text
// that begins like a number, such as a code or a date, has information, and a sentence is a note.
func mayMeanMissing(text string) bool {
	const mostWords = 3
	return !strings.Contains(text, ",") && (text[0] < '0' || text[0] > '9') && len(strings.Fields(text)) <= mostWords
}

// firstDifference describes a text that the first manner reads unlike another, or returns "".
func firstDifference(manners []cells.Manner, texts []string) string {
	for i := 1; i < len(manners); i++ {
		for _, text := range texts {
			a, _ := readNumber(manners[0].Numbers, text)
			b, _ := readNumber(manners[i].Numbers, text)
			if a != b && !math.IsNaN(a) && !math.IsNaN(b) {
				return fmt.Sprintf("%s is %v with %s, and %v with %s", text, a, manners[0].Options, b, manners[i].Options)
			}
		}
	}
	return ""
}

// sentinels are numbers that often mean no value.
var sentinels = []string{"-200", "-999", "-9999", "-99999", "9999", "99999", "999999"}

// sentinel returns the one that a column of numbers has, if all others are less than half as far
// from 0; "" = it has none.
func sentinel(c *column) string {
	for _, sentinel := range sentinels {
		if c.Kind != colkind.Number || !slices.Contains(c.Texts, sentinel) {
			continue
		}
		limit, err := strconv.ParseFloat(sentinel, 64)
		alone := err == nil
		for _, text := range c.Texts {
			v, err := strconv.ParseFloat(strings.ReplaceAll(text, ",", "."), 64)
			alone = alone && (err != nil || v == limit || math.Abs(v)*2 < math.Abs(limit))
		}
		if alone {
			return sentinel
		}
	}
	return ""
}
