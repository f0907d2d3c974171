package detect

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset/colkind"
)

// sparse returns the unused columns that have no value in the sample, but may have numbers after it
// or in the next file: those of a series that has ended, or that starts late.
func (g *guess) sparse() []*column {
	return slices.DeleteFunc(g.of(colkind.Empty), func(c *column) bool {
		return c.HasTextName() || c.Header == "" || strings.HasPrefix(c.Header, "Unnamed: ") || !c.Marked && !g.isPartial()
	})
}
