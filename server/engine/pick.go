package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// pick fills sc.items with a candidate for each subject of the plan that has a report which counts,
// by the value that the page is ranked by. Of a plan that is not of newest reports sc.rows has the
// place of each candidate's report in its series, by Item.Place.
func (p *plan) pick(sc *scratch) error {
	numbers := p.distinctMatches(sc)
	sc.texts = sc.texts[:0]
	switch {
	case !p.Newest:
		if err := p.pickWithin(numbers, sc); err != nil {
			return err
		}
	case p.byHead():
		p.pickHeads(numbers, sc)
	default:
		p.pickNewest(numbers, sc)
	}
	p.rankTexts(sc)
	return nil
}

func (p *plan) distinctMatches(sc *scratch) []uint32 {
	numbers := p.Root.Matching(&p.Set, p.Numbers, &sc.Resolver)
	if !p.Distinct {
		numbers = p.Root.Distinct(&sc.Resolver, numbers)
	}
	return numbers
}

// pickReported is pick for many subjects at a past date, if the caller computes the sort keys. It
// finds the candidates as a screen does, without a search in each series, and leaves sc.rows empty.
func (p *plan) pickReported(sc *scratch) error {
	if sc.Reader.MemoryOnly {
		return ErrNotResident
	}
	c := screen.Condition{Moment: asof.Unlimited(p.Slot, asof.ShareBasis{}), Filter: p.filter, Dates: p.DateRange}
	reported, err := sc.engine.screens.AppendReported(sc.ctx, sc.view(p.Root), &c, sc.Page[:0], p.distinctMatches(sc))
	sc.Page, sc.rows = reported, sc.rows[:0]
	sc.makeRoom(len(reported))
	for i, n := range reported {
		sc.Items = append(sc.Items, rank.Item{Number: n, Place: uint32(i)})
	}
	return err
}

// makeRoom empties the items and makes room for so many candidates. Grown by append, those of
// 347,000 subjects left 28 MB of garbage instead of 6.
func (s *scratch) makeRoom(candidates int) { s.Items = slices.Grow(s.Items[:0], candidates) }

// pickHeads picks by what the newest report says besides its values.
func (p *plan) pickHeads(numbers []uint32, sc *scratch) {
	sc.makeRoom(len(numbers))
	for i, n := range numbers {
		if sum := p.Table.Summary(n); sum.Reports > 0 {
			sc.Items = append(sc.Items, rank.Item{Key: p.headKey(sum.Newest, n, sc), Number: n, Place: uint32(i)})
		}
	}
}

// pickWithin picks by the newest report that passes the filter and lies within the dates.
func (p *plan) pickWithin(numbers []uint32, sc *scratch) error {
	sc.makeRoom(len(numbers))
	sc.rows = slices.Grow(sc.rows[:0], len(numbers))
	guess := series.NoHint
	for len(numbers) > 0 {
		n, err := p.near(numbers, sc)
		if err != nil {
			return err
		}
		numbers = numbers[n:]
		before := len(sc.Items)
		for i := range sc.near {
			c := &sc.near[i]
			if guess = c.Cursor.SearchNear(p.To, guess); i == 0 {
				series.Prefetch(sc.near[1:], guess-1, guess+1)
			}
			if row := c.Cursor.NewestFrom(guess, &p.filter, p.From); row >= 0 {
				c.From = int32(row)
				sc.near[len(sc.Items)-before] = *c
				sc.Items = append(sc.Items, rank.Item{Number: c.Subject, Place: uint32(len(sc.rows))})
				sc.rows = append(sc.rows, uint32(row))
			}
		}
		// Each value is in a cache line of its own that is far away. Read one by one, between the
		// decisions of finding the next report, they took half of a ranking's time.
		items := sc.Items[before:]
		for i := range items {
			near := &sc.near[i]
			if p.byHead() {
				items[i].Key = p.headKey(near.Cursor.Report(int(near.From)), near.Subject, sc)
			} else {
				items[i].Key = p.reportKey(near.Cursor, int(near.From))
			}
		}
		if len(sc.near) == 1 { // an evicted series comes alone
			sc.near[0].Cursor.Release()
		}
	}
	return nil
}

// reportKey returns the sort key of a report, of a page that is ranked by a value or by report
// date.
func (p *plan) reportKey(s series.Cursor, row int) uint64 {
	if p.Column == byReportDate {
		return p.Direction.OfInt(s.Date(row))
	}
	return p.Direction.OfValue(s.Value(row, p.Column))
}

// Most requests rank a short list of subjects by their newest reports. pageOfList does that in
// passes over plain words, with no item made and no subject looked up twice: numbers become sort
// keys packed with their places, and these are sorted. It gives up on the rare page on which a
// subject is listed twice.

// pageOfList returns the page of at most rank.MaxList subjects, ranked by a value of their newest
// reports, and how many have one.
func (p *plan) pageOfList(sc *scratch) (numbers []uint32, n int, ok bool) {
	n = p.Table.PutList(&sc.Sorter, p.Numbers, p.Column, p.Direction)
	sc.Page = slices.Grow(sc.Page[:0], rank.MaxList)
	numbers, ok = sc.Sorter.List(sc.Page, n, p.Page, p.Root.KeyToCompare)
	return numbers, n, ok
}

// pickNewest picks by a value of the newest report.
func (p *plan) pickNewest(numbers []uint32, sc *scratch) {
	sc.Items = p.Table.AppendSortKeys(sc.Items[:0], numbers, p.Column, p.Direction)
}
