package oracle

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// sectionKey identifies the screen of a step's day among those of one query.
type sectionKey struct {
	step        screen.Step
	at, knownAt protocol.Instant
	among       *screen.Expression
}

// onDay returns screen.World.OnDay for screens with a condition among, which may be nil
// (docs/expressions.md, Ranks inside windows).
func (s *screened) onDay(among *screen.Expression) func(screen.Step) *screen.World {
	return func(step screen.Step) *screen.World {
		key := sectionKey{step: step, among: among}
		if !step.Hindsight {
			key.at, key.knownAt = s.q.At, s.q.KnownAt
		}
		if key.at = byEndOf(step.Day, key.at); s.world.Cadences[step.Clock] == screen.Daily {
			key.knownAt = byEndOf(step.Day, key.knownAt)
		}
		if s.sections[key] == nil {
			s.sections[key] = s.section(key)
		}
		return s.sections[key]
	}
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
	q.At, q.KnownAt = key.at, key.knownAt
	then.q, then.among, then.day = &q, key.among, s.model.universeAt(&q)
	then.openWorld()
	then.world.Columns = s.world.Columns
	if keys == nil {
		keys = new(check).universe(s.model, &q)
	}
	then.describe(keys)
	then.narrow()
	return then.world.Among(slices.DeleteFunc(slices.Clone(then.world.Subjects), func(of *screen.Subject) bool {
		reports := of.History(key.step.Clock, screen.Uncut)
		return len(reports) == 0 || reports[0].Day != key.step.Day
	}))
}
