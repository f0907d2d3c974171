package engine

import (
	"context"
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// tracker implements impact.Tracker. It compares each root with the previous one, so it needs to
// know nothing of the kinds of writes, and sees a change that a later write undoes.
type tracker struct {
	e        *Engine
	changed  chan struct{}    // of capacity 1
	applying []protocol.Entry // guarded by Engine.applying
	journal  journal

	mu        sync.Mutex // held while a root is stored, so that changes never lags behind queries
	recording bool
	days      []int64 // of the last Take: in each market zone, and in UTC
	changes   impact.Changes
}

// Tracker returns the record of changes for the watches of a node. It is not for other programs.
func (e *Engine) Tracker() impact.Tracker { return &e.tracker }

func (t *tracker) Changed() <-chan struct{} { return t.changed }

func (t *tracker) Take() impact.Changes {
	now := t.e.now()
	rt := t.e.current() // dated attributes may have taken effect
	days := append(rt.Catalog().ZoneDays(now), protocol.DayStart(now))
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.changes
	c.Index, c.Everything = t.e.Applied(), c.Everything || !t.recording || !slices.Equal(days, t.days)
	t.changes, t.recording, t.days = impact.Changes{}, true, days
	return c
}

func (t *tracker) Pause() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.changes, t.recording = impact.Changes{}, false
}

// store makes next the root of queries, and records what that changes.
func (t *tracker) store(next *derived.Root) {
	t.mu.Lock()
	defer t.mu.Unlock()
	old := t.e.root.Load()
	switch t.e.storeRoot(next); {
	case !t.recording:
		return
	case t.changes.Everything || old.Epoch() != next.Epoch() || old.Catalog() != next.Catalog() || old.HiddenVersion() != next.HiddenVersion():
		t.changes = impact.Changes{Everything: true}
	case old.Draft() == next.Draft() && old.Applied() == next.Applied(): // only a view was adopted
		return
	default:
		t.compare(&old.Root, &next.Root)
	}
	select {
	case t.changed <- struct{}{}:
	default:
	}
}

// currentJournal returns the journal once it has the changes of every root that queries can see.
func (t *tracker) currentJournal() screen.Journal {
	t.mu.Lock()
	defer t.mu.Unlock()
	return &t.journal
}

// compare records the differences between two roots with one catalog.
func (t *tracker) compare(old, next *model.Root) {
	c := &t.changes
	for _, n := range slices.AppendSeq(model.RedatedSince(old, next), model.ReplacedSubjects(old, next)) {
		addKeys(&c.Attributes, old, n)
		addKeys(&c.Attributes, next, n)
		// A former key that several subjects have names none, so a subject that gains or loses one
		// can take another out of a universe, or bring it back.
		for _, key := range slices.Concat(old.FormerKeysOf(n), next.FormerKeysOf(n)) {
			for _, holder := range next.FormerHolders(key) {
				addKeys(&c.Attributes, next, holder)
			}
		}
		// A query that names a kind of tag fails once no subject has it.
		for _, kind := range tagKinds(old, n) {
			c.Everything = c.Everything || !slices.Contains(tagKinds(next, n), kind)
		}
	}
	const memoryOnly = true
	sc := t.e.working(context.Background(), memoryOnly)
	defer t.e.end(sc)
	history := &sc.Reader
	var replaced []journalEntry
	for slot := range next.Slots() {
		numbers := slices.Collect(model.ReplacedSeries(old.Table(slot), next.Table(slot)))
		if len(numbers) == 0 {
			continue
		}
		written := c.In(slot)
		for _, n := range numbers {
			addKeys(written, next, n)
		}
		// The newest day decides which other subjects are overdue. For split tables, see the scope.
		written.All = written.All || !next.Partial(slot) && slices.ContainsFunc(t.days, func(today int64) bool {
			moment := presentIn(next, slot, today)
			return moment.MovesNewestDay(old, next, history, slot, series.TypeChoice{})
		})
		replaced = append(replaced, journalEntry{next.Draft(), slot, numbers})
	}
	t.journal.add(old.Draft(), next.Draft(), replaced)
	if next.HasPartial() && old.Applied() != next.Applied() {
		for _, entry := range t.applying {
			for _, w := range entry.Writes {
				t.addForeign(next, w)
			}
		}
	}
}

// presentIn returns the moment of a watch on a table, on the day that begins at the time today.
func presentIn(rt *model.Root, slot int, today int64) asof.Moment {
	var none protocol.Instant
	return asof.OfRanking(rt.Catalog(), slot, none, none, asof.Clock{Now: today, Today: today})
}

// addKeys adds all keys by which a watch may list a subject.
func addKeys(to *impact.Subjects, rt *model.Root, n uint32) {
	to.Add(rt.Key(n))
	for _, key := range rt.FormerKeysOf(n) {
		to.Add(key)
	}
}

// tagKinds returns the kinds of tags that a subject has on any day.
func tagKinds(rt *model.Root, n uint32) (kinds []string) {
	if rt.LookupSubject(n) == nil {
		return nil
	}
	for _, state := range rt.Timeline(n).States() {
		for _, tag := range state.Tags {
			if !slices.Contains(kinds, tag.Kind) {
				kinds = append(kinds, tag.Kind)
			}
		}
	}
	return kinds
}

// addForeign records what a write may change on other shards, which no root of this one shows.
func (t *tracker) addForeign(rt *model.Root, w *protocol.Write) {
	put, removals := w.Put, []protocol.Removal(nil)
	if w.Feed != nil {
		put, removals = &w.Feed.Put, w.Feed.Removals
	}
	if put == nil {
		t.changes.Everything = t.changes.Everything || w.Subjects == nil
		return
	}
	slot, ok := rt.Catalog().Find(put.Table)
	if !ok || !rt.Partial(slot) {
		return
	}
	written := t.changes.In(slot)
	if rt.Catalog().Table(slot).Keep != "" { // any subject's reports may expire
		written.All = true
	}
	add := func(key string) {
		if n, ok := rt.Find(key); ok {
			addKeys(written, rt, n) // the write's own strings are borrowed
		}
	}
	for i := range put.Reports {
		add(put.Reports[i].Subject)
	}
	for i := range removals {
		add(removals[i].Subject)
	}
}
