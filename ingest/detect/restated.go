package detect

import (
	"fmt"
	"maps"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

// declareByRestatement turns the option declare-date into the first declare date, if it names the
// dates of restatements. Rows without a restatement then fall back to their publication.
func (g *guess) declareByRestatement() {
	c := g.called(g.Words["declare-date"])
	if c != nil && colkind.Pattern("restated").MatchString(colkind.Plain(c.Name)) && mayBeDates(c) {
		g.Words = maps.Clone(g.Words)
		delete(g.Words, "declare-date")
		g.Declared = []*column{c}
	}
}

func mayBeDates(c *column) bool { return c.Kind == colkind.Date || c.Kind == colkind.Empty }

// restatementWarnings names the unused dates of restatements, unless the whole file shows that no
// row was restated after its declare date.
func (g *guess) restatementWarnings() (warnings []string) {
	for _, c := range g.Of(colkind.Date, colkind.Empty) {
		later := c.Kind == colkind.Date && (len(g.Declared) == 0 || g.MayFollow(g.Declared[0], c))
		if colkind.Pattern("restated").MatchString(colkind.Plain(c.Name)) && (later || g.isPartial()) {
			warnings = append(warnings, fmt.Sprintf("column %q dates restatements. If the file has the restated values, backtests see them "+
				"too early (look-ahead): repeat -detect with -declare-date %s, or import the values as first reported", c.Name, shellword.Quote(c.Name)))
		}
	}
	return warnings
}
