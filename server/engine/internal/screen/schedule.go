package screen

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// sweepSchedule connects a universe to the timeline of a query at many dates. A universe either
// begins its own timeline, or follows the timeline of the universe that reads it.
type sweepSchedule struct {
	service *Service
	reader  *pit.Reader

	// timeline is nil unless this universe has begun the timeline.
	timeline *timeline
	// sweep is nil in a query at a single date without cross-sections.
	sweep *sweep
	// manyDates is part of cache keys. Sliding windows may round differently, so their values are
	// cached separately from the values of single screens.
	manyDates bool
}

// beginTimeline starts a timeline of the dates that the universe will visit. subjects estimates the
// size of the universe, for sizing the first tile.
func (s *sweepSchedule) beginTimeline(dates []pit.Date, subjects int) *timeline {
	s.endTimeline()
	t := &timeline{dates: dates, memory: &sweepMemory{query: s.reader.Query, limit: s.reader.Query.Modest(maxSweepBytes)}}
	t.root = &sweep{timeline: t, own: s.reader.Own}
	t.dateBytes = assumedColumns * (subjects/model.ChunkRows + 1) * pageRowBytes
	s.timeline = t
	s.manyDates = len(dates) > 1
	s.useSweep(t.root)
	return t
}

// needSweep makes sure that there is a sweep to hold cross-sections. A query at a single date gets
// a sweep without tiles.
func (s *sweepSchedule) needSweep() {
	if s.sweep == nil {
		s.beginTimeline(nil, 0)
	}
}

// endTimeline releases the universe's own timeline, if it has one, and stops using any sweep.
func (s *sweepSchedule) endTimeline() {
	if s.timeline != nil {
		s.timeline.root.release(s.service)
	}
	s.timeline, s.manyDates = nil, false
	s.useSweep(nil)
}

// useSweep makes the universe's blocks read through a sweep, and its functions over time read that
// sweep's cross-sections. w may be nil.
func (s *sweepSchedule) useSweep(w *sweep) {
	s.sweep, s.reader.Sections = w, nil
	if w != nil {
		s.reader.Sections = w
	}
}

// caches reports whether the query adds columns to the cache.
func (s *sweepSchedule) caches() bool {
	return s.service.columns.limit > 0 && (s.sweep == nil || !s.sweep.uncached)
}

// tiled reports whether the current tile has enough dates for a sweep.
func (s *sweepSchedule) tiled() bool { return s.sweep != nil && s.sweep.end-s.sweep.first >= minTile }
