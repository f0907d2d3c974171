package library

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// usualGap is the usual number of days between a subject's recent reports. For daily reports it is
// at most 4, even if a long weekend separates the only two. In a table of events, d counts calendar
// days: "every" then keeps the window at the last report, and gaps of over 11 days are missing.
const usualGap = "median(days(ago(report_date, 1d), report_date), 20d, 1, every = 1d)"

// skipsDays reports whether most subjects of a table of the cadence day lack daily reports. Weekly
// bars have that cadence too, and so have factors that are listed only when they change.
func (l *layout) skipsDays(t *protocol.Table) (bool, error) {
	if skips, known := l.skipping[t]; known || l.count == nil || t.Cadence != protocol.CadenceDay {
		return skips, nil
	}
	far, errFar := l.count(t.Name, usualGap+" > 4")
	near, errNear := l.count(t.Name, usualGap+" <= 4")
	unknown, errUnknown := l.count(t.Name, usualGap+" is missing")
	if far <= near && far+unknown > near && errUnknown == nil {
		// A subject with a single report has no gap. This count reads whole histories.
		unknown, errUnknown = l.count(t.Name, usualGap+" is missing and cumsum(1) > 1")
		far += unknown
	}
	if err := cmp.Or(errFar, errNear, errUnknown); errors.Is(err, protocol.ErrForbidden) { // -role may name any table
		return false, nil
	} else if err != nil {
		return false, fmt.Errorf("read table %s: %w", t.Name, err)
	}
	l.skipping[t] = far > near
	return far > near, nil
}

// accompaniesBars reports whether a column of another table has a report for each bar. A bar
// without one is then newer than the column, and an older value may belong to other shares.
func (l *layout) accompaniesBars(c *column) (bool, error) {
	if c.table == l.prices {
		return false, nil
	}
	if skips, err := l.skipsDays(c.table); skips || err != nil {
		return false, err
	}
	pair := fmt.Sprintf("%s + last(%s, last 1d) is not missing", l.found[findRole("close")].in(l.prices), c.in(l.prices))
	return l.anySubject(c, fmt.Sprintf("count(%s, 5d, 1) > 0 or count(%[1]s, 250d, 1) > 5", pair))
}

// hasZeros reports whether a sparse column of the prices is 0 on days without an event. A blank
// then means that the value is unknown. In a table of events, it never does.
func (l *layout) hasZeros(c *column) (bool, error) {
	if c.table != l.prices {
		return false, nil
	}
	return l.anySubject(c, fmt.Sprintf("min(%s, 5d, 1) = 0", c.in(l.prices)))
}

// anySubject reports whether a subject of the prices is known to satisfy a condition on a column.
func (l *layout) anySubject(c *column, where string) (bool, error) {
	if l.count == nil {
		return false, nil
	}
	n, err := l.count(l.prices.Name, where)
	if err != nil && !errors.Is(err, protocol.ErrForbidden) {
		return false, fmt.Errorf("read %s: %w", c, err)
	}
	return n > 0, nil
}
