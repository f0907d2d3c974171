package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// An application that pages through a watch list, or sorts it by one field and then another,
// executes one prepared ranking again and again between two writes. listOrders keeps the orders of
// its list at one moment, so that such a page is filled in at once: two thirds of what the
// execution cost otherwise were spent on ranking (1.1 us to 0.37, BenchmarkQuery).
//
// It holds numbers only, so that it keeps no old root in memory.
type listOrders struct {
	moment moment
	orders []listOrder
}

// moment names the state of a root. Roots of one moment answer alike.
type moment struct{ epoch, applied uint64 }

func stateOf(r *derived.Root) moment { return moment{r.Epoch(), r.Applied()} }

// listOrder is all subjects of a list that have a report, ranked.
type listOrder struct {
	column    int // or byReportDate
	direction rank.Direction
	numbers   []uint32
}

const (
	// maxListOrders is how many orders of a list are kept: those of eight fields, both ways. When
	// there are more it begins anew.
	maxListOrders = 16
	// maxOrderedList is how many subjects a list may have for its orders to be kept.
	maxOrderedList = 1024
)

// listOrderBytes is what the kept orders of a list of so many subjects take at most.
func listOrderBytes(subjects int) int {
	if subjects > maxOrderedList {
		return 0
	}
	return maxListOrders * (4*subjects + 48)
}

// page returns the page of a plan of this query, by the newest values, and of how many subjects. ok
// is false if the order is not kept and not worth it.
func (p *Prepared) page(q *plan, sc *scratch) (numbers []uint32, n int, ok bool) {
	if len(q.Numbers) > maxOrderedList || !q.Root.Switches().On(caches.ListOrders) {
		return nil, 0, false
	}
	now := stateOf(q.Root)
	kept := p.orders.Load()
	if kept == nil || kept.moment != now {
		kept = nil
	}
	numbers, ok = kept.find(&q.Order)
	if ok {
		q.Root.Switches().NoteUse(caches.ListOrders)
	} else {
		if p.asked.Swap(now.applied) != now.applied { // a list that is ranked once between two writes is not worth it
			return nil, 0, false
		}
		numbers = q.rankAll(sc)
		p.orders.Store(kept.with(now, listOrder{q.Column, q.Direction, numbers}))
	}
	return rank.Cut(q.Page, numbers), len(numbers), true
}

// find returns the order that a page is of. k may be nil.
func (l *listOrders) find(p *derived.Order) (numbers []uint32, ok bool) {
	if l == nil {
		return nil, false
	}
	for i := range l.orders {
		if o := &l.orders[i]; o.column == p.Column && o.direction == p.Direction {
			return o.numbers, true
		}
	}
	return nil, false
}

// with returns k, which may be nil, with another order of the same moment.
func (l *listOrders) with(at moment, o listOrder) *listOrders {
	next := &listOrders{moment: at}
	if l != nil && len(l.orders) < maxListOrders {
		next.orders = slices.Clone(l.orders)
	}
	next.orders = append(next.orders, o)
	return next
}

// rankAll returns all subjects of a sorted list that have a report, as the page ranks them.
func (p *plan) rankAll(sc *scratch) []uint32 {
	p.pickNewest(p.Numbers, sc)
	return slices.Clone(sc.pageOf(sc.Sorter.Sorted(sc.Items, rank.Page{Limit: len(sc.Items)})))
}
