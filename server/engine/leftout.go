package engine

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A ranking of a topic or a selection leaves out overdue and delisted subjects if its request says
// so (protocol.LeavesOut). Package screen decides who they are, as it does for a screen. They then
// become part of the plan's set of subjects, so every later step works as it does without them.
// The method leaveOut may need other shards, and is therefore in request.go.

// describeTopic fills in t for a plan whose filter and day are resolved. at is the ranking's latest
// report date. The start of its range only selects among the subjects that stay, so t lacks it.
func (p *plan) describeTopic(t *derived.RankedTopic, e *Engine, topic string, at, known protocol.Instant) (err error) {
	t.Name, t.Moment, t.Types = topic, p.moment(e, at, known), p.filter.TypeChoice
	if p.Past {
		t.MembersDay = protocol.At(protocol.DayStart(p.Day))
	}
	dates := model.DateRange{From: series.Earliest, To: series.Latest}
	if at.Given {
		err = p.Root.Table(p.Slot).ResolveDates(&dates, &p.filter, at, &protocol.Range{})
	}
	t.Limits = asof.LimitsOf(&p.filter, &dates)
	return err
}

// leaveOutCached is leaveOut for a plan of today's members that must not compute anything. It
// reports false if the subjects are not cached.
func (p *plan) leaveOutCached(e *Engine, at, known protocol.Instant) (ok bool) {
	var t derived.RankedTopic
	if p.describeTopic(&t, e, p.Set.Topic, at, known) != nil {
		return false
	}
	p.Set.Without, ok = e.leftOut.Find(p.Root, &t)
	return ok
}

// recentLeftOut remembers the results of leaveOutCached for one event loop, within one root and one
// second. Resolving the moment and its key would add a tenth to a ranking on the direct path.
type recentLeftOut struct {
	epoch, draft uint64
	now          int64
	rankings     []recentRanking
}

// recentRanking is a ranking of the direct path, which has the default report types and no
// known_at.
type recentRanking struct {
	topic    string
	slot     int
	at       protocol.Instant
	subjects model.LeftOut
}

// maxRecentRankings keeps the search of a recentLeftOut short.
const maxRecentRankings = 8

// apply is leaveOutCached for the direct path.
func (r *recentLeftOut) apply(p *plan, e *Engine, at protocol.Instant) (ok bool) {
	if now := p.time(e); r.now != now || r.draft != p.Root.Draft() || r.epoch != p.Root.Epoch() {
		r.epoch, r.draft, r.now, r.rankings = p.Root.Epoch(), p.Root.Draft(), now, r.rankings[:0]
	}
	for i := range r.rankings {
		if known := &r.rankings[i]; known.slot == p.Slot && known.at == at && known.topic == p.Set.Topic {
			p.Set.Without = known.subjects
			return true
		}
	}
	if !p.leaveOutCached(e, at, protocol.Instant{}) {
		return false
	}
	if n := len(r.rankings); n < maxRecentRankings {
		r.rankings = slices.Grow(r.rankings, 1)[:n+1]
		next := &r.rankings[n]
		// The topic points into the request. The same topics recur, so a copy is rarely needed.
		if next.topic != p.Set.Topic {
			next.topic = strings.Clone(p.Set.Topic)
		}
		next.slot, next.at, next.subjects = p.Slot, at, p.Set.Without
	}
	return true
}

// judgesByClock reports whether the subjects that a ranking leaves out may change without a write.
// That is so while its table has reports of later days, one of which may become the newest day.
func (e *Engine) judgesByClock(rt *model.Root, slot int, q protocol.Query) bool {
	if rankingTime(q, &noChange).Given || q.Asked().KnownAt.Given {
		return false
	}
	// The caller's result may have been computed shortly before midnight.
	const margin = 60
	return rt.Table(slot).EndsAfter(rt.Catalog().Today(slot, e.now()-margin, nil))
}
