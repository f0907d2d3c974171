package replication

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Attaching a partition sends none of its rows, so a new partition needs a copy unless it is empty.
// A feed keeps its earlier catalog until the stream has passed the proof of that. A change of the
// partition before the proof thus still leads to a copy, and the stream has every later change.

// filledQuery returns the relations of an array that have a page, or that are gone. Unlike a look
// for rows, it needs no privilege on a partition.
const filledQuery = `SELECT oid FROM unnest($1::oid[]) oid WHERE pg_relation_size(oid) IS DISTINCT FROM 0`

// areEmpty reports whether some partitions are known to have no rows. A locked one is not.
func (c *control) areEmpty(ctx context.Context, partitions []relation) (bool, error) {
	some := &catalog{relations: partitions}
	if c.awaitReadable(ctx, some) != nil {
		return false, nil
	}
	filled, err := c.query(ctx, filledQuery, some.oids())
	if hasState(err, lockNotAvailable) {
		return false, nil
	}
	return len(filled) == 0 && err == nil, fault.Shared(err)
}

// partitions returns those of the table, and of its quotes.
func (m *mappedTable) partitions() (all []relation) {
	for _, t := range m.tables() {
		all = append(all, t.catalog.relations[1:]...)
	}
	return all
}

// without returns the table as it was before it got some partitions.
func (m *mappedTable) without(partitions []relation) *mappedTable {
	old, cat, added := *m, *m.catalog, &catalog{relations: partitions}
	cat.relations = slices.DeleteFunc(slices.Clone(cat.relations), func(r relation) bool { return added.has(numberOf(r.oid)) })
	old.catalog = &cat
	if m.stage != nil {
		stage := *m.stage
		stage.mappedTable = stage.mappedTable.without(partitions)
		old.stage = &stage
	}
	return &old
}

// omitNewPartitions lets a feed start from its position if its cursor lacks only the newest
// partitions, and these are empty. The feed then adopts them as if it had been running.
func (s *session) omitNewPartitions(ctx context.Context, slot *slot) error {
	if s.Session.Cursor.Setup == "" {
		return nil
	}
	newest := s.first.partitions()
	slices.SortFunc(newest, func(a, b relation) int { return cmp.Compare(numberOf(b.oid), numberOf(a.oid)) })
	for n := range newest {
		if empty, err := s.stream.control.areEmpty(ctx, newest[n:n+1]); !empty {
			return err
		}
		if old := s.first.without(newest[:n+1]); old.whyCopy(slot, s.stream.system) == "" {
			s.first, s.why = old, ""
			return nil
		}
	}
	return nil
}

// addedPartitions returns the new partitions of a table if they are its only change, and if they
// would pass an inspection.
func (s *stream) addedPartitions(old, now *mappedTable) (added []relation) {
	for i, t := range now.tables() {
		before := old.tables()[i]
		if t.catalog.check(nil) != nil || !t.catalog.sendsOld(before.plan.Names(before.plan.Key)...) ||
			slices.ContainsFunc(t.catalog.relations, s.server.blocksWrites) || s.lacksGenerated(t) {
			return nil
		}
		for _, r := range t.catalog.relations[1:] {
			if !before.catalog.has(numberOf(r.oid)) {
				added = append(added, r)
			}
		}
	}
	if !now.without(added).equals(old) {
		return nil
	}
	return added
}

// equals reports whether two inspections have found the same definitions, files and publication.
func (m *mappedTable) equals(other *mappedTable) bool {
	return slices.EqualFunc(m.tables(), other.tables(), func(a, b *mappedTable) bool {
		return a.published == b.published && reflect.DeepEqual(a.catalog, b.catalog)
	})
}

// adoptPartitions continues with the new partitions of a feed's table if they are empty. It returns
// errAltered if they are not, or if the table has changed in another way.
func (s *session) adoptPartitions(ctx context.Context, f *feedStream) error {
	now, err := s.stream.readTable(ctx, s.Feed)
	if err != nil {
		return err
	}
	added := s.stream.addedPartitions(f.mappedTable, now)
	if len(added) == 0 {
		return errAltered
	}
	if empty, err := s.stream.control.areEmpty(ctx, added); !empty {
		return cmp.Or(err, errAltered)
	}
	if err := s.stream.catchUp(ctx); err != nil {
		return fault.Shared(err)
	}
	return fault.Shared(s.whileFollowing(ctx, f, func() error {
		next, system := s.Session.Cursor, s.storedSystem()
		if next.Setup != f.setup(system) { // New columns await their proof.
			return errAltered
		}
		if !f.rewritten() {
			next.Storage = now.catalog.storage()
		}
		for i, t := range now.tables() {
			f.inputs[i].catalog, f.inputs[i].fields = t.catalog, nil
		}
		next.Setup = f.setup(system)
		s.Feed.Log.Info("the table has new partitions, which are empty", "partitions", len(added))
		return s.Session.Advance(ctx, &protocol.FeedWrite{}, next)
	}))
}
