package rescue

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// maxNamed bounds the subjects that a warning names.
const maxNamed = 20

// graft adds the reports of an older share to a store with a newer catalog. Numbers of tables are
// reused, so tables and indicators are matched by name. It holds one series in memory at a time.
type graft struct {
	to           *store.Store
	from, newest *Share
	warnf        func(format string, args ...any)

	present  map[string]bool // the subjects of to
	restored map[string]bool // subjects with reports that only from has
	replaced map[string]bool // keys that have since been given to a subject of another shard
}

func (g *graft) run(ctx context.Context) (err error) {
	o := quiet
	o.ReadOnly = true
	from, err := store.Open(g.from.dir, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, from.Close()) }()
	g.present, g.restored, g.replaced = map[string]bool{}, map[string]bool{}, map[string]bool{}
	err = g.to.EachSubject(func(s *protocol.Subject, _ []protocol.SubjectVersion) error {
		g.present[s.Key] = true
		return nil
	})
	for i := 0; err == nil && i < len(g.newest.tables); i++ {
		now := &g.newest.tables[i]
		at := slices.IndexFunc(g.from.tables, func(t protocol.Table) bool { return t.Name == now.Name })
		if at >= 0 && now.Placement == protocol.PlacementSplit {
			err = g.table(ctx, from, &g.from.tables[at], now)
		}
	}
	if err != nil {
		return err
	}
	g.report(g.restored, "were since deleted, renamed or joined; they keep their old keys, with their reports of split tables")
	g.report(g.replaced, "are left out, because other subjects now have their keys")
	return g.restoreSubjects(from)
}

// table copies the series of the shard's subjects. If the table was split later, the share has
// those of other shards too.
func (g *graft) table(ctx context.Context, from *store.Store, old, now *protocol.Table) error {
	columns, shard := matchColumns(old, now), g.from.layout.Shard
	values := make([]float64, len(columns))
	return from.EachSeries(old.Number, func(subject string, stamp protocol.Stamp, rows []protocol.Report) error {
		switch {
		case ctx.Err() != nil || g.from.owner(subject) != shard:
			return ctx.Err()
		case !g.present[subject]:
			g.restored[subject] = true
		case g.newest.owner(subject) != shard:
			g.replaced[subject] = true
			return nil
		}
		return commit(g.to, func(b *store.Batch) {
			b.PutStamp(now.Number, subject, stamp)
			for _, r := range rows {
				for i, column := range columns {
					if values[i] = protocol.Missing; 0 <= column && column < len(r.Values) {
						values[i] = r.Values[column]
					}
				}
				r.Subject, r.Values = subject, values
				b.PutRow(now.Number, &r)
			}
		})
	})
}

// matchColumns returns, for each indicator of now, its position in old, or -1.
func matchColumns(old, now *protocol.Table) []int {
	columns := make([]int, len(now.Indicators))
	for i, wanted := range now.Indicators {
		columns[i] = slices.IndexFunc(old.Indicators, func(had protocol.Indicator) bool {
			return had.ID == wanted.ID && !had.Retired && !wanted.Retired
		})
	}
	return columns
}

// restoreSubjects copies the subjects that the newest share lacks. Nothing records whether one was
// deleted or renamed, and leaving out a renamed one would lose its history.
func (g *graft) restoreSubjects(from *store.Store) error {
	numbering, err := g.to.Numbering()
	if err != nil {
		return err
	}
	return from.EachSubject(func(s *protocol.Subject, versions []protocol.SubjectVersion) error {
		if !g.restored[s.Key] {
			return nil
		}
		return commit(g.to, func(b *store.Batch) {
			b.PutSubject(s, versions...)
			if numbering.Epoch != 0 && numbering.Next < store.MaxNumbers {
				b.PutNumber(s.Key, numbering.Next)
				numbering.Next++
				b.PutNumbering(numbering, g.to.Applied())
			}
		})
	})
}

func (g *graft) report(subjects map[string]bool, what string) {
	if keys := slices.Sorted(maps.Keys(subjects)); len(keys) > 0 {
		g.warnf("%d subjects of shard %d %s; the first are %q", len(keys), g.from.layout.Shard, what, keys[:min(len(keys), maxNamed)])
	}
}
