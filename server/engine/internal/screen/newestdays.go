package screen

import (
	"cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file supplies the newest days of tables. The shards must have agreed on those of split
// tables (plan_newest.go).

// NewestVisibleDay implements pit.NewestDays.
func (u *universe) NewestVisibleDay(r *pit.Reader, t *pit.Table) int64 {
	if !r.Root.Partial(t.Slot) {
		return u.localNewestDay(r, t)
	}
	day, ok := u.Share.newestDay(r, t)
	if !ok {
		r.Fail(errNoNewestDay)
	}
	return day
}

var errNoNewestDay = protocol.Errorf(protocol.CodeInternal, "the plan of the query lacks a stage for the newest day of a split table")

// localNewestDay returns the newest day of a table among this node's subjects. If all subjects must
// be read, the result is cached until a report up to its date is added or removed.
func (u *universe) localNewestDay(r *pit.Reader, t *pit.Table) int64 {
	search := t.DaySearch()
	if day, ok := search.Proven(); ok {
		return day
	}
	run, index := search.Run()
	var buffer [128]byte
	key := asof.LimitsOf(run.Filter(), &model.DateRange{}).AppendKey(run.AppendKey(buffer[:0]))
	days, err := u.service.newestDays.get(run.Filter().TypeChoice.AppendKey(key), func() ([]int64, error) {
		if u.Quick && t.Base.SeriesCount() > quickSpare {
			return nil, ErrExpensive
		}
		return run.Find()
	})
	if err != nil {
		r.Fail(err)
		return model.NoDay
	}
	return days[index]
}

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

// LocalNewestDay returns the newest day that a screen sees in a table among this node's subjects.
func (s *Session) LocalNewestDay(q *protocol.Screen, slot int) (int64, error) {
	u := &s.universe
	if err := u.moveTo(q); err != nil {
		return model.NoDay, err
	}
	return u.localNewestDay(&u.reader, u.reader.Table(slot)), u.reader.Failure()
}

// LocalDayCounts returns the counts of which LocalNewestDay is the leader.
func (s *Session) LocalDayCounts(q *protocol.Screen, slot int) (model.DayCounts, error) {
	u := &s.universe
	if err := u.moveTo(q); err != nil {
		return nil, err
	}
	search := u.reader.Table(slot).DaySearch()
	counts, err := search.Count()
	return counts, cmp.Or(err, u.reader.Failure())
}

// eachSharedTable visits the tables in some slots at u's point in time, and then at the next dates
// of its timeline. It records errors in u.reader.
func (u *universe) eachSharedTable(slots []int, visit func(*pit.Reader, *pit.Table)) {
	visitAll := func(r *pit.Reader) {
		for _, slot := range slots {
			visit(r, r.Table(slot))
		}
		u.reader.Fail(r.Failure())
	}
	visitAll(&u.reader)
	if t := u.dates.timeline; t != nil && t.screens != nil {
		var later pit.Reader
		later.Start(u.ctx, u.Root, u.History, nil)
		defer later.End()
		for date := t.now + 1; date < min(t.now+maxSharedDates, len(t.dates)); date++ {
			u.moveToScreen(&later, u.reader.Own(), new(t.screens.Single(date)))
			visitAll(&later)
		}
	}
}
