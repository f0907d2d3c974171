package engine

import (
	"math/rand/v2"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
)

// IndexAll lets the first ranking of any topic build a sorted index, and an as-of view if need be.
func (e *Engine) IndexAll() { e.derived.BuildEagerly() }

// ScreenChunks lets every screen read chunks, and so derived columns and the time index, however
// few subjects it asks. The index caches every function that it can, and loses parts at random.
func (e *Engine) ScreenChunks() {
	e.screens.AlwaysUseChunks()
	e.screens.AlwaysAdmitResults()
	e.screens.AlwaysFillSheets()
	e.screens.AlwaysUpdateLivePages()
	rnd := rand.New(rand.NewPCG(1, 2))
	e.screens.TimeIndex().DropOnLookup(func() bool { return rnd.IntN(100) == 0 })
}

// UsedCaches returns the caches that have served a query.
func (e *Engine) UsedCaches() caches.Set { return e.switches.Used() }

// LiveUpdates returns how many results of live pages were decided by their changed subjects.
func (e *Engine) LiveUpdates() int { return e.screens.LiveUpdates() }

// DropTimeIndex frees all parts of the time index.
func (e *Engine) DropTimeIndex() {
	e.screens.TimeIndex().Age()
	e.screens.TimeIndex().Age()
}

// GrowTimeIndex lets the time index grow with its tables, as on a machine of eight times the size.
func (e *Engine) GrowTimeIndex(bytes int) { e.screens.TimeIndex().GrowTo(bytes) }

// TimeIndexBytes returns the memory of the time index.
func (e *Engine) TimeIndexBytes() int { return e.screens.TimeIndex().Bytes() }

// WithBlockRows returns options with which a block of history has so many reports.
func (o Options) WithBlockRows(rows int) Options {
	o.blockRows = rows
	return o
}

// WithDraftBytes returns options with which a write may exceed the history limit by so many bytes.
func (o Options) WithDraftBytes(bytes int) Options {
	o.draftBytes = bytes
	return o
}

// AlwaysAppendParts makes imports extend even short lists of created reports by parts.
func (e *Engine) AlwaysAppendParts() { e.writer.AlwaysAppendParts() }

// SetClock replaces the clock of the machine.
func (e *Engine) SetClock(now func() time.Time) { e.clock = now }

// KeptOrders returns how many orders of its list a prepared ranking keeps.
func (p *Prepared) KeptOrders() int {
	if kept := p.orders.Load(); kept != nil {
		return len(kept.orders)
	}
	return 0
}

// ColumnViews returns how many columns of chunks are kept for screens.
func (e *Engine) ColumnViews() int {
	n, _, _ := e.screens.CacheCounts()
	return n
}

// ForgottenViews returns how many views of derived columns are kept that nobody finds any more.
func (e *Engine) ForgottenViews() int {
	_, n, _ := e.screens.CacheCounts()
	return n
}

// DerivedColumns returns how many derived columns there are, with or without values.
func (e *Engine) DerivedColumns() int {
	_, _, n := e.screens.CacheCounts()
	return n
}

// Distant reports whether queries of the first table ask memory for what they are going to read.
func (e *Engine) Distant() bool { return e.root.Load().Table(0).Distant() }

// CacheRows builds the row cache of the first table now, and returns what offers it.
func (e *Engine) CacheRows() (offer func()) {
	rt := e.root.Load()
	at := derived.TableRef{Root: rt, Slot: 0, Table: rt.Table(0)}
	return e.derived.BuildRowCache(at, e.derived.Limit(rt.SubjectLimit()))
}

// HoldApply keeps writes and derived views out until the function that it returns is called.
func (e *Engine) HoldApply() (release func()) {
	e.applying.Lock()
	return e.done
}

// ReadsRowCache reports whether the page that was found is read from a row cache.
func (l *Lists) ReadsRowCache() bool { return l.cached.from != nil }

// LimitUndo lowers the bytes that are kept to undo one import.
func (e *Engine) LimitUndo(bytes int) { e.writer.LimitUndo(bytes) }

// LimitStep lowers the work of a step of a long write.
func (e *Engine) LimitStep(work int) { e.writer.LimitStep(work) }

// Compared returns how many reports log entries have compared with the lists of imports.
func (e *Engine) Compared() int { return e.writer.Compared() }

// ForgetSearchIndex makes the next search the first one.
func (e *Engine) ForgetSearchIndex() { e.searchIndex.chunks = nil }

// LimitKeptBytes lowers the memory limit of the roots that nobody holds.
func (e *Engine) LimitKeptBytes(bytes int) { e.kept.maxBytes = bytes }

// CachedBytes returns the memory of the columns of screens, and that of the derived views.
func (e *Engine) CachedBytes() (columns, views int) {
	return e.screens.CachedBytes(), e.root.Load().ViewBytes()
}
