package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// The age of a report counts from the newest day of a table, and in a split table any shard may
// have that day. This file holds the stage at which the shards agree on these days. A screen at one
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
	slots := u.Root.PartialSlots(append([]int{own}, reads.Tables...))
	lacking := slices.ContainsFunc(slots, func(slot int) bool {
		_, ok := u.Share.newestDay(&u.reader, u.reader.Table(slot))
		return !ok
	})
	if !lacking {
		return nil
	}
	var keys []newestKey
	var days []int64
	add := func(r *pit.Reader) {
		for _, slot := range slots {
			t := r.Table(slot)
			keys, days = append(keys, newestKeyOf(r, t)), append(days, u.localNewestDay(r, t))
		}
		u.reader.Fail(r.Failure())
	}
	add(&u.reader)
	if t := u.dates.timeline; t != nil && t.screens != nil {
		var later pit.Reader
		later.Start(u.ctx, u.Root, u.History, nil)
		defer later.End()
		for date := t.now + 1; date < min(t.now+maxSharedDates, len(t.dates)); date++ {
			u.moveToScreen(&later, own, new(t.screens.Single(date)))
			add(&later)
		}
	}
	if err := u.reader.Failure(); err != nil {
		return err
	}
	err := p.Shards.Share("overdue", func(f *partial.Fold) {
		for i := range days {
			f.Max(&days[i])
		}
	})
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
		u.Share.newestDays[key] = days[i]
	}
	return err
}
