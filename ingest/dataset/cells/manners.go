package cells

import (
	"slices"
	"strings"
)

// Manner is a way in which numbers are written.
type Manner struct {
	// Options are the flags that read it, as messages name them.
	Options string
	Numbers Numbers
}

// Manners returns all ways in which numbers are written, the simplest first.
func Manners() []Manner { return slices.Clone(manners) }

// orders are the orders of day, month and year that dates have with one separator between.
var orders = []string{"D%M%YYYY", "M%D%YYYY", "D%M%YY", "M%D%YY", "YY%M%D"}

// DateLayouts returns the layouts that read all of some texts, which no layout reads by itself:
// with two of them the texts have two meanings.
func DateLayouts(texts []string) (layouts []string) {
	for _, order := range orders {
		for _, separator := range []string{"/", ".", "-"} {
			for _, clock := range []string{"", " h:mm", " h:mm:ss"} {
				text := strings.ReplaceAll(order, "%", separator) + clock
				if ReadsAll(text, texts) {
					layouts = append(layouts, text)
				}
			}
		}
	}
	return layouts
}

// ReadsAll reports whether a layout reads all of some texts.
func ReadsAll(layout string, texts []string) bool {
	l, err := ParseLayout(layout, Clock{})
	if err != nil {
		return false
	}
	for _, text := range texts {
		if _, err := l.Parse(text); err != nil {
			return false
		}
	}
	return len(texts) > 0
}
