package detect

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// restatedName matches the plain names of columns with the date of a row's last restatement.
var restatedName = regexp.MustCompile(`^(date|last)?(restate(d|ment)?|revis(ed|ion)|amend(ed|ment)|correct(ed|ion))(date|dt|at|on)?$|(更正|修订|重述).*日期?$`)

// declareByRestatement turns the option declare-date into the first declare date, if it names the
// dates of restatements. Rows without a restatement then fall back to their publication.
func (g *guess) declareByRestatement() {
	at := slices.IndexFunc(g.columns, func(c column) bool { return c.name == g.Words["declare-date"] })
	if at >= 0 && restatedName.MatchString(plain(g.columns[at].name)) && g.columns[at].mayBeDates() {
		g.Words = maps.Clone(g.Words)
		delete(g.Words, "declare-date")
		g.declared = []*column{&g.columns[at]}
	}
}

func (c *column) mayBeDates() bool { return c.kind == kindDate || c.kind == kindEmpty }

// restatementWarnings names the unused dates of restatements, unless the whole file shows that no
// row was restated after its declare date.
func (g *guess) restatementWarnings() (warnings []string) {
	for _, c := range append(g.of(kindDate), g.of(kindEmpty)...) {
		later := c.kind == kindDate && (len(g.declared) == 0 || g.follows(c, g.declared[0]))
		if restatedName.MatchString(plain(c.name)) && (later || g.isPartial()) {
			warnings = append(warnings, fmt.Sprintf("column %q dates restatements. If the file has the restated values, backtests see them "+
				"too early (look-ahead): repeat -detect with -declare-date %q, or import the values as first reported", c.name, c.name))
		}
	}
	return warnings
}
