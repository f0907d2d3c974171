package expr

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// Words returns the built-in names of the language: the functions, the attributes and the reserved
// words. Each list is sorted.
func Words() (functionNames, attributeNames, reservedWords []string) {
	for _, a := range attributes {
		attributeNames = append(attributeNames, a.name)
	}
	attributeNames = append(attributeNames, atName)
	slices.Sort(attributeNames)
	return slices.Sorted(maps.Keys(functions)), attributeNames, slices.Sorted(slices.Values(lex.Reserved))
}
