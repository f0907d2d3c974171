package httpcompat

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
)

// Headers of answers (docs/internals/spec/semantics.md, rule 10).
var (
	headerIgnored    = []byte("Kamaitachi-Ignored")
	headerDidYouMean = []byte("Kamaitachi-Did-You-Mean")
)

// hasIgnored reports whether the body has unknown fields.
func hasIgnored(d *decode.Decoder) bool {
	ignored, _ := d.Ignored()
	return len(ignored) > 0
}

// ignoredNames are fields and query parameters that have no effect.
type ignoredNames struct {
	names       []string
	suggestions []string // for each name, the most similar known name, or ""
}

// with returns the names followed by more names.
func (i ignoredNames) with(names, suggestions []string) ignoredNames {
	if len(i.names) == 0 {
		return ignoredNames{names, suggestions}
	}
	return ignoredNames{slices.Concat(i.names, names), slices.Concat(i.suggestions, suggestions)}
}

// writeIgnored sets a header with the ignored names, and another one with suggestions as FIELD=NAME
// (docs/internals/spec/semantics.md, rule 10).
func (rw *responseWriter) writeIgnored(all ignoredNames) {
	ignored, suggestions := all.names, all.suggestions
	if len(ignored) == 0 {
		return
	}
	var text, meant []byte
	for i, field := range ignored {
		if slices.Contains(ignored[:i], field) {
			continue
		}
		if len(text) > 0 {
			text = append(text, ", "...)
		}
		text = appendHeaderName(text, field)
		if near := suggestions[i]; near != "" {
			if len(meant) > 0 {
				meant = append(meant, ", "...)
			}
			meant = append(append(appendHeaderName(meant, field), '='), near...)
		}
	}
	rw.header().SetCanonical(headerIgnored, text)
	if len(meant) > 0 {
		rw.header().SetCanonical(headerDidYouMean, meant)
	}
}

// maxHeaderName is the maximum length of the name of a field in a header, in bytes.
const maxHeaderName = 64

// appendHeaderName appends a name for a list in a header, in quotes with escapes if it needs them.
func appendHeaderName(dst []byte, name string) []byte {
	name = name[:min(len(name), maxHeaderName)]
	odd := func(c rune) bool { return c <= ' ' || c > '~' || c == ',' || c == '"' }
	if name != "" && bytes.IndexFunc([]byte(name), odd) < 0 {
		return append(dst, name...)
	}
	return strconv.AppendQuoteToASCII(dst, name)
}
