package asof

import (
	"math"
	"strconv"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// DayVote finds the leader of the model.DayCounts of all shards. A day that leads on every shard
// leads overall, so the shards first merge only their leaders, with Fold. Only if these differ do
// they merge their counts, with FoldCounts.
type DayVote struct {
	// earliest and latest bound the leaders of the shards that have one.
	earliest, latest int64
	// subjects is the sum of the leaders' counts.
	subjects int
	// counts is indexed by the day in decimal.
	counts map[string]int
}

// NewDayVote returns the vote of a shard with the given leader. subjects may be 0 if only the day
// is of interest.
func NewDayVote(day int64, subjects int) DayVote {
	if day == model.NoDay {
		return DayVote{earliest: math.MaxInt64, latest: model.NoDay}
	}
	return DayVote{earliest: day, latest: day, subjects: subjects}
}

// Fold merges the leaders of the shards.
func (d *DayVote) Fold(f *partial.Fold) {
	f.Min(&d.earliest)
	f.Max(&d.latest)
	f.Sum(&d.subjects)
}

// Unanimous reports whether the shards have the same leader, so that their counts are not needed.
func (d *DayVote) Unanimous() bool { return d.earliest >= d.latest }

// SetCounts adds this shard's counts to a vote that is not unanimous.
func (d *DayVote) SetCounts(counts model.DayCounts) {
	d.counts = make(map[string]int, len(counts))
	for day, n := range counts {
		d.counts[strconv.FormatInt(day, 10)] = n
	}
}

// FoldCounts merges the counts of the shards.
func (d *DayVote) FoldCounts(f *partial.Fold) { f.Counts(&d.counts) }

// Leader returns the result. Until the counts of a vote that is not unanimous are merged, both
// values are only upper bounds.
func (d *DayVote) Leader() (day int64, subjects int, err error) {
	if len(d.counts) == 0 {
		return d.latest, d.subjects, nil
	}
	counts := make(model.DayCounts, len(d.counts))
	for text, n := range d.counts {
		if day, err = strconv.ParseInt(text, 10, 64); err != nil {
			return model.NoDay, 0, partial.ErrMalformed
		}
		counts[day] = n
	}
	day, subjects = counts.Leader()
	return day, subjects, nil
}
