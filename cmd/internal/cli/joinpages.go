package cli

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// joinResults returns the pages of a ranking as one result, without groups. byDay is for a ranking
// that is paged within each report date: its rows are merged by day, newest first.
func joinResults(pages []*protocol.Result, byDay bool) *protocol.Result {
	if len(pages) == 1 {
		return pages[0]
	}
	type source struct {
		page *protocol.Result
		row  int
	}
	var rows []source
	for _, page := range pages {
		for row := range page.Rows() {
			rows = append(rows, source{page, row})
		}
	}
	if byDay {
		day := func(s source) int64 { return protocol.DayStart(s.page.Heads[s.row].ReportDate) }
		slices.SortStableFunc(rows, func(a, b source) int { return cmp.Compare(day(b), day(a)) })
	}
	first := pages[0]
	all := &protocol.Result{Applied: first.Applied, With: first.With, IDs: first.IDs}
	for _, page := range pages {
		all.Notices, all.Renamed = addNotices(all.Notices, page.Notices), addRenamed(all.Renamed, page.Renamed)
	}
	for _, s := range rows {
		all.Subjects = append(all.Subjects, s.page.Subjects[s.row])
		if len(first.Heads) > 0 {
			all.Heads = append(all.Heads, s.page.Heads[s.row])
		}
	}
	for column := range first.IDs {
		for _, s := range rows {
			all.Values = append(all.Values, s.page.Value(s.row, column))
		}
	}
	return all
}

// appendScreen appends a copy of a page to all, and takes over its totals.
func appendScreen(all, page *protocol.ScreenResult) {
	rows, columns, notices, renamed := all.Rows, all.Columns, all.Notices, all.Renamed
	*all = *page
	all.Notices, all.Renamed = addNotices(notices, page.Notices), addRenamed(renamed, page.Renamed)
	all.Rows, all.Columns = append(rows, page.Rows...), appendColumns(columns, page.Columns)
}

// addRenamed adds the renamed keys of another page of a result, unless all has them.
func addRenamed(all, page []protocol.Renamed) []protocol.Renamed {
	for _, r := range page {
		if !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	return all
}

// appendColumns appends a copy of the values of each column of a page to that column of all.
func appendColumns(all, page []protocol.ScreenValues) []protocol.ScreenValues {
	for i, c := range page {
		if i == len(all) {
			all = append(all, protocol.ScreenValues{Name: c.Name, Type: c.Type})
		}
		all[i].Numbers = append(all[i].Numbers, c.Numbers...)
		all[i].Texts = append(all[i].Texts, c.Texts...)
		for _, set := range c.Sets {
			all[i].Sets = append(all[i].Sets, protocol.TextSet{Texts: slices.Clone(set.Texts)})
		}
	}
	return all
}
