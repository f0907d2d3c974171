package scatter

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// shareEnds is the stage at which all shards learn the last day of the split tables in which a
// request looks ahead. The tables are in the order of the request's text.
func (j *Job) shareEnds(reads *model.Reads) error {
	if !j.Root.AnyPartial(reads.Ends) {
		return nil
	}
	days := map[int]int64{}
	for _, slot := range reads.Ends {
		days[slot] = screen.NewestDay(j.Root.Table(slot))
	}
	err := j.Shards.Share("ends", func(f *partial.Fold) {
		for _, slot := range reads.Ends {
			day := days[slot]
			f.Max(&day)
			days[slot] = day
		}
	})
	j.replaceData(j.Root.WithEnds(days))
	return err
}
