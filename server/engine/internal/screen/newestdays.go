package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file holds the newest days of split tables, on which the shards have agreed
// (plan_newest.go).

// newestKey identifies the reports among which a newest day is sought. It has the moment and not
// the limits of the table, which each shard narrows by its own data.
type newestKey struct {
	moment asof.Moment
	types  string
	// unended is set for a ranking's own table if it may see reports that the moment hides.
	unended bool
}

func newestKeyOf(r *pit.Reader, t *pit.Table) newestKey {
	return newestKey{r.For(t.Slot), string(t.Filter.TypeChoice.AppendKey(nil)), t.OfRanking && r.DayFollowsEnd()}
}

// FixNewestDays gives the newest days of split tables, by slot, to a query that reads each table at
// a single point in time and with its default report types.
func (s *Share) FixNewestDays(days map[int]int64) { s.fixedDays = days }

// newestDay returns the newest day of a split table, if the shards have agreed on it. s may be nil.
func (s *Share) newestDay(r *pit.Reader, t *pit.Table) (day int64, ok bool) {
	switch {
	case s == nil:
		return 0, false
	case s.fixedDays != nil:
		day, ok = s.fixedDays[t.Slot]
	default:
		day, ok = s.newestDays[newestKeyOf(r, t)]
	}
	return day, ok
}

// LocalNewestDays returns, for each of some slots, the newest day that a screen sees among this
// node's subjects.
func (s *Session) LocalNewestDays(q *protocol.Screen, slots []int) (days []int64, err error) {
	u := &s.universe
	if _, err := u.open(q); err != nil {
		return nil, err
	}
	for _, slot := range slots {
		days = append(days, u.localNewestDay(&u.reader, u.reader.Table(slot)))
	}
	return days, u.reader.Failure()
}
