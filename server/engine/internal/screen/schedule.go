package screen

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// sweepSchedule is the part that a universe has in a query at many dates. A universe either begins
// a timeline, or follows the timeline of the universe that reads it.
type sweepSchedule struct {
	service *Service
	reader  *pit.Reader

	timeline *timeline // nil unless this universe has begun it
	sweep    *sweep    // nil at a single date without cross-sections
	// manyDates keeps cached values that may have slid apart from those of single screens.
	manyDates bool
}

// beginTimeline gives a universe of about so many subjects the dates that it will go through.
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

// needSweep gives a query at a single date a sweep without tiles, for its cross-sections.
func (s *sweepSchedule) needSweep() {
	if s.sweep == nil {
		s.beginTimeline(nil, 0)
	}
}

func (s *sweepSchedule) endTimeline() {
	if s.timeline != nil {
		s.timeline.root.release(s.service)
	}
	s.timeline, s.manyDates = nil, false
	s.useSweep(nil)
}

// useSweep makes the blocks read through a sweep, and their steps read its cross-sections. The
// sweep may be nil.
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
