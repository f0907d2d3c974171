package library

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// column is an indicator that may serve a role.
type column struct {
	table     *protocol.Table
	indicator *protocol.Indicator
	name      columnName // by which it was found
	rank      int        // of that name among the names of the role
	reworded  bool       // It has only the words of that name.
	others    []string   // columns that could serve too
}

// String returns the column as the flag -role takes it.
func (c *column) String() string { return c.table.Name + "." + c.indicator.ID }

// in returns the column as an expression of a table names it.
func (c *column) in(home *protocol.Table) string { return reference(home, c.table, c.indicator.ID) }

// atAnyAge is like in, but also reads an overdue report. It serves to find out which data exists.
func (c *column) atAnyAge(home *protocol.Table) string {
	if home == c.table {
		return c.in(home)
	}
	return c.in(home) + " within 100y"
}

// adjustedByNode reports whether expressions read the column adjusted for splits.
func (c *column) adjustedByNode() bool {
	return c.table.Splits != "" && (c.indicator.PerShare || c.indicator.Shares)
}

// addTotals puts the total of each name of the short form before that name, if the role has totals.
func (r *role) addTotals() {
	if !r.Totals {
		return
	}
	var names []columnName
	for _, name := range r.Names {
		if name.short {
			total := "total_" + name.Name
			names = append(names, columnName{Name: total, words: sortedWords(total, nil), total: true})
		}
		names = append(names, name)
	}
	r.Names = names
}

// matches returns the indicators of a table that have a name of the role, the preferred one first.
func (r *role) matches(t *protocol.Table) (found []*column) {
	byName, byWords := map[string][]*protocol.Indicator{}, map[string][]*protocol.Indicator{}
	for in := range destination.Indicators(t) {
		byName[fold(in.ID)] = append(byName[fold(in.ID)], in)
		if words := sortedWords(in.ID, load().abbreviations); words != "" {
			byWords[words] = append(byWords[words], in)
		}
	}
	add := func(indicators []*protocol.Indicator, rank int, reworded bool) {
		for _, in := range indicators {
			if !slices.ContainsFunc(found, func(c *column) bool { return c.indicator == in }) {
				found = append(found, &column{table: t, indicator: in, name: r.Names[rank], rank: rank, reworded: reworded})
			}
		}
	}
	for rank, name := range r.Names {
		called := func(id string) []*protocol.Indicator {
			return slices.DeleteFunc(slices.Clone(byName[fold(id)]), func(in *protocol.Indicator) bool { return name.Exact && !strings.EqualFold(in.ID, id) })
		}
		if slices.ContainsFunc(name.Beside, func(other string) bool { return len(called(other)) == 0 }) {
			continue
		}
		if name.Tables != nil && !slices.ContainsFunc(name.Tables, func(part string) bool { return strings.Contains(fold(t.Name), part) }) {
			continue
		}
		add(called(name.Name), rank, false)
		if name.total { // A total wins over its line item in any spelling.
			add(byWords[name.words], rank, false)
		}
	}
	for rank, name := range r.Names {
		add(byWords[name.words], rank, true)
	}
	return found
}

// word matches one word of a name in snake case, in camel case or with spaces.
var word = regexp.MustCompile(`\p{Lu}+[\p{Ll}\pN]*|[\p{Ll}\p{Lo}\pN]+`)

// sortedWords returns the words of a name in alphabetical order, with abbreviations written out. It
// returns "" for a single word, which says too little: rev may be a revision.
func sortedWords(name string, abbreviations map[string]string) string {
	parts := word.FindAllString(name, -1)
	if len(parts) < 2 {
		return ""
	}
	var words []string
	for _, part := range parts {
		part = strings.ToLower(part)
		words = append(words, strings.Fields(cmp.Or(abbreviations[part], part))...)
	}
	slices.Sort(words)
	return strings.Join(words, " ")
}

// cadence returns the cadence that the table of the role's column must have.
func (r *role) cadence() protocol.Cadence {
	if r.In == inReports {
		return protocol.CadenceQuarter
	}
	return protocol.CadenceDay
}

// rolesIn counts the roles of a place for which a table has a column.
func rolesIn(t *protocol.Table, p place) (n int) {
	for _, r := range load().roles {
		if r.In == p && len(r.matches(t)) > 0 {
			n++
		}
	}
	return n
}

// fold returns a name without case, spaces and punctuation.
func fold(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

// reference returns how an expression of the table home names an indicator or a formula of a table.
func reference(home, table *protocol.Table, name string) string {
	if table == home {
		return quoteName(name)
	}
	return quoteName(table.Name) + "." + quoteName(name)
}

func isWord(name string) bool {
	for i, r := range name {
		if r != '_' && !unicode.IsLetter(r) && (i == 0 || r < '0' || r > '9') {
			return false
		}
	}
	return name != ""
}

func quoteName(name string) string {
	_, attributes, _ := expr.Words()
	if isWord(name) && !lex.IsReserved(strings.ToLower(name)) && !slices.Contains(attributes, name) {
		return name
	}
	return "`" + strings.ReplaceAll(name, "`", "``") + "`"
}

func quoteText(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }
