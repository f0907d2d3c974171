package detect

import (
	"regexp"
	"slices"
	"strings"
)

// markers are words that vendors write in place of a number, in the form of plain. Unlike
// cells.Common they need the option missing.
var markers = []string{"", "na", "nd", "nm", "nmf", "nil", "missing", "nodata", "notavailable", "nana", "\\n", "<na>", "–", "value!", "div0!"}

// textName matches the plain names of columns that usually have text.
var textName = regexp.MustCompile(`^(notes?|footnotes?|comments?|remarks?|description|status|source|unit|备注)$|name$`)

func isMarker(text string) bool { return slices.Contains(markers, plain(text)) }

// sparse returns the unused columns that have no value in the sample, but may have numbers after it
// or in the next file: those of a series that has ended, or that starts late.
func (g *guess) sparse() []*column {
	return slices.DeleteFunc(g.of(kindEmpty), func(c *column) bool {
		return c.hasTextName() || c.header == "" || strings.HasPrefix(c.header, "Unnamed: ") || !c.marked && !g.isPartial()
	})
}

// hasTextName reports whether the name of a column suggests something other than figures.
func (c *column) hasTextName() bool {
	return slices.Contains(subjectNames, plain(c.name)) ||
		textName.MatchString(plain(c.name)) || className.MatchString(plain(c.name)) || isDateName(c.header) ||
		codeName.MatchString(c.header) || flagName.MatchString(c.header) || restatedName.MatchString(plain(c.name))
}
