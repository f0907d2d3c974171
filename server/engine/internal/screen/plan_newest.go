package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// The age of a report counts from the newest day of a table, which in a split table depends on
// all shards. This file holds the stage at which the shards agree on these days. A screen at one
// date usually needs no stage, because its coordinator sends the days with the request; see
// Share.FixNewestDays.

// maxSharedDates is the number of dates whose newest days take one stage.
const maxSharedDates = 256

// agreeOnNewestDays makes sure that u.Share has the newest days that a program may need at u's
// point in time. A query at many dates also gets those of its next dates, which saves their round
// trips.
func (p Plan) agreeOnNewestDays(u *universe, reads *model.Reads) error {
	own := u.reader.Own()
	readsOthers := len(reads.Formulas) > 0 || slices.ContainsFunc(reads.Tables, func(slot int) bool { return slot != own })
	if p.Shards == nil || u.reader.AgesFromDay() || !readsOthers && !u.scope.drops.overdue {
		return nil
	}
	slots := slices.DeleteFunc(u.Root.PartialSlots(append([]int{own}, reads.Tables...)), u.Root.Catalog().HoldsEvents)
	lacking := slices.ContainsFunc(slots, func(slot int) bool {
		_, ok := u.Share.newestDay(&u.reader, u.reader.Table(slot))
		return !ok
	})
	if !lacking {
		return nil
	}
	var keys []newestKey
	var votes []asof.DayVote
	u.eachSharedTable(slots, func(r *pit.Reader, t *pit.Table) {
		keys, votes = append(keys, newestKeyOf(r, t)), append(votes, asof.NewDayVote(u.localNewestDay(r, t), 0))
	})
	if err := u.reader.Failure(); err != nil {
		return err
	}
	if err := p.Shards.Share("overdue", foldEach(votes, (*asof.DayVote).Fold)); err != nil {
		return err
	}
	if slices.ContainsFunc(votes, func(v asof.DayVote) bool { return !v.Unanimous() }) {
		if err := p.recount(u, slots, votes); err != nil {
			return err
		}
	}
	if u.Share.newestDays == nil {
		u.Share.newestDays = map[newestKey]int64{}
	}
	if t := u.dates.timeline; t != nil {
		// The days of earlier dates are no longer needed.
		for key := range u.Share.newestDays {
			if key.moment.At() != u.reader.At() {
				delete(u.Share.newestDays, key)
			}
		}
	}
	for i, key := range keys {
		day, _, err := votes[i].Leader()
		if err != nil {
			return err
		}
		u.Share.newestDays[key] = day
	}
	return nil
}

// recount merges the counts of the votes on which the shards differ.
func (p Plan) recount(u *universe, slots []int, votes []asof.DayVote) error {
	next := 0
	u.eachSharedTable(slots, func(r *pit.Reader, t *pit.Table) {
		if vote := &votes[next]; !vote.Unanimous() {
			search := t.DaySearch()
			counts, err := search.Count()
			r.Fail(err)
			vote.SetCounts(counts)
		}
		next++
	})
	if err := u.reader.Failure(); err != nil {
		return err
	}
	return p.Shards.Share("recount", foldEach(votes, (*asof.DayVote).FoldCounts))
}

// foldEach returns the partial.Value that merges each of some votes.
func foldEach(votes []asof.DayVote, fold func(*asof.DayVote, *partial.Fold)) partial.Value {
	return func(f *partial.Fold) {
		for i := range votes {
			fold(&votes[i], f)
		}
	}
}
