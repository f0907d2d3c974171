package detect

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// kind is what the fields of a column are.
type kind uint8

const (
	kindEmpty kind = iota
	kindNumber
	kindDate
	kindYear // numbers that may be years
	kindText
	kindCode  // digits that identify something
	kindLabel // digits that number or classify rows
)

// column is a column of a sample.
type column struct {
	name    string // as a mapping calls it
	header  string // as the file calls it
	index   int
	all     []string // every field that has a value, as text
	kind    kind
	texts   []string // of fields that have a value and are not exact
	exact   int      // number of the others
	layouts []string // of dates that have no form of their own; with several of them it is a question
	percent bool
	local   bool           // dates have a time of day but no zone
	words   map[string]int // texts in a column of numbers
	marked  bool           // a field says that its value is missing
	used    bool
}

func isMissing(text string) bool {
	var n cells.Numbers
	return text == "" || n.IsMissing(text)
}

// readColumns finds out what each column has, and which rows are no reports.
func (g *guess) readColumns() {
	seen := map[string]bool{}
	for i, name := range g.header {
		if name == "" || seen[name] || termtext.Escape(name) != name { // a printed mapping cannot contain such a name
			name = fmt.Sprintf("column %d", i+1)
		}
		seen[name] = true
		g.columns = append(g.columns, column{name: name, header: g.header[i], index: i, words: map[string]int{}})
	}
	notes, commas := false, false
	for _, r := range g.rows {
		if g.CSV && len(r.Fields) > len(g.header) {
			commas = commas || filled(r.Fields[len(g.header):]) == 0
		}
		if len(r.Fields) < len(g.header) && g.CSV || filled(r.Fields) == 1 && len(g.header) > 2 {
			notes = true
			continue
		}
		for i := range g.columns {
			c := &g.columns[i]
			if i >= len(r.Fields) || isMissing(r.Fields[i]) {
				c.marked = c.marked || i < len(r.Fields) && r.Fields[i] != ""
				continue
			}
			c.all = append(c.all, r.Fields[i])
			if t := cells.TypeAt(r.Types, i); t != cells.Text && t != cells.Error {
				c.exact++
				c.kind = exactKind(c.kind, t)
				continue
			}
			c.texts = append(c.texts, r.Fields[i])
		}
	}
	for what, found := range map[string]bool{"notes": notes, "commas": commas} {
		if found {
			g.skip = append(g.skip, what)
		}
	}
	slices.Sort(g.skip)
	for i := range g.columns {
		g.columns[i].classify()
	}
}

// exactKind returns the kind of a column with one more number or time of the file's own type.
func exactKind(so kind, t cells.Type) kind {
	if !t.IsTime() {
		return max(so, kindNumber)
	}
	return kindDate
}

// classify finds out what the texts of a column are.
func (c *column) classify() {
	if len(c.all) == 0 || c.classifyNumbers() || len(c.texts) == 0 || c.dates() {
		return
	}
	others, marks := 0, 0
	for _, text := range c.texts {
		if !looksNumeric(text) {
			c.words[text]++
			if isMarker(text) {
				marks++
			} else {
				others++
			}
		}
		c.percent = c.percent || strings.ContainsAny(text, "%％")
	}
	const rare = 10 // of so many fields in a column of numbers one may be a word
	switch {
	case others*rare <= len(c.texts)+c.exact-marks && (marks < len(c.all) || !c.hasTextName()):
		c.kind = kindNumber
	default:
		c.kind = kindText
	}
}

// looksNumeric reports whether a text is a number in one of the manners.
func looksNumeric(text string) bool {
	return slices.ContainsFunc(cells.Manners(), func(m cells.Manner) bool {
		m.Numbers.Percent = cells.PercentNumber
		_, err := m.Numbers.Parse(text)
		return err == nil || errors.Is(err, cells.ErrTwoNumbers)
	})
}

// dates reports whether the texts of a column are dates.
func (c *column) dates() bool {
	zoned := cells.Layout{Clock: cells.Clock{Zone: time.UTC}}
	switch {
	case cells.ReadsAll("", c.texts):
	case every(c.texts, func(text string) bool { _, err := zoned.Parse(text); return err == nil }):
		c.local = true
	default:
		if c.layouts = cells.DateLayouts(c.texts); c.layouts == nil {
			return false
		}
	}
	c.kind = kindDate
	return true
}

// isDay reports whether digits are a day: 20231231.
func isDay(text string) bool {
	_, err := times.Date(text)
	return len(text) == len("20231231") && err == nil
}

// isYear reports whether digits are a year of this time.
func isYear(text string) bool {
	year, err := strconv.Atoi(text)
	return err == nil && len(text) == 4 && year >= 1900 && year <= 2100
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
	manners := cells.Manners()
	fits := make([]bool, len(manners))
	differ := ""
	read := func(i int, text string) (float64, bool) { return readNumber(manners[i].Numbers, text) }
	var texts []string
	percent := ""
	for i := range g.columns {
		c := &g.columns[i]
		if c.kind != kindNumber {
			continue
		}
		for _, text := range c.texts {
			if c.words[text] == 0 {
				texts = append(texts, text)
			}
			if strings.ContainsAny(text, "%％") {
				percent = text
			}
		}
	}
	for i := range manners {
		fits[i] = !slices.ContainsFunc(texts, func(text string) bool { _, ok := read(i, text); return !ok })
	}
	first := slices.Index(fits, true)
	for i := first + 1; first >= 0 && i < len(manners) && differ == ""; i++ {
		for _, text := range texts {
			a, _ := read(first, text)
			if b, ok := read(i, text); fits[i] && ok && a != b && !math.IsNaN(a) && !math.IsNaN(b) {
				differ = fmt.Sprintf("%s is %v with %s, and %v with %s", text, a, manners[first].Options, b, manners[i].Options)
				break
			}
		}
	}
	switch {
	case differ != "" && g.Words["decimal"] == "" && g.Words["thousands"] == "":
		g.say("decimal", question, differ)
	case first < 0:
		g.say("decimal", question, "the numbers are written in several ways")
	case first > 0:
		n := manners[first].Numbers
		if n.Decimal == ',' {
			g.say("decimal", ",", "")
		}
		if n.Thousands != 0 {
			g.say("thousands", map[byte]string{' ': "space", '\'': "apostrophe"}[n.Thousands]+strings.Trim(string(n.Thousands), " '"), "")
		}
	}
	if percent != "" {
		g.say("percent", question, fmt.Sprintf("fraction divides %s by 100, number keeps it unchanged", percent))
	}
	g.missing()
}

// missing names words that stand in columns of numbers, and numbers that may mean no value.
func (g *guess) missing() {
	var words []string
	for i := range g.columns {
		if c := &g.columns[i]; c.kind == kindNumber {
			for word := range c.words {
				if !slices.Contains(words, word) && !strings.Contains(word, ",") {
					words = append(words, word)
				}
			}
		}
	}
	slices.Sort(words)
	if len(words) > 0 {
		list := strings.Join(words, ",")
		if strings.ContainsAny(list, "#;") { // either would begin a comment
			list = "`" + list + "`"
		}
		g.say("missing", list, "these appear among numbers")
		return
	}
	for i := range g.columns {
		if sentinel := g.columns[i].sentinel(); sentinel != "" {
			g.say("missing", question, fmt.Sprintf("column %s has %s, far from its other numbers: if it means no value, write it here; "+
				"otherwise delete this line",
				g.columns[i].name, sentinel))
			return
		}
	}
}

// sentinels are numbers that often mean no value.
var sentinels = []string{"-200", "-999", "-9999", "-99999", "9999", "99999", "999999"}

// sentinel returns the one that a column of numbers has, if all others are less than half as far
// from 0; "" = it has none.
func (c *column) sentinel() string {
	for _, sentinel := range sentinels {
		if c.kind != kindNumber || !slices.Contains(c.texts, sentinel) {
			continue
		}
		limit, err := strconv.ParseFloat(sentinel, 64)
		alone := err == nil
		for _, text := range c.texts {
			v, err := strconv.ParseFloat(strings.ReplaceAll(text, ",", "."), 64)
			alone = alone && (err != nil || v == limit || math.Abs(v)*2 < math.Abs(limit))
		}
		if alone {
			return sentinel
		}
	}
	return ""
}
