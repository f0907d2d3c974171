package importer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A database returns rows in any order, so "the last row wins" would let a report alternate between
// the rows that share its identity. With MirrorOptions.OnRepeat, the stored row stays instead.

// Repeats describes the rows of a source that share an identity with another row.
type Repeats struct {
	Rows       int
	Identities int      // one row of each is stored
	Examples   []string // the first identities
}

// CompareContent orders the reports of one identity, for a choice that ignores their order.
func CompareContent(a, b *protocol.Report) int {
	return cmp.Or(slices.Compare(a.Values, b.Values), strings.Compare(a.Period, b.Period), cmp.Compare(a.Year, b.Year))
}

// findRepeats reports the identities that several of a subject's sorted rows have, and gives the
// last row of each its alternatives. In a market zone, only the rows of a day's latest time count.
func (d *differ) findRepeats(rows []sourceRow) {
	for end := len(rows); end > 1 && d.mo.OnRepeat != nil; {
		last := &rows[end-1]
		for end--; end > 0 && compareRows(&rows[end-1].Report, &last.Report) == 0; end-- {
			if rows[end-1].recency == last.recency {
				last.alternatives = append(last.alternatives, rows[end-1].Report)
			}
		}
		if last.alternatives == nil {
			continue
		}
		d.reportRepeat(last)
		if d.mo.Ordered || d.mo.Parts {
			last.alternatives = nil
		} else if d.table.Amendments == protocol.AmendmentsMerge { // inherited values hide which row is stored
			last.Report = slices.MaxFunc(append(last.alternatives, last.Report), func(a, b protocol.Report) int { return CompareContent(&a, &b) })
			last.seen, last.alternatives = last.Values, nil
		}
	}
}

// reportRepeat reports a row with alternatives. Parts repeat only the values that they share.
func (d *differ) reportRepeat(r *sourceRow) {
	if !d.mo.Parts {
		d.mo.OnRepeat(&r.Report, 0, 1+len(r.alternatives))
		return
	}
	rows := map[int]int{} // by column
	for _, part := range append(r.alternatives, r.Report) {
		for column, value := range part.Values {
			if !protocol.IsMissing(value) {
				rows[column]++
			}
		}
	}
	for column, n := range rows {
		if n > 1 {
			d.mo.OnRepeat(&r.Report, column, n)
		}
	}
}

// preferStored replaces a row by its alternative that equals a stored report, if there is one.
func (d *differ) preferStored(r *sourceRow, res *protocol.Result, i int) {
	for _, other := range r.alternatives {
		same := other.Period == res.Heads[i].Period && cmp.Or(other.Year, times.Year(other.ReportDate)) == res.Heads[i].Year
		for j, column := range d.columns {
			same = same && sameValue(res.Value(i, j), valueAt(other.Values, column))
		}
		if same {
			r.Report, r.seen = other, other.Values
			return
		}
	}
}
