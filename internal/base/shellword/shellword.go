// Package shellword quotes users' text in the commands that messages suggest.
package shellword

import (
	"regexp"
	"strings"
)

var plain = regexp.MustCompile(`^[\w.-]+$`)

// Quote returns text as one argument of a POSIX shell.
func Quote(text string) string {
	if plain.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
