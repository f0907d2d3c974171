// Package search matches typed text against the keys and names of subjects, and ranks the matches
// (docs/internals/spec/semantics.md, rule 36).
//
// There is no inverted index. A subject's Entry has its folded text and a 64-bit set of its
// characters, which excludes most subjects with one test; the others are compared directly.
package search

import (
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Entry is a subject in the form in which it is matched. The zero value matches nothing.
type Entry struct {
	chars    charSet
	key      string
	code     string // the key after its market
	name     string
	initials []initial
	aliases  []alias
}

// alias is another name of a subject, as an entry that has only a key or only a name.
type alias struct {
	Entry
	isKey bool
}

// EntryOf returns the entry of a subject with its aliases.
func EntryOf(s *protocol.Subject) Entry {
	e := NewEntry(s.Key, s.Name)
	for _, tag := range s.Tags {
		var a alias
		switch {
		case tag.Kind == tagkind.FormerKey:
			a = alias{Entry: keyEntry(tagkind.KeyOfText(tag.Text)), isKey: true}
		case tagkind.IsAlias(tag.Kind):
			a.name = fold(tag.Text)
			a.initials = initialsOf(a.name)
		default:
			continue
		}
		a.noteChars()
		e.aliases, e.chars = append(e.aliases, a), e.chars|a.chars
	}
	return e
}

func keyEntry(key string) Entry {
	e := Entry{key: fold(key)}
	if e.code = e.key; strings.Contains(key, ":") {
		e.code = fold(key[strings.IndexByte(key, ':')+1:])
	}
	return e
}

// NewEntry returns the entry of a subject without aliases.
func NewEntry(key, name string) Entry {
	e := keyEntry(key)
	if name == key { // it has no name, and its market must not count as one
		e.initials = initialsOf(e.code)
	} else {
		e.name = fold(name)
		e.initials = initialsOf(e.name)
	}
	e.noteChars()
	return e
}

func (e *Entry) noteChars() {
	e.chars = charsOf(e.key) | charsOf(e.name)
	for _, in := range e.initials {
		e.chars |= charSet(in.letters)
	}
}

// Query is typed text in the form in which it is matched.
type Query struct {
	chars     charSet
	phrase    string   // folded
	joined    string   // the phrase without spaces
	terms     []string // its words, if it has several
	qualified bool     // it names a market, so it is compared with keys instead of codes
}

// NewQuery returns the query of a text. One without letters and digits matches nothing.
func NewQuery(text string) *Query {
	q := &Query{phrase: fold(text), qualified: strings.ContainsAny(text, ":：")}
	q.chars, q.joined = charsOf(q.phrase), strings.ReplaceAll(q.phrase, " ", "")
	for field := range strings.FieldsSeq(text) {
		q.terms = append(q.terms, strings.Fields(fold(field))...)
	}
	if len(q.terms) < 2 {
		q.terms = nil
	}
	return q
}

// rank is the quality of a match; lower is better.
type rank uint8

const (
	exactCode rank = iota
	exactName
	exactAlias // a former key, or all of another name
	firstWords // the code or the name begins with these whole words, or these are all its initials
	codePrefix
	namePrefix // also of the initials
	laterWords
	laterPrefix
	allTerms // each word of the query begins a word, in any order
	substring
	rareReading
	noMatch
)

// Score orders matches; lower is better. It has the rank, and then the length of the matched text.
type Score uint32

func scoreOf(r rank, length int) Score { return Score(r)<<24 | Score(length) }

// Match reports whether the query matches a subject, and how well.
func (q *Query) Match(e *Entry) (Score, bool) {
	if q.chars&^e.chars != 0 || q.joined == "" {
		return 0, false
	}
	code := q.codeOf(e)
	ofCode, ofName := q.matchCode(code), q.matchName(e)
	best := scoreOf(ofName, len(e.name))
	if ofCode < ofName {
		best = scoreOf(ofCode, len(code))
	}
	for i := range e.aliases {
		best = min(best, q.matchAlias(&e.aliases[i]))
	}
	return best, best < scoreOf(noMatch, 0)
}

// codeOf returns the part of a key with which the query is compared.
func (q *Query) codeOf(e *Entry) string {
	if q.qualified {
		return e.key
	}
	return e.code
}

// matchAlias scores another name of a subject. A former key matches only as a whole. A text that
// begins in ASCII does not match in the middle of a word, since most short texts occur in some
// ISIN.
func (q *Query) matchAlias(a *alias) Score {
	if q.chars&^a.chars != 0 {
		return scoreOf(noMatch, 0)
	}
	if a.isKey {
		if code := q.codeOf(&a.Entry); q.matchCode(code) == exactCode {
			return scoreOf(exactAlias, len(code))
		}
		return scoreOf(noMatch, 0)
	}
	r := max(q.matchName(&a.Entry), exactAlias)
	if first, _ := utf8.DecodeRuneInString(q.phrase); r == substring && first < utf8.RuneSelf {
		r = noMatch
	}
	return scoreOf(r, len(a.name))
}

func (q *Query) matchCode(code string) rank {
	switch end := prefixEnd(code, q.joined); {
	case end == len(code):
		return exactCode
	case end > 0 && code[end] == ' ':
		return firstWords
	case end > 0:
		return codePrefix
	case strings.Contains(code, q.phrase):
		return substring
	}
	return noMatch
}

func (q *Query) matchName(e *Entry) rank {
	best := matchWords(e.name, q.joined)
	switch {
	case best != noMatch:
	case q.terms != nil && q.hasTerms(e):
		best = allTerms
	case strings.Contains(e.name, q.phrase):
		best = substring
	}
	return min(best, matchInitials(e.initials, q.joined))
}

// hasTerms reports whether each term begins a word. Chinese has no word boundaries, so there a term
// may be anywhere.
func (q *Query) hasTerms(e *Entry) bool {
	for _, term := range q.terms {
		first, _ := utf8.DecodeRuneInString(term)
		if matchWords(e.name, term) == noMatch && matchWords(e.key, term) == noMatch && (!isHan(first) || !strings.Contains(e.name, term)) {
			return false
		}
	}
	return true
}

// matchWords returns the best rank of joined at the start of a word of name.
func matchWords(name, joined string) rank {
	best := noMatch
	for start := 0; start < len(name); start++ {
		if name[start] != joined[0] || start > 0 && name[start-1] != ' ' {
			continue
		}
		rest := name[start:]
		end := prefixEnd(rest, joined)
		if end < 0 {
			continue
		}
		switch whole := end == len(rest) || rest[end] == ' '; {
		case end == len(name):
			return exactName
		case start == 0 && whole:
			return firstWords
		case start == 0:
			return namePrefix
		case whole:
			return laterWords
		}
		best = laterPrefix
	}
	return best
}

// prefixEnd returns where joined ends in text, if text begins with it but for spaces, and else -1.
func prefixEnd(text, joined string) int {
	end := 0
	for i := range len(joined) {
		if end < len(text) && text[end] == ' ' {
			end++
		}
		if end == len(text) || text[end] != joined[i] {
			return -1
		}
		end++
	}
	return end
}
