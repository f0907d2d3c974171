package dataset

import (
	"strings"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// interner turns names into owned strings, and checks each once.
type interner struct {
	last  string
	names map[string]string
}

// maxInterned bounds an interner; a file has a handful of report types and periods.
const maxInterned = 4096

// name returns the report type or period of a field.
func (i *interner) name(act *action, text string) (string, error) {
	if act.values != nil {
		if name, ok := act.values[text]; ok {
			return name, nil
		}
		if name, ok := act.values[wholeText(text)]; ok {
			return name, nil
		}
		if act.fallback == "" {
			return "", ErrUnmapped
		}
		return act.fallback, nil
	}
	if text == "" {
		return act.fallback, nil
	}
	if text == i.last {
		return i.last, nil
	}
	name, ok := i.names[text]
	if !ok {
		if err := protocol.CheckName(text); err != nil {
			return "", err
		}
		if len(i.names) >= maxInterned || i.names == nil {
			i.names = map[string]string{}
		}
		name = strings.Clone(text)
		i.names[name] = name
	}
	i.last = name
	return name, nil
}

// part returns text[from:to], shortened where the text is.
func part(text string, from, to int) string {
	if to == 0 || to > len(text) {
		to = len(text)
	}
	return text[min(from, to):to]
}

// trim is strings.TrimSpace with an inlined check for texts without space.
func trim(text string) string {
	if n := len(text); n == 0 || text[0] > ' ' && text[0] < 0x80 && text[n-1] > ' ' && text[n-1] < 0x80 {
		return text
	}
	return strings.TrimSpace(text)
}

func allDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// borrow returns b as a string, which is valid until b is written to.
func borrow(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
