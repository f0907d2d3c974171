package oracle

import (
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// sectionKey identifies the screen of a step's day among those of one query.
type sectionKey struct {
	clock string
	day   int // It is set under a daily clock.
	step  narrowing
	among *screen.Expression
}

// onDay returns screen.World.OnDay for screens with a condition among, which may be nil
// (docs/reference/expressions.md, Ranks inside windows).
func (s *screened) onDay(among *screen.Expression) func(screen.Step) *screen.World {
	return func(step screen.Step) *screen.World {
		key := sectionKey{clock: step.Clock, among: among, step: s.step}
		if key.step.period = (period{}); step.Hindsight {
			key.step = narrowing{hindsight: true}
		}
		if s.world.Cadences[step.Clock] == screen.Daily {
			key.day, key.step.until = step.Day, byEndOf(step.Day, key.step.until)
			if key.step.hindsight || !s.isOpen(step.Day) {
				key.step.knownBy = byEndOf(step.Day, key.step.knownBy)
			}
		} else {
			key.step.period = s.periodOf(step)
			key.step.until = byEndOf(min(periodEnd(step.Day, key.step.period.cadence), step.Next-1), key.step.until)
			key.step.until = earlier(key.step.until, key.step.period.until)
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

// byEndOf returns the end of a day, or a limit if that is earlier.
func byEndOf(day int, limit protocol.Instant) protocol.Instant { return earlier(endOfDay(day), limit) }

// section describes the universe of a step's day.
func (s *screened) section(key sectionKey) *screen.World {
	then, keys := *s, s.ranked
	then.step, then.among = key.step, key.among
	if !s.q.Today {
		then.day = endOfDay(then.date()).Seconds
	}
	then.openWorld()
	then.world.Columns = s.world.Columns
	if keys == nil {
		keys = new(check).universe(s.model, s.q, then.day)
	}
	then.describe(keys)
	then.narrow()
	return then.world.Among(slices.DeleteFunc(slices.Clone(then.world.Subjects), func(of *screen.Subject) bool {
		reports := of.History(key.clock, screen.Uncut)
		if key.step.period.until.Given {
			return len(reports) == 0 || reports[0].Day < key.step.period.first
		}
		return len(reports) == 0 || reports[0].Day != key.day
	}))
}
