package jsonrows

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/daytext"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// Nested returns the paths of objects that seem to have a row under each key, from the names of the
// columns that they were flattened into: series for series.2024-01-02.close beside
// series.2024-01-03.close. If some have dates as keys, only those are returned. The path of the row
// itself is "".
func Nested(columns []string) (paths []string, dated bool) {
	type member struct {
		path, column string
		dated        bool
	}
	keys, found := map[member]int{}, map[bool]map[string]bool{true: {}, false: {}}
	for _, name := range columns {
		steps := strings.Split(name, ".")
		for i, key := range steps[:len(steps)-1] {
			m := member{strings.Join(steps[:i], "."), strings.Join(steps[i+1:], "."), isDate(key)}
			if keys[m]++; keys[m] == 2 && (i > 0 || m.dated) {
				found[m.dated][m.path] = true
			}
		}
	}
	dated = len(found[true]) > 0
	return slices.Sorted(maps.Keys(found[dated])), dated
}

func isDate(key string) bool {
	_, isDay := daytext.Parse(key)
	_, err := times.Parse(key)
	return isDay || err == nil && len(key) >= len("2024")
}
