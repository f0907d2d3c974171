package engine

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

func (t *tracker) Scope(query protocol.Message) (*impact.Scope, error) {
	rt, sc := t.e.current(), t.e.working(context.Background(), true)
	defer t.e.end(sc)
	catalog := rt.Catalog()
	scope := &impact.Scope{Query: query, Valid: func() bool { return t.e.root.Load().Catalog() == catalog }}
	var reads model.Reads
	var err error
	q, isScreen := query.(*protocol.Screen)
	if isScreen {
		q, err = t.resolveWatched(rt, q, scope)
		scope.Query = q
	} else {
		q, reads, err = rankingAsScreen(rt, sc, query.(protocol.Query))
	}
	if err != nil {
		return nil, err
	}
	s := sc.beginScreen(rt)
	defer s.End()
	more, err := s.Reads(q)
	if err != nil {
		return nil, err
	}
	reads.Add(&more)
	slot, _ := catalog.Find(q.Table) // Reads has found it
	scope.Tables, scope.Shared = reads.Tables, len(reads.Formulas)+len(reads.Ends) > 0
	if reads.HasOthers() {
		scope.Others = t.others(&reads)
		scope.Shared = scope.Shared || q.Params != "" // other values may name other subjects
	}
	scope.Shared = scope.Shared || reads.Sections && q.Topic != "" // former members count on their days
	// With Only, the list of a watch is not its universe: all lists see the same values, but other
	// subjects can change them.
	independent, filtered := s.Independent(q), len(q.Only) > 0
	scope.Shared = scope.Shared || filtered && (!independent || q.TopPerFirst || q.Selection != protocol.Selection{})
	// The tracker follows the newest days only of default report types, and not of split tables.
	needsNewestDays := reads.NeedsNewestDays() || q.Fresh == "" && len(q.Subjects) == 0 && !filtered
	scope.Shared = scope.Shared || needsNewestDays && (len(q.ReportTypes) > 0 || rt.AnyPartial(reads.Tables))
	scope.Separable = q.TopPer == protocol.TopPer{} && (independent || filtered)
	scope.ComparesSpans = s.ComparesSpans(q)
	scope.Covers = t.covers(catalog.Zone(slot), q.Topic, q.Subjects)
	if q.KnownAt.Given { // A delayed screen has the members of an earlier day.
		scope.Shared, scope.Covers = true, nil
	}
	scope.Renamed = func(keys []string) []protocol.Renamed { return t.e.root.Load().Renamed(keys) }
	tables := rt.TableNames(slot, reads.Tables)
	scope.Staleness = func() protocol.Staleness { return t.e.stalenessOf(t.e.observedFeeds(t.e.root.Load()), tables) }
	return scope, nil
}

// resolveWatched fills in the saved screen of a watch, which must not have a fixed date. If the
// screen is delayed, the scope becomes invalid when the day ends.
func (t *tracker) resolveWatched(rt *derived.Root, q *protocol.Screen, scope *impact.Scope) (*protocol.Screen, error) {
	if q.Saved == "" {
		return q, nil
	}
	b := protocol.Backtest{Screen: *q}
	today := func(table *protocol.Table) int64 {
		slot, _ := rt.Catalog().Find(table.Name) // The table is of this catalog.
		zone, sameCatalog := rt.Catalog().Zone(slot), scope.Valid
		day := zone.Day(t.e.now())
		scope.Valid = func() bool { return sameCatalog() && zone.Day(t.e.now()) == day }
		return day
	}
	if err := savedscreen.ResolveBacktest(&b, rt.Catalog().CopyTables(), today); err != nil {
		return nil, err
	}
	if len(b.Dates) > 0 || b.At.Given || b.KnownAt.Given && b.Known != protocol.KnownAtDate {
		return nil, validate.BadRequest("a watch follows the newest data, but saved screen %q has a date", q.Saved)
	}
	return &b.Screen, nil
}

// rankingAsScreen returns the universe and the condition of a ranking, and what its formulas read.
func rankingAsScreen(rt *derived.Root, sc *scratch, q protocol.Query) (_ *protocol.Screen, reads model.Reads, err error) {
	p := plan{TableRef: derived.TableRef{Root: rt}}
	if err = p.resolveNames(q, sc, new(protocol.Result)); err == nil {
		err = p.resolveValues(q, &noChange, sc)
	}
	if err != nil {
		return nil, reads, err
	}
	s := &protocol.Screen{Table: q.Asked().Table, Where: protocol.Condition(q), ReportTypes: q.Asked().ReportTypes}
	if !protocol.LeavesOut(q) {
		s.Fresh = protocol.FreshNone
	}
	s.Topic, s.Subjects = q.Scope()
	return s, p.formulaReads(sc), nil
}

// others returns impact.Scope.Others of a query. The root may be newer than the changes, but if its
// keys differ, the next changes have those attributes.
func (t *tracker) others(reads *model.Reads) func(*impact.Subjects) bool {
	return func(changed *impact.Subjects) bool {
		rt := t.e.root.Load()
		return changed.All || reads.MayRead(&rt.Root, func(n uint32) bool {
			_, found := changed.Keys[rt.Key(n)]
			return found
		})
	}
}

// covers returns impact.Scope.Covers of a universe.
func (t *tracker) covers(zone marketzone.Zone, topic string, subjects []string) func(string) bool {
	if len(subjects) > 0 {
		sorted := slices.Sorted(slices.Values(subjects))
		return func(key string) bool {
			_, found := slices.BinarySearch(sorted, key)
			return found
		}
	}
	if topic == "" {
		return nil
	}
	return func(key string) bool {
		rt := t.e.root.Load()
		n, ok := rt.Find(key)
		if ok && zone.Given() && rt.TimelineOf(n) != nil {
			return slices.Contains(rt.SubjectAt(n, zone.Day(t.e.now())).Topics, topic)
		}
		return ok && slices.Contains(rt.Subject(n).Topics, topic)
	}
}
