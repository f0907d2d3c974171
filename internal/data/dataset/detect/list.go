package detect

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A list of companies has one row for each, and no figures. Its mapping sets attributes.

var (
	listNameNames = slices.Concat(nameNames, []string{"codename", "securityname", "security", "stockname", "shortname", "title", "公司名称", "证券名称"})
	listingNames  = []string{"listingdate", "listdate", "ipodate", "上市日期"}

	// className matches the plain names of columns that classify companies.
	className = regexp.MustCompile(`industry|sector|exchange|country|region|currency|^(market|area|board)$|行业|板块|地区|交易所`)
	// listNumberName matches the plain names of the numbers that a list may have.
	listNumberName = regexp.MustCompile(`^cik|^status$|founded|lotsize$|^ipoyear$|^endoffinancialyear`)
)

// maxTagRunes tells a class from free text.
const maxTagRunes = 80

// isList reports whether the file is a list of companies.
func (g *guess) isList() bool {
	if g.Words["date"]+g.Words["declare-date"]+g.Words["indicator"]+g.Words["value"]+g.Words["columns"] != "" {
		return false
	}
	identifies, describes := false, false
	for i := range g.columns {
		c, name := &g.columns[i], plain(g.columns[i].name)
		isKey := c.name == g.Words["subject"] || slices.Contains(subjectNames, name)
		if !c.used && !isKey && c.kind == kindNumber && !listNumberName.MatchString(name) {
			return false
		}
		identifies = identifies || c.kind != kindDate && 2*distinct(c.all) > len(g.rows)
		describes = describes || c.kind == kindText && (slices.Contains(listNameNames, name) || className.MatchString(name))
	}
	return identifies && describes && g.named(valueNames, kindEmpty) == nil
}

// findAttributes returns the lines of the section [attributes] of a list.
func (g *guess) findAttributes() (lines []line) {
	use := func(attribute string, c *column) {
		if c != nil && !slices.ContainsFunc(lines, func(l line) bool { return l.word == attribute }) {
			c.used, lines = true, append(lines, line{word: attribute, value: c.reference()})
		}
	}
	use("name", g.named(listNameNames, kindText))
	g.subject(false)
	for _, name := range []string{"status", "category", "topics"} {
		use(name, g.named([]string{name}, kindText))
	}
	if c := g.named(listingNames, kindDate); c != nil && c.layouts == nil && !c.local {
		use("listing_date", c)
	}
	for _, c := range g.of(kindText) {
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
	short := every(c.all, func(text string) bool {
		return utf8.RuneCountInString(text) <= maxTagRunes && protocol.CheckText(text) == nil
	})
	repeats := 2*distinct(c.all) <= len(c.all) && !textName.MatchString(plain(c.name))
	return short && !c.isDates() && (className.MatchString(plain(c.name)) || repeats)
}

func (g *guess) writeAttributes(b *strings.Builder) {
	b.WriteString("\n[attributes]                    ; the file has no figures, so it describes subjects\n")
	for _, l := range g.attributes {
		fmt.Fprintf(b, "%s = %s\n", l.word, l.value)
	}
}
