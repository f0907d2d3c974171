// Package shellword quotes users' text in the commands that messages suggest.
package shellword

import (
	"regexp"
	"slices"
	"strings"
)

// plain matches ordinary names, paths and addresses, which mean nothing special to a shell. Only
// zsh expands an equals sign, and only at the start of a word.
var plain = regexp.MustCompile(`^[\pL\pN_.,:/+@-][\pL\pN_.,:/+@=-]*$`)

// Quote returns text as one argument of a POSIX shell.
func Quote(text string) string {
	if plain.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Join returns the texts as arguments of a POSIX shell, separated by spaces.
func Join(texts ...string) string {
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = Quote(text)
	}
	return strings.Join(words, " ")
}

// Operands is Join for the arguments that end a command. If one begins with a dash, it puts --
// before them, so that the program does not take it for a flag.
func Operands(texts ...string) string {
	if slices.ContainsFunc(texts, func(text string) bool { return strings.HasPrefix(text, "-") }) {
		return "-- " + Join(texts...)
	}
	return Join(texts...)
}
