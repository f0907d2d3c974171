package engine

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// plan is a query at one moment in which names are numbers and values are checked. Every query
// becomes one, whether it names its subjects, a topic or a selection, and whether it was prepared
// or not. It is made once, and then goes one way:
//
//	resolve.go  query          -> plan
//	leftout.go  plan           -> plan without overdue and delisted subjects, where the query asks for that
//	screen.go   plan           -> plan of those subjects that satisfy a condition, where there is one
//	pick.go     plan           -> candidates: the subjects that have a report which counts, with their sort keys
//	rank        candidates     -> page
//	fill.go     page           -> protocol.Result
//
// A plan that is grouped by subject or by day (groups.go) or that shows whole rows (rows.go) goes
// the same way group by group.
//
// Whatever else decides which candidates remain belongs at the end of pick: there each candidate's
// report is known, and none is ranked yet. formulas.go adds the values of formulas.
type plan struct {
	derived.TableRef
	view
	model.Selection
	derived.Order
	reports
	grouping grouping
	kept     *Prepared    // caches the order of the list, or nil
	prices   *priceReader // takes the rows of a period in place of the result, or nil
	named    int          // The query names this many subjects.
	whole    bool         // The query asks for all rows; see protocol.AsksForAll.
	today    int64        // see day; 0 = the clock was not read yet
	now      int64        // See time. It is 0 until the clock is read.

	asFiled        bool            // see protocol.Period.AsFiled
	omitsInherited bool            // see protocol.Period.OmitInherited
	shares         asof.ShareBasis // see adjusted.go

	// Of a job (splitranking.go).
	dayPages map[int64]rank.Page // in place of Page, in a ranking by day
}

// grouping is how the rows of an answer are put together.
type grouping uint8

const (
	ranked    grouping = iota // one row for each subject, ranked and paged
	bySubject                 // all reports that count of each subject
	byDay                     // one row for each subject and day, each day ranked and paged
	wholeRow                  // one subject with all columns
	wholeRows                 // subjects with all columns, paged
)

// view is a protocol.View without its table, resolved.
type view struct {
	columns []int
	first   int  // column of the first asked id, or what stands for a row field
	more    bool // the query asks whether rows follow after its page
	filter  series.Filter
}

// reports says which reports count, of those that pass the filter.
type reports struct {
	model.DateRange
	days []int64 // only of these UTC days, newest first; nil = all
	most int     // of one subject; the newest
}

// query answers a query at one moment.
func (e *Engine) query(rt *derived.Root, sc *scratch, q protocol.Query, r *protocol.Result) error {
	p := plan{TableRef: derived.TableRef{Root: rt}}
	if err := p.resolveNames(q, sc, r); err != nil {
		return err
	}
	return p.answer(q, &noChange, sc, r)
}

// noChange is the change of a query that was not prepared.
var noChange protocol.Change

// answer answers a query, or a changed one, whose names are resolved.
func (p *plan) answer(q protocol.Query, c *protocol.Change, sc *scratch, r *protocol.Result) error {
	if err := p.resolveValues(q, c, sc); err != nil {
		return err
	}
	if p.Root.Share() != nil {
		if err := p.checkLocal(q, sc); err != nil {
			return err
		}
	}
	if protocol.LeavesOut(q) && !p.Empty {
		if err := p.leaveOut(q, c, sc, nil); err != nil {
			return err
		}
	}
	if protocol.WantsNotices(q) {
		return p.checkWhole(r, p.answerWithNotices(q, c, sc, r))
	}
	return p.checkWhole(r, p.answerResolved(q, c, sc, r))
}

// checkWhole returns the error of a query that has run, or else rejects a query for all rows whose
// result has only some.
func (p *plan) checkWhole(r *protocol.Result, err error) error {
	switch {
	case err != nil || !p.whole:
		return err
	case r.With&protocol.WithMore != 0:
		return protocol.TooManyRows()
	}
	return protocol.CheckWhole(p.Offset, r.Total)
}

// answerResolved answers a query whose plan is complete.
func (p *plan) answerResolved(q protocol.Query, c *protocol.Change, sc *scratch, r *protocol.Result) (err error) {
	if protocol.Condition(q) != "" {
		err = p.satisfy(q, c, sc, nil)
	}
	if err != nil || p.Empty {
		return err
	}
	return p.answerMatches(q, c, sc, r)
}

// answerMatches answers a query whose subjects satisfy its condition.
func (p *plan) answerMatches(q protocol.Query, c *protocol.Change, sc *scratch, r *protocol.Result) error {
	if p.Root.Catalog().HasFormulas(p.Slot) && p.findFormulas(&sc.formulas.Evaluation, p.columns) {
		return p.answerWithFormulas(q, c, sc, r)
	}
	switch p.grouping {
	case ranked:
		return p.answerRanked(sc, r)
	case bySubject:
		return p.answerBySubject(sc, r)
	case byDay:
		return p.answerByDay(sc, r)
	case wholeRow:
		return p.answerRow(q.(*protocol.Get), sc, r)
	}
	return p.answerRows(sc, r)
}

// answerRanked answers the page of a ranking.
func (p *plan) answerRanked(sc *scratch, r *protocol.Result) error {
	in, err := p.useAsOfView(sc)
	if err != nil {
		return err
	}
	return p.rankIn(in, sc, r)
}

// rankIn is answerRanked for a plan that sees a view, or none.
func (p *plan) rankIn(in *derived.AsOfView, sc *scratch, r *protocol.Result) error {
	if p.Newest && !p.byHead() {
		numbers, n, ok, err := p.quickPage(in, sc)
		if err != nil {
			return err
		}
		if ok {
			p.follow(n, r)
			return p.fillNewest(numbers, sc, r)
		}
	}
	if err := p.pick(sc); err != nil {
		return err
	}
	_, err := p.fillBest(sc, r)
	return err
}

// fillBest ranks the candidates, fills in the page and returns it.
func (p *plan) fillBest(sc *scratch, r *protocol.Result) (items []rank.Item, err error) {
	p.follow(len(sc.Items), r)
	if p.Sorted {
		items = sc.Sorter.Sorted(sc.Items, p.Page)
	} else {
		items = sc.Sorter.Unsorted(sc.Items, p.Page, p.Root.KeyToCompare)
	}
	if p.Newest {
		return items, p.fillNewest(sc.pageOf(items), sc, r)
	}
	return items, p.fillPicked(items, sc, r)
}

// quickPage returns the page of a ranking by the newest values, and of how many subjects, where
// that takes no candidates: from a sorted index, from the order that a prepared query keeps, from
// the ranks of its subjects, or of a short list. ok is false where there is no quick way.
func (p *plan) quickPage(in *derived.AsOfView, sc *scratch) (numbers []uint32, n int, ok bool, err error) {
	switch {
	case p.Set.Topic != "":
		index, err := sc.engine.derived.Index(p.TableRef, in, &p.Selection, p.Column, &sc.Session)
		if index == nil {
			return nil, 0, false, err
		}
		sc.Page = index.Page(sc.Page[:0], p.Root, p.Table, &p.Order)
		return sc.Page, index.Count(), true, nil
	case p.kept != nil && in == nil: // its orders are those of the newest reports
		if numbers, n, ok = p.kept.page(p, sc); !ok {
			numbers, n, ok = sc.engine.derived.PageByRanks(p.TableRef, in, &p.Order, p.Numbers, &sc.Session)
		}
	case (!p.Sorted || in.HasFormulas()) && len(p.Numbers) <= rank.MaxList:
		if numbers, n, ok = sc.engine.derived.PageByRanks(p.TableRef, in, &p.Order, p.Numbers, &sc.Session); !ok {
			numbers, n, ok = p.pageOfList(sc)
		}
	}
	return numbers, n, ok, nil
}

// follow notes in a result that rows follow after its page, where the query asks for that: n rows
// are paged.
func (p *plan) follow(n int, r *protocol.Result) {
	if p.cuts(n) {
		r.With |= protocol.WithMore
	}
}

// cuts reports whether the query asks if rows follow after its page, and some of n do.
func (p *plan) cuts(n int) bool { return p.more && n > p.Limit && n-p.Limit > p.Offset }

// useAsOfView lets a plan that is not of the newest reports see those of an as-of view as if they
// were, if there is the right one or it is worth building. It returns that view, or nil.
func (p *plan) useAsOfView(sc *scratch) (in *derived.AsOfView, err error) {
	switch {
	case p.Newest:
	case p.Set.Topic == "":
		in, err = sc.engine.derived.AsOfForList(p.TableRef, &p.filter, &p.DateRange, len(p.Numbers), &sc.Session)
	default:
		in, err = sc.engine.derived.AsOf(p.TableRef, &p.filter, &p.DateRange, len(p.Numbers), &sc.Session)
	}
	p.see(in)
	return in, err
}

// see lets a plan see an as-of view, if there is one, as if it were of the newest reports.
func (p *plan) see(in *derived.AsOfView) {
	if in != nil {
		p.Table, p.Newest = in.Table, true
	}
}
