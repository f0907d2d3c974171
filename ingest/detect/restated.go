package detect

import (
	"fmt"
	"maps"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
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

// askAboutRestatements asks whether the values are those of an unused column of restatement dates,
// unless the whole file shows that no row was restated after its declare date. Only the user knows
// whether the file has the values as restated or as first reported.
func (g *guess) askAboutRestatements() {
	for _, c := range g.Of(colkind.Date, colkind.Empty) {
		later := c.Kind == colkind.Date && (len(g.Declared) == 0 || g.MayFollow(g.Declared[0], c))
		if !colkind.Pattern("restated").MatchString(colkind.Plain(c.Name)) || !later && !g.isPartial() {
			continue
		}
		otherwise := "delete this line"
		if len(g.Declared) > 0 {
			otherwise = "write " + roles.Join(g.Declared, ", ", reference)
		}
		g.say("declare-date", question, fmt.Sprintf("%s dates restatements. If the file has the restated values, write %s. If it has "+
			"them as first reported, %s", c.Name, roles.Join(append([]*column{c}, g.Declared...), ", ", reference), otherwise))
		for _, published := range g.Declared { // The answer takes its columns out of [ignore].
			published.Used = false
		}
		g.Declared = nil
		return
	}
}
