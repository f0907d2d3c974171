package series

import "sort"

// The versions of a report date are its reports of all types and declare dates. Quotes that carry
// their time as declare date have thousands, so loops step through a few and search for the rest.
// Versions are ordered by declare date, and each block knows its report types.

// FewVersions is the number of versions that cost as much to step through as to search.
const FewVersions = 8

// typeSet has a bit for each report type. Types with high numbers share the bit otherTypes, so
// their superseded versions cannot be skipped.
type typeSet uint64

const otherTypes typeSet = 1 << 63

func setOfType(typ uint32) typeSet { return 1 << min(typ, 63) }

// types returns the report types at the positions [from, end) of the head.
func (s *Series) types(from, end int) (set typeSet) {
	for i := from; i < end; i++ {
		set |= setOfType(s.report(i).Type())
	}
	return set
}

// selectedTypes returns the report types that may pass.
func (f *Filter) selectedTypes() (set typeSet) {
	if f.Types == nil && !f.NoTypes {
		return ^typeSet(0)
	}
	for _, typ := range f.Types {
		set |= setOfType(typ)
	}
	return set
}

// After advances a loop over positions. It is SkipVersions(i+1), but costs less on average.
func (c Cursor) After(i int, f *Filter) int {
	if i++; i%FewVersions != 0 {
		return i
	}
	return c.SkipVersions(i, f)
}

// SkipVersions returns i, or a later position if i lies among many versions. Each report that it
// skips fails f, or is superseded under f by a report of the same type.
func (c Cursor) SkipVersions(i int, f *Filter) int {
	if !c.amongVersions(i) {
		return i
	}
	return c.searchVersions(i, f)
}

// amongVersions reports whether at least FewVersions reports before position i have its date.
func (c Cursor) amongVersions(i int) bool {
	if i < FewVersions || i >= c.Len() {
		return false
	}
	date := c.Date(i)
	return c.Date(i-1) == date && c.Date(i-FewVersions) == date
}

// searchVersions returns the first position from i on that may have the latest version of its type
// under f, or else the first position of the next date.
func (c Cursor) searchVersions(i int, f *Filter) int {
	date, wanted := c.Date(i), f.selectedTypes()
	first, end := c.Search(date), c.Search(date-1)
	if f.HasKnown {
		first = c.declaredBy(first, end, f.Known)
	}
	for at := first; !f.Superseded; at++ {
		if at = c.nextOfTypes(at, i, wanted&^otherTypes); at >= i {
			break
		}
		r := c.Report(at)
		if f.HasKnown && !f.knows(r) {
			// The filter delays this version, so it supersedes nothing, and nothing can be skipped.
			return i
		}
		wanted &^= setOfType(r.Type())
	}
	return max(c.nextOfTypes(max(first, i), end, wanted), i) // a failed load must not lead back
}

// DeclaredBy returns the first position after i that has another report date, no declare date, or
// a declare date up to known.
func (c Cursor) DeclaredBy(i int, known int64) int {
	return c.declaredBy(i+1, max(c.Search(c.Date(i)-1), i+1), known)
}

// declaredBy returns the first of the versions [first, end) that was not declared after known, or
// end. It loads at most one block.
func (c Cursor) declaredBy(first, end int, known int64) int {
	if d := c.s.sealed; d != nil {
		start := func(k int) int { return c.s.headLen() + int(d.blocks[k].start) }
		k := sort.Search(len(d.blocks), func(k int) bool {
			return start(k) >= end || start(k) >= first && d.blocks[k].first.Declare <= known
		})
		if k > 0 {
			first = max(first, start(k-1))
		}
		if k < len(d.blocks) {
			end = min(end, start(k))
		}
	}
	return first + sort.Search(end-first, func(n int) bool { return c.Report(first+n).Declare <= known })
}

// nextOfTypes returns the first position in [i, end) whose report type is in a set, or end. It
// loads only blocks that have such a type.
func (c Cursor) nextOfTypes(i, end int, types typeSet) int {
	for i < end {
		if !c.inHead(i) {
			if c.s.sealed.types&types == 0 {
				break
			}
			if v, at := c.locate(i); v.types&types == 0 {
				i += int(v.count) - at
				continue
			}
		}
		if setOfType(c.Report(i).Type())&types != 0 {
			return i
		}
		i++
	}
	return end
}
