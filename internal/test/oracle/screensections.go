package oracle

import (
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// sectionKey identifies the screen of a step's day among those of one query.
type sectionKey struct {
	clock       string
	day         int    // of a daily clock
	period      period // of other clocks
	at, knownAt protocol.Instant
	among       *screen.Expression
}

// onDay returns screen.World.OnDay for screens with a condition among, which may be nil
// (docs/reference/expressions.md, Ranks inside windows).
func (s *screened) onDay(among *screen.Expression) func(screen.Step) *screen.World {
	return func(step screen.Step) *screen.World {
		key := sectionKey{clock: step.Clock, among: among}
		if !step.Hindsight {
			key.at, key.knownAt = s.q.At, s.q.KnownAt
		}
		if s.world.Cadences[step.Clock] == screen.Daily {
			key.day, key.at, key.knownAt = step.Day, byEndOf(step.Day, key.at), byEndOf(step.Day, key.knownAt)
		} else {
			key.period = s.periodOf(step)
			key.at = byEndOf(min(periodEnd(step.Day, key.period.cadence), step.Next-1), key.at)
			key.at.Seconds = min(key.at.Seconds, key.period.until.Seconds)
		}
		if s.sections[key] == nil {
			s.sections[key] = s.section(key)
		}
		return s.sections[key]
	}
}

// period is the report dates that the screen of a monthly or quarterly step compares (rule 43).
type period struct {
	cadence screen.Cadence
	first   int
	until   protocol.Instant // not given = there is no period
}

// periodEnd returns the last day of the calendar month or quarter to which a day belongs.
func periodEnd(day int, cadence screen.Cadence) int {
	end := nearestEnd(int64(day)*protocol.SecondsPerDay, 31, anyMonth)
	if cadence == screen.Quarterly {
		end = nearestEnd(end.AddDate(0, 0, 1).Unix(), 32, func(m time.Month) bool { return m%3 == 0 })
	}
	return dayNumber(end.Unix())
}

func (s *screened) periodOf(step screen.Step) period {
	t := s.tableOf(step.Clock)
	p, last, periods := period{cadence: cadences[t.Cadence], first: step.Day + 1}, step.Day, 1
	same := func(a, b int) bool { return periodEnd(a, p.cadence) == periodEnd(b, p.cadence) }
	if p.cadence == screen.Quarterly && step.Gap >= 350 && step.Gap <= 380 {
		periods = 4
	}
	for range periods {
		for p.first--; same(p.first, p.first-1); {
			p.first--
		}
	}
	for last+1 < step.Next && same(last, last+1) {
		last++
	}
	if !step.Hindsight {
		p.until = s.atIn(t)
	}
	p.until = byEndOf(last, p.until)
	return p
}

// atIn returns the latest report date that the screen sees in a table.
func (s *screened) atIn(t *protocol.Table) protocol.Instant {
	if s.period.until.Given && cadences[t.Cadence] == s.period.cadence {
		return s.period.until
	}
	return s.q.At
}

// byEndOf returns the end of a day, or a limit if that is earlier.
func byEndOf(day int, limit protocol.Instant) protocol.Instant {
	if end := int64(day+1)*protocol.SecondsPerDay - 1; !limit.Given || end < limit.Seconds {
		return protocol.At(end)
	}
	return limit
}

// section describes the universe of a step's day.
func (s *screened) section(key sectionKey) *screen.World {
	then, q, keys := *s, *s.q, s.ranked
	q.At, q.KnownAt, then.period = key.at, key.knownAt, key.period
	then.q, then.among, then.day = &q, key.among, s.model.universeAt(&q)
	then.openWorld()
	then.world.Columns = s.world.Columns
	if keys == nil {
		keys = new(check).universe(s.model, &q)
	}
	then.describe(keys)
	then.narrow()
	return then.world.Among(slices.DeleteFunc(slices.Clone(then.world.Subjects), func(of *screen.Subject) bool {
		reports := of.History(key.clock, screen.Uncut)
		if key.period.until.Given {
			return len(reports) == 0 || reports[0].Day < key.period.first
		}
		return len(reports) == 0 || reports[0].Day != key.day
	}))
}
