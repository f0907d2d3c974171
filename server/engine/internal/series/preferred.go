package series

import "slices"

// With Filter.Ranked, one report counts for each date: the latest declaration of the most preferred
// type that passes (docs/internals/spec/semantics.md, rule 28).

// rank returns the position of a report's type in the order of preference. The report must pass.
func (f *Filter) rank(r Report) int { return slices.Index(f.Types, r.Type()) }

// preferred returns the position of the report that counts for a date. i is the first position of
// that date that passes f.
func (c Cursor) preferred(i int, f *Filter) int {
	first := c.Report(i)
	best := f.rank(first)
	for j := i + 1; best > 0 && j < c.Len() && c.Date(j) == first.Date; j = c.After(j, f) {
		if r := c.Report(j); f.Passes(r) && f.rank(r) < best {
			i, best = j, f.rank(r)
		}
	}
	return i
}

// outranked reports whether another report counts for the date of position i, which passes f.
func (c Cursor) outranked(i int, f *Filter) bool {
	first, date := i, c.Date(i)
	for j := i - 1; j >= 0 && c.Date(j) == date; j-- {
		if i-j == FewVersions {
			return c.Newest(f, date, date) != i
		}
		if f.Passes(c.Report(j)) {
			first = j
		}
	}
	return c.preferred(first, f) != i
}
