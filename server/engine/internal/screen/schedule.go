package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A query at many dates has a timeline, which lists the dates and divides them into tiles of
// consecutive dates (timeline.go). Each universe of the query has a sweep, which computes that
// universe's columns for a whole tile at once (sweep.go). This file records which timeline and
// which sweep a universe uses.

// sweepSchedule connects a universe to a timeline and a sweep. The universe of a screen begins its
// own timeline. The universe of a formula instead follows the timeline of the universe that reads
// the formula.
type sweepSchedule struct {
	service *Service
	reader  *pit.Reader

	// timeline is set only in the universe that has called beginTimeline. Other universes reach the
	// timeline through their sweep.
	timeline *timeline
	// sweep is nil in a query at a single date without cross-sections.
	sweep *sweep
	// manyDates is set in a query at more than one date, and is part of cache keys. A window that
	// slides from date to date may round differently, so such values are cached separately from the
	// values of screens at a single date.
	manyDates bool
}

// beginTimeline starts a timeline of the dates that the universe will visit. subjects estimates the
// size of the universe, for sizing the first tile.
func (s *sweepSchedule) beginTimeline(dates []asof.Date, subjects int) *timeline {
	s.endTimeline()
	query := s.reader.Query
	memory := &sweepMemory{query: query, limit: query.Modest(maxSweepBytes)}
	t := &timeline{dates: dates, memory: memory}
	t.root = &sweep{timeline: t, ownSlot: s.reader.Own()}
	chunks := subjects/model.ChunkRows + 1
	// No column has been swept yet, so estimate the memory that one date will need.
	t.dateBytes = assumedColumns * chunks * chunkDateBytes
	s.timeline = t
	s.manyDates = len(dates) > 1
	s.useSweep(t.root)
	return t
}

// needSweep makes sure that the universe has a sweep, because the results of cross-sections are
// stored there. A query at a single date gets a timeline without dates, whose sweep computes no
// columns.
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
	s.timeline = nil
	s.manyDates = false
	s.useSweep(nil)
}

// useSweep makes the universe read its columns and its cross-sections from the sweep sw. If sw is
// nil, the universe uses no sweep.
func (s *sweepSchedule) useSweep(sw *sweep) {
	s.sweep = sw
	// Sections is an interface, which would not be nil if it were assigned a nil pointer.
	s.reader.Sections = nil
	if sw != nil {
		s.reader.Sections = sw
	}
}

// caches reports whether the query adds columns to the cache.
func (s *sweepSchedule) caches() bool {
	return s.service.columns.admits(caches.DerivedColumns) && (s.sweep == nil || !s.sweep.uncached)
}

// tiled reports whether the current tile has enough dates for sweeping to be worthwhile.
func (s *sweepSchedule) tiled() bool {
	return s.sweep != nil && s.sweep.tileLength() >= minTile && s.service.switches.On(caches.Sweeps)
}
