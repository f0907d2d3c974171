package engine

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// SetStaleness tells the engine how to learn that its node is behind, for notices and watches. It
// is for the node, and must precede all queries. The log may already be applying writes.
func (e *Engine) SetStaleness(of func(now time.Time) protocol.Staleness) { e.staleness.Store(&of) }

func (e *Engine) nodeStaleness() protocol.Staleness {
	of := e.staleness.Load()
	if of == nil || *of == nil {
		return protocol.Staleness{}
	}
	return (*of)(time.Now())
}

// stalenessOf judges the newest data of the named tables, and returns the first cause of a delay. A
// node that is behind cannot judge their feeds.
func (e *Engine) stalenessOf(feeds []protocol.Feed, tables []string) protocol.Staleness {
	node := e.nodeStaleness()
	if !node.IsStale() {
		return cmp.Or(feedstate.Staleness(feeds, tables, e.now()), delays.Late(e.LateTables(), tables))
	}
	if earlier := feedstate.Staleness(feeds, tables, node.Since); earlier.IsStale() {
		node.Since = min(node.Since, earlier.Since)
	}
	return node
}

// LateTables returns the tables that lack expected data. The caller must not change the list.
// It is for the node.
func (e *Engine) LateTables() []protocol.TableDelay { return e.calendars.Verdicts().Late }

// tableDelays returns the verdict on each table of a root. An unused table is never delayed.
func (e *Engine) tableDelays(rt *derived.Root) (all []protocol.TableDelay) {
	feeds := e.observedFeeds(rt)
	for slot := range rt.Slots() {
		if t := rt.Catalog().Table(slot); t != model.DeletedTable {
			delay := protocol.TableDelay{Number: t.Number, Table: t.Name}
			if !isUnusedBuiltIn(rt, slot) {
				delay.Stale = e.stalenessOf(feeds, []string{t.Name})
			}
			all = append(all, delay)
		}
	}
	slices.SortFunc(all, func(a, b protocol.TableDelay) int { return cmp.Compare(a.Number, b.Number) })
	return all
}

// builtInTables has the names of the tables in conf/catalog.ini, by their numbers.
var builtInTables = map[uint32]string{1: "finance", 2: "table2", 3: "table3"}

// isUnusedBuiltIn reports whether a table exists only because each new node has it. A calendar or a
// feed shows that somebody expects reports, and other shards may have those of a split table.
func isUnusedBuiltIn(rt *derived.Root, slot int) bool {
	t := rt.Catalog().Table(slot)
	if builtInTables[t.Number] != t.Name || rt.Table(slot).ReportCount() > 0 || len(t.Calendars) > 0 || rt.Partial(slot) {
		return false
	}
	return !slices.ContainsFunc(rt.Feeds(), func(f protocol.Feed) bool { return f.Table == t.Name })
}

// Delayed reports whether a feed delays its table, or a table is late. It is for the node.
func (e *Engine) Delayed() bool {
	feeds := e.observedFeeds(e.root.Load())
	return len(e.LateTables()) > 0 || len(feeds) > 0 && feedstate.AnyDelays(feeds, e.now())
}

// cachedBoard is a board with all that it depends on.
type cachedBoard struct {
	state boardState
	board *delays.Board
}

type boardState struct {
	epoch, applied, verdicts uint64
	now                      int64
	behind                   bool
}

// Delays returns which requests see a stopped feed or late data, or nil if none does. It is for the
// node.
func (e *Engine) Delays() *delays.Board {
	if !e.Delayed() {
		return nil
	}
	rt := e.root.Load()
	state := boardState{rt.Epoch(), rt.Applied(), e.calendars.Verdicts().Version, e.now(), e.nodeStaleness().IsStale()}
	cached := e.board.Load()
	if cached == nil || cached.state != state {
		cached = &cachedBoard{state, delays.NewBoard(e.Catalog().Tables, e.Feeds())}
		e.board.Store(cached)
	}
	return cached.board
}

// AppendClockState appends all that the clock decides about the result of a screen at the returned
// index. ok is false while the node is behind. It is for the node's reply cache.
func (e *Engine) AppendClockState(dst []byte) (_ []byte, applied uint64, ok bool) {
	rt, now := e.root.Load(), e.now()
	dst = binary.AppendUvarint(dst, rt.Epoch()) // a repair or new settings can change results at one index
	verdicts := e.calendars.Verdicts()
	dst = binary.AppendUvarint(dst, verdicts.Version)
	for i := range verdicts.Late {
		if slot, found := rt.Catalog().Find(verdicts.Late[i].Table); found {
			dst = binary.AppendVarint(dst, delays.CalendarDay(rt.Catalog().Table(slot), now))
		}
	}
	dst = binary.AppendVarint(dst, protocol.DayStart(now))
	for _, day := range rt.Catalog().ZoneDays(now) {
		dst = binary.AppendVarint(dst, day)
	}
	return feedstate.AppendProblems(dst, e.observedFeeds(rt), now), rt.Applied(), !e.nodeStaleness().IsStale()
}

// outset is the moment at which a query began, by which its notices judge its root. Neither the
// heartbeats that arrive during a long query nor a recovery of the node change that root.
type outset struct {
	now  int64 // 0 = not noted
	node protocol.Staleness
	late []protocol.TableDelay
}

// note records the present moment, unless an earlier part of the query has recorded its own.
func (o *outset) note(e *Engine) {
	if o.now == 0 {
		*o = outset{now: e.now(), node: e.nodeStaleness(), late: e.LateTables()}
	}
}
