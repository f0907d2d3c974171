package library

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxSuggested limits the columns that the advice lists.
const maxSuggested = 8

// adviseOnPE returns a sentence about the column that the P/E lacks. It returns "" if there are no
// prices at all, or if the obstacle is not a name.
func (l *layout) adviseOnPE() (string, error) {
	r, what := findRole("eps"), "the earnings per share"
	if l.prices == nil {
		r, what = findRole("close"), "the closing price"
	}
	if _, chosen := l.overrides[r]; chosen || l.count == nil || !slices.Equal(l.lacking[r], lack{r.Role}) {
		return "", nil
	}
	columns, err := l.unrecognized(r.cadence())
	if err != nil || len(columns) == 0 && l.prices == nil {
		return "", err
	}
	advice := fmt.Sprintf("There is no P/E, because no column was recognized as %s: ", what)
	if len(columns) == 0 {
		return advice + "load quarterly reports that have it.", nil
	}
	return advice + fmt.Sprintf("add -role %s=TABLE.COLUMN (candidates: %s).", shellword.Quote(r.Role), strings.Join(columns, ", ")), nil
}

// unrecognized returns the columns of a cadence that have values, but the name of no role. A daily
// column must have the values of a series, which a table of splits has not.
func (l *layout) unrecognized(cadence protocol.Cadence) (columns []string, _ error) {
	for _, t := range l.tables {
		if cadenceOf(t) != cadence {
			continue
		}
		known := map[*protocol.Indicator]bool{}
		for _, r := range load().roles {
			for _, c := range r.matches(t) {
				known[c.indicator] = known[c.indicator] || r.cadence() == cadence
			}
		}
		for in := range destination.Indicators(t) {
			if known[in] {
				continue
			}
			c := &column{table: t, indicator: in}
			where := c.in(t) + " is not missing"
			if cadence == protocol.CadenceDay {
				where = fmt.Sprintf("count(%s is not missing, 1m, 1) >= 3", c.in(t))
			}
			switch n, err := l.count(t.Name, where); {
			case err != nil:
				return nil, fmt.Errorf("read %s: %w", c, err)
			case n > 0 && len(columns) == maxSuggested:
				return append(columns, "..."), nil
			case n > 0:
				columns = append(columns, c.String())
			}
		}
	}
	return columns, nil
}
