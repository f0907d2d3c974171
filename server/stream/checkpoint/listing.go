package checkpoint

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const indexDigits = 20

func indexName(index uint64) string { return fmt.Sprintf("%0*d", indexDigits, index) }

// cutIndex splits a name that begins with an index.
func cutIndex(name string) (index uint64, rest string, ok bool) {
	if len(name) < indexDigits {
		return 0, "", false
	}
	index, err := strconv.ParseUint(name[:indexDigits], 10, 64)
	return index, name[indexDigits:], err == nil
}

// entry is everything that a shard's folder has for one index.
type entry struct {
	index    uint64
	base     string // the name of the manifest, without its suffix
	complete bool   // it has a manifest
	damaged  bool
	objects  []string // the manifest first
}

// entries are sorted by index, the newest first.
type entries []*entry

// entriesOf groups the names below a shard's folder. It ignores objects of other programs.
func entriesOf(names []string, folder string) (all entries) {
	byIndex := map[uint64]*entry{}
	for _, name := range names {
		within, inside := strings.CutPrefix(name, folder+"/")
		index, rest, ok := cutIndex(within)
		if !inside || !ok {
			continue
		}
		e := byIndex[index]
		if e == nil {
			e = &entry{index: index, base: folder + "/" + indexName(index)}
			byIndex[index], all = e, append(all, e)
		}
		if rest == manifestSuffix {
			e.complete, e.objects = true, slices.Insert(e.objects, 0, name)
		} else {
			e.damaged, e.objects = e.damaged || rest == damagedSuffix, append(e.objects, name)
		}
	}
	slices.SortFunc(all, func(a, b *entry) int { return cmp.Compare(b.index, a.index) })
	return all
}

// intact returns the nth newest checkpoint, from 1, that is not known to be damaged, or nil.
func (e entries) intact(n int) *entry {
	for _, one := range e {
		if one.complete && !one.damaged {
			if n--; n == 0 {
				return one
			}
		}
	}
	return nil
}

// unfinished returns the number of objects of uploads after an index.
func (e entries) unfinished(after uint64) (objects int) {
	for _, one := range e {
		if one.index > after && !one.complete {
			objects += len(one.objects)
		}
	}
	return objects
}

// damagedAfter reports whether a checkpoint after an index is known to be damaged.
func (e entries) damagedAfter(index uint64) bool {
	return slices.ContainsFunc(e, func(one *entry) bool { return one.index > index && one.complete && one.damaged })
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}
