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

// Only reports whether a name is one of the words, apart from some fillers.
func (w WordSet) Only(name string, fillers WordSet) bool {
	rest := slices.DeleteFunc(Split(name), fillers.Has)
	return len(rest) == 1 && w.Has(rest[0])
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

// Has reports whether a column has one of the names.
func (r Role) Has(column string) bool { return slices.Contains(r, Plain(column)) }

// Best returns the column with the most telling name of a role, or nil. A name may repeat the noun
// of its table, as sector_name does.
func Best[C any](role Role, noun string, columns []*C, nameOf func(*C) string) (found *C) {
	least, own := len(role), WordSet(Split(noun))
	for _, c := range columns {
		rank := slices.Index(role, Plain(nameOf(c)))
		if rank < 0 && noun != "" {
			rank = slices.Index(role, strings.Join(slices.DeleteFunc(Split(nameOf(c)), own.Has), ""))
		}
		if rank >= 0 && rank < least {
			found, least = c, rank
		}
	}
	return found
}

// isDateName reports whether the name of a column suggests dates.
func isDateName(name string) bool {
	return Pattern("date").MatchString(name) && !Pattern("to-date").MatchString(name) || Names("declare-date").Has(name) ||
		Names("date").Has(name) && !Names("vague-date").Has(name)
}

// IsAlias reports whether the name of a column suggests other names of a subject, by which a search
// should find it: an ISIN or a similar code, a former name or ticker, or a name in another
// language.
func IsAlias(name string) bool {
	plain := Plain(name)
	return Pattern("alias-code").MatchString(plain) || Pattern("alias-name").MatchString(plain) || Pattern("language-name").MatchString(plain)
}
