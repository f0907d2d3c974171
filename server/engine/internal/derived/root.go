package derived

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Root is what the engine publishes: the data at one log index, and the views derived from
// it.
type Root struct {
	model.Root
	indexes   *sortedIndexes // of newest reports
	asOfViews *asOfViews
	ranks     rankColumns
	rows      rowCaches
}

// NewRoot returns a root without views.
func NewRoot(data *model.Root) *Root { return &Root{Root: *data} }

// HasViews reports whether there is any derived view.
func (r *Root) HasViews() bool {
	return r.indexes.len()+r.asOfViews.len()+r.ranks.len()+len(r.rows) > 0
}

// Counts returns the number of views of each kind. Those of as-of views are included.
func (r *Root) Counts() (indexes, asOf, ranks, rows int) {
	indexes, ranks = r.indexes.len(), r.ranks.len()
	for _, p := range r.asOfViews.all() {
		indexes, ranks = indexes+p.indexes.len(), ranks+p.ranks.len()
	}
	return indexes, r.asOfViews.len(), ranks, len(r.rows)
}

// HasIndex reports whether a set has a sorted index of a column for the reports that count.
func (r *Root) HasIndex(slot int, f *series.Filter, dates *model.DateRange, set model.SubjectSet, column int) bool {
	have := r.indexes
	if !dates.Newest {
		key, ok := newAsOfKey(slot, &f.TypeChoice, asof.LimitsOf(f, dates))
		in := r.asOfViews.find(&key)
		if !ok || in == nil {
			return false
		}
		have = in.indexes
	}
	return have.find(&indexKey{SubjectSet: set, slot: slot, column: column}) != nil
}

// CanHaveIndex reports whether there is a sorted index or an as-of view.
func (r *Root) CanHaveIndex() bool { return r.indexes.len()+r.asOfViews.len() > 0 }

// FindAsOf returns the as-of view for a filter and dates, or nil. It builds none.
func (r *Root) FindAsOf(slot int, f *series.Filter, dates *model.DateRange) *AsOfView {
	if key, ok := newAsOfKey(slot, &f.TypeChoice, asof.LimitsOf(f, dates)); ok {
		return r.asOf(&key)
	}
	return nil
}

// PrefetchRanks prefetches the header of the rank column that a list is likely to use.
func (r *Root) PrefetchRanks(slot int, p *Order) {
	c := r.ranks.find(&rankKey{slot, p.Column, p.Direction})
	if c == nil {
		c = r.ranks.find(&rankKey{slot, p.Column, rank.Ascending})
	}
	c.prefetch()
}

// Session is the working memory of one query.
type Session struct {
	Reader series.Reader // if it is MemoryOnly, the query does not wait for views either
	Waited bool          // the query has waited for a view, or must not: it builds no further one
	Sorter rank.Sorter
	Items  []rank.Item
	Page   []uint32 // subjects of the page
	model.Resolver

	firstUses []uint64 // These are the hashes of the views that only this query has asked for.

	unranked uint // lists that were ranked without a rankColumn
	settled  uint // lists in which subjects shared a rank
	unseen   uint // lists that were ranked without an as-of view
}

// TableRef is a table at one moment: its newest reports, or those that an as-of view shows.
type TableRef struct {
	Root  *Root
	Slot  int
	Table *model.Table
}

// Order says how candidates are ranked, and which of them are shown.
type Order struct {
	Column    int // or what stands for a row field (rowfield.go)
	Direction rank.Direction
	rank.Page
}
