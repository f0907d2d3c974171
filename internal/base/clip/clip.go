// Package clip shortens messages that repeat oversized input, such as a name of a megabyte. Errors
// and log lines pass through it, so the code that words a message need not know what a client sent.
package clip

import (
	"strings"
	"unicode/utf8"
)

// The sizes are in bytes.
const (
	// A word is a run without a space. No valid name is as long as maxWord, even if it is escaped.
	maxWord = 1024
	// The end of a long word stays, because it has the closing quote and the punctuation.
	wordStart, wordEnd = 80, 4
	// Of a text beyond maxText, the start stays for the cause, and the end for the remedy.
	maxText            = 4096
	textStart, textEnd = 400, 400
)

// Message returns a text of at most 4 KiB without oversized words. An ellipsis marks each omission.
// Other texts are returned as they are.
func Message(text string) string {
	if len(text) <= maxWord {
		return text
	}
	var short strings.Builder
	for word := range strings.SplitAfterSeq(text, " ") {
		if len(word) > maxWord {
			word = withoutMiddle(word, wordStart, wordEnd)
		}
		short.WriteString(word)
	}
	if short.Len() > maxText {
		return withoutMiddle(short.String(), textStart, textEnd)
	}
	return short.String()
}

// withoutMiddle keeps so many bytes at each end of a text, and fewer if that would split a
// character.
func withoutMiddle(text string, start, end int) string {
	from, to := start, len(text)-end
	for from > 0 && from > start-utf8.UTFMax && !utf8.RuneStart(text[from]) {
		from--
	}
	for to < len(text) && !utf8.RuneStart(text[to]) {
		to++
	}
	return text[:from] + "…" + text[to:]
}
