package watch

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// formerMembers describes the members of a batch whose keys are former keys. Several members can
// then name one subject. The batch asks for the current key, and one of the members stands in for
// all of them. The zero value describes a batch without former keys.
type formerMembers struct {
	// standIns has the id of the member that stands in for a renamed subject, by its current key.
	standIns map[string]int32
	// renamed has the keys of each member whose key is a former one, by id.
	renamed map[int32]protocol.Renamed
	// replaced has, for the id of each member that names a renamed subject, the id of its stand-in
	// plus 1. It has 0 for the other members.
	replaced []int32
}

// resolve notes the former keys in the union of a batch, and returns the distinct current keys. All
// ids of the batch are below idLimit.
func (f *formerMembers) resolve(p *plan, union []string, renamed []protocol.Renamed, idLimit int) []string {
	if len(renamed) == 0 {
		return union
	}
	*f = formerMembers{standIns: map[string]int32{}, renamed: map[int32]protocol.Renamed{}, replaced: make([]int32, idLimit)}
	current := make(map[string]string, len(renamed))
	p.mu.Lock()
	defer p.mu.Unlock()
	idOf := func(key string) (int32, bool) {
		id, listed := p.ids[key]
		return id, listed && int(id) < idLimit
	}
	for _, r := range renamed {
		current[r.From] = r.To
		id, listed := idOf(r.From)
		if !listed { // All feeds that had the key have ended.
			continue
		}
		if _, chosen := f.standIns[r.To]; !chosen {
			f.standIns[r.To] = id
		}
		f.renamed[id], f.replaced[id] = r, f.standIns[r.To]+1
		if id, listed := idOf(r.To); listed {
			f.replaced[id] = f.standIns[r.To] + 1
		}
	}
	keys := slices.Clone(union)
	for i, key := range keys {
		if to, isFormer := current[key]; isFormer {
			keys[i] = to
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// pageOfList is pageOf for a list that may name renamed subjects.
func (b *batch) pageOfList(subjects []int32) *page {
	f := &b.former
	if f.replaced == nil || !slices.ContainsFunc(subjects, func(id int32) bool { return f.replaced[id] != 0 }) {
		return b.pageOf(subjects)
	}
	var renamed []protocol.Renamed
	distinct := slices.Clone(subjects)
	for i, id := range subjects {
		if f.replaced[id] != 0 {
			distinct[i] = f.replaced[id] - 1
		}
		if r, isFormer := f.renamed[id]; isFormer {
			renamed = append(renamed, r)
		}
	}
	slices.Sort(distinct)
	p := b.pageOf(slices.Compact(distinct))
	p.renamed = slices.DeleteFunc(renamed, func(r protocol.Renamed) bool {
		return !slices.ContainsFunc(p.rows, func(row *Row) bool { return row.subject.Subject == r.To })
	})
	slices.SortFunc(p.renamed, func(a, b protocol.Renamed) int { return strings.Compare(a.From, b.From) })
	return p
}
