package colkind

import (
	"regexp"
	"slices"
	"strings"
)

var (
	wordStart = regexp.MustCompile(`(\p{Ll}|\pN)(\p{Lu})|(\p{Lu})(\p{Lu}\p{Ll})`)
	notInWord = regexp.MustCompile(`[^\pL\pN]+`)
)

// Split returns the words of a name in snake_case or CamelCase, in lower case.
func Split(name string) []string {
	return strings.Fields(strings.ToLower(notInWord.ReplaceAllString(wordStart.ReplaceAllString(name, "$1$3 $2$4"), " ")))
}

// Fold returns a name without letter case and word breaks.
func Fold(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

// Singular returns the singular of an English noun in lower case.
func Singular(word string) string {
	for _, ending := range [][2]string{{"ies", "y"}, {"indices", "index"}, {"xes", "x"}, {"sses", "ss"}, {"ss", "ss"}, {"us", "us"}, {"s", ""}} {
		if start, found := strings.CutSuffix(word, ending[0]); found {
			return start + ending[1]
		}
	}
	return word
}

// Stem returns what a column refers to: sector for SectorID.
func Stem(name string) string {
	all := Split(name)
	if len(all) > 1 && (Words("id").Ends(name) || Words("code").Ends(name)) {
		all = all[:len(all)-1]
	}
	return strings.Join(all, "_")
}

// WordSet is a set of singular words.
type WordSet []string

// Has reports whether the set has a word or its singular.
func (w WordSet) Has(word string) bool {
	return slices.Contains(w, word) || slices.Contains(w, Singular(word))
}

// In reports whether a name has one of the words.
func (w WordSet) In(name string) bool { return slices.ContainsFunc(Split(name), w.Has) }

// Ends reports whether a name ends with one of the words.
func (w WordSet) Ends(name string) bool {
	all := Split(name)
	return len(all) > 0 && w.Has(all[len(all)-1])
}

// Plain returns a name in small letters, without spaces and signs.
func Plain(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(" _-./()#", r) {
			return -1
		}
		return r
	}, strings.ToLower(name))
}

// Role is the usual names of the columns with one use, as Plain writes them, most telling first.
type Role []string

// Rank returns the position of a column's name in the role, or -1.
func (r Role) Rank(column string) int { return slices.Index(r, Plain(column)) }

// Has reports whether a column has one of the names.
func (r Role) Has(column string) bool { return r.Rank(column) >= 0 }

// Best returns the column with the most telling name; "" = none has the role.
func (r Role) Best(columns []string) (best string) {
	for _, name := range columns {
		if rank := r.Rank(name); rank >= 0 && (best == "" || rank < r.Rank(best)) {
			best = name
		}
	}
	return best
}

// isDateName reports whether the name of a column suggests dates.
func isDateName(name string) bool {
	return Pattern("date").MatchString(name) && !Pattern("to-date").MatchString(name) || Names("declare-date").Has(name) ||
		Names("date").Has(name) && !Names("vague-date").Has(name)
}
