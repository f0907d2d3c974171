package scatter

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// CollectSubjects is the whole plan of a list of subjects whose scope has a split table. Each shard
// calls has for all subjects. The coordinator's result has a positive count for the key of each
// subject that any shard has accepted. On other shards the result has no use.
func (j *Job) CollectSubjects(has func(rt *model.Root, number uint32) bool) (map[string]int, error) {
	all := j.Root.AllSubjects()
	if j.Shards == nil {
		j.start(all)
	}
	counts := map[string]int{}
	for _, n := range all {
		if has(&j.Root.Root, n) {
			counts[j.Root.Key(n)] = 1
		}
	}
	err := j.Shards.Collect("subjects", func(f *partial.Fold) { f.Counts(&counts) })
	return counts, err
}
