package roles

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// order compares a supposedly earlier and a supposedly later column in a sample. Names cannot tell
// a period from its publication, but values can: a publication does not precede its period.
type order struct {
	rows      int // that have both days
	before    int // rows in which the later column is earlier
	after     int // rows in which it is later
	periods   int // distinct pairs of a subject and the earlier day
	months    int // distinct pairs of a subject and the month of the earlier day
	subjects  int // distinct subjects
	monthEnds int // rows in which the earlier day is the last of its month
}

// order counts only unambiguous days. It skips years, since a fiscal year may end in any month.
func (t *Table) order(earlier, later *Column) (o order) {
	if earlier == nil || earlier.Kind != colkind.Date || later.Kind != colkind.Date || len(earlier.Layouts) > 1 || len(later.Layouts) > 1 {
		return o
	}
	subjects, periods, months := map[string]bool{}, map[[2]string]bool{}, map[[2]string]bool{}
	for _, row := range t.Pairs(earlier, later) {
		first, errFirst := colkind.Day(row[1], earlier.Layouts...)
		second, errSecond := colkind.Day(row[2], later.Layouts...)
		if errFirst != nil || errSecond != nil {
			continue
		}
		o.rows++
		subjects[row[0]], periods[[2]string(row)] = true, true
		months[[2]string{row[0], cells.Day(first)[:len("2024-01")]}] = true
		if second < first {
			o.before++
		} else if second > first {
			o.after++
		}
		if strings.HasSuffix(cells.Day(first+protocol.SecondsPerDay), "-01") {
			o.monthEnds++
		}
	}
	o.subjects, o.periods, o.months = len(subjects), len(periods), len(months)
	return o
}

// repeatsDates reports whether some sampled rows share their subject and report date.
func (t *Table) repeatsDates() bool {
	if t.Date == nil {
		return false
	}
	var keys []string
	for _, row := range t.Pairs(t.Date, t.Date) {
		if row[1] != "" {
			keys = append(keys, strings.Join(row, "\n"))
		}
	}
	return Distinct(keys) < len(keys)
}

// isDaily reports whether the rows describe days: they are prices, or a subject has several dates
// in a month.
func (t *Table) isDaily() bool {
	o := t.order(t.Date, t.Date)
	return !t.isDatedByPeriods() && (t.hasPrices() || o.rows > 0 && 2*o.months <= o.periods)
}

func (t *Table) isDatedByPeriods() bool { return t.Date != nil && t.Date.EndsPeriod() }

// isReversed reports whether half of the rows contradict the order. A few may be typing errors.
func (o order) isReversed() bool { return o.rows > 0 && 2*o.before >= o.rows }

func (o order) alwaysHolds() bool { return o.rows > 0 && o.after == o.rows }

// MayFollow reports whether a column may have the later date: it has in some rows, and is seldom
// earlier, or the sample cannot tell.
func (t *Table) MayFollow(earlier, later *Column) bool {
	o := t.order(earlier, later)
	return o.rows == 0 || o.after > 0 && 10*o.before <= o.rows
}
