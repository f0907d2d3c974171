package expr

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// Words returns what an expression may have besides names of the catalog: functions, attributes
// and reserved words, each in the order of their letters.
func Words() (functionNames, attributeNames, reservedWords []string) {
	for _, a := range attributes {
		attributeNames = append(attributeNames, a.name)
	}
	attributeNames = append(attributeNames, atName)
	slices.Sort(attributeNames)
	return slices.Sorted(maps.Keys(functions)), attributeNames, slices.Sorted(slices.Values(lex.Reserved))
}
