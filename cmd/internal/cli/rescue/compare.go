package rescue

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Compare warns of everything that would make the backup differ from one state of the cluster. It
// returns the shards without a copy, and whether any copy differs in its log from the newest. There
// must be a copy.
func (s *Shares) Compare() (missing []int, behind bool) {
	newest := s.newest()
	for shard, c := range s.Chosen {
		switch {
		case c == nil:
			missing = append(missing, shard)
			s.warnf("shard %d has no copy: its subjects lose all reports in the split tables %q", shard, newest.splitTables())
		case !c.level(newest):
			behind = true
			s.warnOfGap(c, newest)
		}
	}
	if len(missing) == 0 && !behind {
		return nil, false
	}
	s.warnf("the catalog, subjects and unsplit tables are complete at index %d; no earlier import can be undone or deleted", newest.Index)
	for _, f := range newest.splitFeeds() {
		if _, ok := s.oldestFeed(f.Name); ok {
			s.warnf("the feed %q gets the cursor of the oldest shard, so that it delivers again what is missing", f.Name)
		} else {
			s.warnf("the feed %q loses its cursor, so that its next start copies the source", f.Name)
		}
	}
	return missing, behind
}

func (s *Shares) warnf(format string, args ...any) { s.warn(fmt.Sprintf(format, args...)) }

// warnOfGap describes the records that a copy lacks, as far as the newest one knows them.
func (s *Shares) warnOfGap(c, newest *Share) {
	shard := c.layout.Shard
	if c.Index == newest.Index {
		s.warnf("shards %d and %d have applied different records up to index %d: the split tables %q may mix two histories", shard,
			newest.layout.Shard, c.Index, newest.splitTables())
		return
	}
	s.warnf("shard %d lacks the records %d to %d, written from %s on: in the split tables %q, its subjects may lack reports, have old "+
		"values or keep deleted ones, and a write may be present in part", shard, c.Index+1, newest.Index,
		times.Format(c.time), newest.splitTables())
	switch {
	case c.numbering.Epoch != 0 && c.numbering.Epoch != newest.numbering.Epoch:
		s.warnf("shard %d lacks a restore, so its reports are those that the restore replaced; prefer the backup that was restored", shard)
	case newest.catalog > c.Index:
		s.warnf("shard %d lacks a change of the catalog: its tables and indicators are matched by name, and deleted ones are left out", shard)
	}
	for _, m := range newest.imports {
		if newest.written.Imports[m.ID] > c.Index {
			s.warnf("shard %d lacks writes of the import %s, of %q; repeat it if its table is split", shard, m.ID, m.Source)
		}
	}
}

func (s *Share) splitTables() (names []string) {
	for i := range s.tables {
		if s.tables[i].Placement == protocol.PlacementSplit {
			names = append(names, s.tables[i].Name)
		}
	}
	return names
}

// splitFeeds returns the feeds of split tables.
func (s *Share) splitFeeds() []protocol.Feed {
	split := s.splitTables()
	return slices.DeleteFunc(slices.Clone(s.feeds), func(f protocol.Feed) bool { return !slices.Contains(split, f.Table) })
}
