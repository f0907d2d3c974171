package scatter

import (
	"fmt"
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// Which reports are overdue depends on all subjects of a table (model/overdue.go), so the shards of
// a job must agree on the facts of its split tables before they compile anything. That takes a
// round trip. The coordinator keeps the result until one of the tables is written, and sends it
// with the following requests, so a repeated screen still takes one message to each shard.

// census holds the facts of a job's split tables. It has no tables if the job needs none.
type census struct {
	tables []tableCensus
	// merged is set once the facts are those of all shards.
	merged bool
	// hasDays is set if the tables have their newest days, which requires a screen at one date.
	hasDays bool
}

type tableCensus struct {
	number uint32
	model.Census
	newestDay int64
}

// maxCensuses is the number of results that a coordinator keeps.
const maxCensuses = 256

func (c *census) encode(w *partial.Writer) {
	w.Int(len(c.tables))
	for _, t := range c.tables {
		w.Int(int(t.number))
		w.Int(t.Subjects)
		w.Int(t.Regular)
		w.Int(t.Lone)
		w.Int64(t.newestDay)
	}
	w.Bool(c.merged)
	w.Bool(c.hasDays)
}

func decodeCensus(in *partial.Reader) (c census) {
	for range in.Count(protocol.MaxTables + 1) {
		t := tableCensus{number: uint32(in.Count(math.MaxInt32))}
		t.Subjects, t.Regular, t.Lone = in.Count(math.MaxInt32), in.Count(math.MaxInt32), in.Count(math.MaxInt32)
		t.newestDay = in.Int64()
		c.tables = append(c.tables, t)
	}
	c.merged, c.hasDays = in.Bool(), in.Bool()
	return c
}

// planCensus lets the coordinator choose the tables of the census, and take their facts from its
// cache if it can. single is nil unless the job can have fixed newest days. It returns the key
// under which the facts belong.
func (j *Job) planCensus(reads *model.Reads, single *protocol.Screen) (key string) {
	c, rt := &j.Request.census, &j.Root.Root
	slots := rt.PartialSlots(reads.Tables)
	key = fmt.Sprint(rt.Epoch(), rt.Catalog().Version(), slots, rt.UniverseVersion(slots, math.MaxInt64))
	if single != nil {
		slot, _ := rt.Catalog().Find(single.Table) // The reads were found from this table.
		clock := asof.Clock{Now: j.Task.Now, Today: rt.Catalog().Today(slot, j.Task.Now, j.Task.ZoneDays)}
		moment := asof.OfScreen(rt.Catalog(), slot, single, j.Request.Portfolio, clock)
		key = string(moment.AppendKey([]byte(key)))
	}
	if cached, ok := j.node.censuses.Get(key); ok {
		rt.Switches().NoteUse(caches.Censuses)
		*c = cached.(census)
		return key
	}
	*c = census{hasDays: single != nil}
	for _, slot := range slots {
		c.tables = append(c.tables, tableCensus{number: rt.Catalog().Table(slot).Number})
	}
	return key
}

// takeCensus gives the job the facts of its census, which may replace j.Root. Unless the request
// has brought them, all shards merge them first. Only the coordinator needs the key, and the
// session s is needed only if single is not nil.
func (j *Job) takeCensus(key string, s *screen.Session, single *protocol.Screen) error {
	c, rt := &j.Request.census, &j.Root.Root
	slots := make([]int, len(c.tables))
	for i, t := range c.tables {
		var ok bool
		if slots[i], ok = rt.Catalog().SlotOf(t.number); !ok || c.hasDays && single == nil {
			return errDiffers
		}
	}
	if len(slots) == 0 {
		return nil
	}
	if !c.merged {
		if err := j.mergeCensus(slots, s, single); err != nil {
			return err
		}
		if j.Shards.Leads() && rt.Switches().On(caches.Censuses) {
			j.node.censuses.Add(key, *c)
		}
	}
	counts, days := map[int]model.Census{}, map[int]int64{}
	for i, slot := range slots {
		counts[slot], days[slot] = c.tables[i].Census, c.tables[i].newestDay
	}
	if c.hasDays {
		j.Share.FixNewestDays(days)
	}
	if judged := rt.WithCensus(counts); judged != rt {
		j.replaceData(judged)
	}
	return nil
}

// mergeCensus is the stage at which all shards merge the facts of the tables in some slots.
func (j *Job) mergeCensus(slots []int, s *screen.Session, single *protocol.Screen) (err error) {
	if j.Quick {
		return screen.ErrExpensive
	}
	c := &j.Request.census
	lone, newest := make([]asof.DayVote, len(slots)), make([]asof.DayVote, len(slots))
	for i, slot := range slots {
		table := j.Root.Table(slot)
		c.tables[i].Census, lone[i] = table.Census(), asof.NewDayVote(table.LoneLeader())
		day := int64(model.NoDay)
		if c.hasDays {
			if day, err = s.LocalNewestDay(single, slot); err != nil {
				return err
			}
		}
		newest[i] = asof.NewDayVote(day, 0)
	}
	if j.Shards == nil {
		j.start(j.Root.AllSubjects())
	}
	err = j.Shards.Share("census", func(f *partial.Fold) {
		for i := range c.tables {
			f.Sum(&c.tables[i].Subjects, &c.tables[i].Regular)
			lone[i].Fold(f)
			newest[i].Fold(f)
		}
	})
	if err == nil {
		err = c.takeLeaders(lone, newest)
	}
	if err != nil {
		return err
	}
	// The leaders are only upper bounds where the shards differ. That matters for the lone reports
	// if they may show quotes, and for the newest day unless the table holds events.
	var open []*asof.DayVote
	for i, slot := range slots {
		t := &c.tables[i]
		irregular := j.Root.Catalog().MayHoldEvents(slot) && t.Irregularity() > 0
		if irregular && t.ShowsQuotes() && !lone[i].Unanimous() {
			lone[i].SetCounts(j.Root.Table(slot).LoneReports())
			open = append(open, &lone[i])
		}
		if (!irregular || t.ShowsQuotes()) && !newest[i].Unanimous() {
			counts, err := s.LocalDayCounts(single, slot)
			if err != nil {
				return err
			}
			newest[i].SetCounts(counts)
			open = append(open, &newest[i])
		}
	}
	if len(open) > 0 {
		err = j.Shards.Share("recount", func(f *partial.Fold) {
			for _, vote := range open {
				vote.FoldCounts(f)
			}
		})
	}
	if err == nil {
		err = c.takeLeaders(lone, newest)
	}
	c.merged = err == nil
	return err
}

// takeLeaders gives each table the results of its votes.
func (c *census) takeLeaders(lone, newest []asof.DayVote) (err error) {
	for i := range c.tables {
		t := &c.tables[i]
		if _, t.Lone, err = lone[i].Leader(); err != nil {
			return err
		}
		if t.newestDay, _, err = newest[i].Leader(); err != nil {
			return err
		}
	}
	return nil
}

// singleScreen returns the screen of a request that reads each table at one point in time and with
// its default report types, or nil. asked is the request's message with its saved screen filled in.
func (r *Request) singleScreen(asked protocol.Screening) *protocol.Screen {
	q, ok := asked.(*protocol.Screen)
	if !ok || len(r.dates()) > 0 || len(q.ReportTypes) > 0 {
		return nil
	}
	single := protocol.Screen{Table: q.Table, At: q.At, KnownAt: q.KnownAt}
	if r.ScreenChange != nil {
		executed := override.Screen(*q, r.ScreenChange)
		single.At, single.KnownAt = executed.At, executed.KnownAt
	}
	return &single
}
