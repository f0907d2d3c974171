package engine

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// shareEnds is the stage at which all shards learn the last day of the split tables in which a
// request looks ahead. The tables are in the order of the request's text.
func (j *job) shareEnds(reads *model.Reads) error {
	if !j.root.AnyPartial(reads.Ends) {
		return nil
	}
	days := map[int]int64{}
	for _, slot := range reads.Ends {
		days[slot] = screen.NewestDay(j.root.Table(slot))
	}
	err := j.x.Share("ends", func(f *partial.Fold) {
		for _, slot := range reads.Ends {
			day := days[slot]
			f.Max(&day)
			days[slot] = day
		}
	})
	with := *j.root
	with.Root, j.root = *j.root.WithEnds(days), &with
	return err
}
