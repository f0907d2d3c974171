package protocol

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/reorder"
)

// DiffPages returns the event that turns one page of a watch into the next: a WatchHeartbeat if
// they are equal, a WatchPage if old is nil or has other columns, and else a WatchChange. The event
// shares memory with next.
func DiffPages(old, next *ScreenResult) *WatchEvent {
	if old == nil || !sameColumns(old, next) {
		return &WatchEvent{Applied: next.Applied, Kind: WatchPage, Data: *next}
	}
	if samePage(old, next) {
		return &WatchEvent{Applied: next.Applied}
	}
	e := &WatchEvent{Applied: next.Applied, Kind: WatchChange, Data: *emptyPage(next, 0)}
	for _, c := range new(reorder.Differ).Changes(matchRows(old, next), len(old.Rows)) {
		if c.To < 0 {
			e.Changes = append(e.Changes, RowChange{Left: true, Subject: old.Rows[c.From].Subject, From: c.From})
			continue
		}
		e.Changes = append(e.Changes, RowChange{Entered: c.From < 0, Moved: c.Moved, Changed: c.Changed, Subject: next.Rows[c.To].Subject,
			From: max(c.From, 0), To: c.To})
		if c.Sent() {
			e.Data.appendRow(next, c.To)
		}
	}
	if len(e.Data.Rows) == 0 {
		e.Data.Columns = nil
	}
	return e
}

// matchRows returns the old position of each row of next, and whether the row has changed.
func matchRows(old, next *ScreenResult) []reorder.Change {
	positions := make(map[string]int, len(old.Rows)) // plus 1
	for i := range old.Rows {
		positions[old.Rows[i].Subject] = i + 1
	}
	rows := make([]reorder.Change, len(next.Rows))
	for to := range rows {
		from := positions[next.Rows[to].Subject] - 1
		rows[to] = reorder.Change{From: from, Changed: from >= 0 && !sameRow(old, from, next, to)}
	}
	return rows
}

// Apply returns the page that follows old, which is nil before the first event. It changes neither
// old nor the event, and the event may be decoded into again. An event that does not fit old is an
// *Error of CodeProtocol.
func (w *WatchEvent) Apply(old *ScreenResult) (page *ScreenResult, err error) {
	switch {
	case w.Kind > WatchEnd:
		return nil, Errorf(CodeProtocol, "watch event: unknown kind %d", w.Kind)
	case !w.Data.rectangular():
		return nil, Errorf(CodeProtocol, "watch event: a column does not have one value for each of %d rows", len(w.Data.Rows))
	case w.Kind == WatchPage:
		page = emptyPage(&w.Data, len(w.Data.Rows))
		for i := range w.Data.Rows {
			page.appendRow(&w.Data, i)
		}
	case old == nil:
		return nil, Errorf(CodeProtocol, "watch event: a %s before the first page", w.Kind)
	case w.Kind == WatchChange && len(w.Changes) == 0 && len(w.Data.Rows) == 0: // frequent: the rows are shared
		page = &ScreenResult{Total: w.Data.Total, Kept: w.Data.Kept, Universe: w.Data.Universe, Rows: old.Rows, Columns: old.Columns}
	case w.Kind == WatchChange:
		if page, err = w.applyChanges(old); err != nil {
			return nil, err
		}
	default:
		same := *old
		page = &same
	}
	page.Applied = w.Applied
	return page, nil
}

// rowSource is the row that fills a position of a new page.
type rowSource struct {
	page *ScreenResult // nil = the next old row that is not listed
	row  int
}

func (w *WatchEvent) applyChanges(old *ScreenResult) (*ScreenResult, error) {
	sources, listed, err := w.placeChanges(old)
	if err != nil {
		return nil, err
	}
	page, unlisted := emptyPage(old, len(sources)), 0
	page.Total, page.Kept, page.Universe = w.Data.Total, w.Data.Kept, w.Data.Universe
	for _, s := range sources {
		if s.page == nil {
			for listed[unlisted] {
				unlisted++
			}
			s, unlisted = rowSource{old, unlisted}, unlisted+1
		}
		page.appendRow(s.page, s.row)
	}
	return page, nil
}

// placeChanges validates the changes. It returns the source of each new row, and which old rows
// the changes name. There are as many empty sources as unlisted rows.
func (w *WatchEvent) placeChanges(old *ScreenResult) (sources []rowSource, listed []bool, err error) {
	rows, sent := len(old.Rows), 0
	for _, c := range w.Changes {
		switch {
		case c.Entered:
			rows++
		case c.Left:
			rows--
		}
	}
	sources, listed = make([]rowSource, max(rows, 0)), make([]bool, len(old.Rows))
	for i, c := range w.Changes {
		valid := !(c.Entered && (c.Left || c.Moved || c.Changed)) && !(c.Left && (c.Moved || c.Changed))
		if valid && !c.Entered {
			if valid = c.From >= 0 && c.From < len(listed) && !listed[c.From] && old.Rows[c.From].Subject == c.Subject; valid {
				listed[c.From] = true
			}
		}
		if !valid || !c.Left && (c.To < 0 || c.To >= rows || sources[c.To].page != nil) {
			return nil, nil, Errorf(CodeProtocol, "watch event: change %d, of subject %.80q, does not fit the page", i, c.Subject)
		}
		switch {
		case c.Entered || c.Changed:
			sources[c.To], sent = rowSource{&w.Data, sent}, sent+1
		case !c.Left:
			sources[c.To] = rowSource{old, c.From}
		}
	}
	if sent != len(w.Data.Rows) || sent > 0 && !sameColumns(old, &w.Data) {
		return nil, nil, Errorf(CodeProtocol, "watch event: expected %d rows with the columns of the page", sent)
	}
	return sources, listed, nil
}

// emptyPage returns a page with the counts and columns of like, and with room for rows.
func emptyPage(like *ScreenResult, rows int) *ScreenResult {
	page := &ScreenResult{Total: like.Total, Kept: like.Kept, Universe: like.Universe, Rows: slices.Grow([]ScreenRow(nil), rows)}
	for i := range like.Columns {
		c := ScreenValues{Name: like.Columns[i].Name, Type: like.Columns[i].Type}
		if c.Type != ValueText && c.Type != ValueSet {
			c.Numbers = slices.Grow(c.Numbers, rows)
		}
		page.Columns = append(page.Columns, c)
	}
	return page
}

// appendRow appends a copy of a row of a page with the same columns.
func (s *ScreenResult) appendRow(from *ScreenResult, row int) {
	s.Rows = append(s.Rows, from.Rows[row])
	for i := range s.Columns {
		switch c, f := &s.Columns[i], &from.Columns[i]; c.Type {
		case ValueText:
			c.Texts = append(c.Texts, f.Texts[row])
		case ValueSet:
			c.Sets = append(c.Sets, TextSet{slices.Clone(f.Sets[row].Texts)})
		default:
			c.Numbers = append(c.Numbers, f.Numbers[row])
		}
	}
}

// rectangular reports whether every column has one value of its type for each row.
func (s *ScreenResult) rectangular() bool {
	return !slices.ContainsFunc(s.Columns, func(c ScreenValues) bool {
		switch c.Type {
		case ValueText:
			return len(c.Texts) != len(s.Rows)
		case ValueSet:
			return len(c.Sets) != len(s.Rows)
		}
		return len(c.Numbers) != len(s.Rows)
	})
}

func sameColumns(a, b *ScreenResult) bool {
	return slices.EqualFunc(a.Columns, b.Columns, func(x, y ScreenValues) bool { return x.Name == y.Name && x.Type == y.Type })
}

// samePage compares two pages that have the same columns.
func samePage(a, b *ScreenResult) bool {
	same := a.Total == b.Total && a.Kept == b.Kept && a.Universe == b.Universe && len(a.Rows) == len(b.Rows)
	for i := 0; same && i < len(a.Rows); i++ {
		same = sameRow(a, i, b, i)
	}
	return same
}

// sameRow compares rows of two pages that have the same columns. Missing values are equal.
func sameRow(a *ScreenResult, i int, b *ScreenResult, j int) bool {
	same := a.Rows[i] == b.Rows[j]
	for c := 0; same && c < len(a.Columns); c++ {
		same = a.Columns[c].same(i, &b.Columns[c], j)
	}
	return same
}

// same reports whether value i equals value j of a column of the same type. Missing values are
// equal.
func (s *ScreenValues) same(i int, other *ScreenValues, j int) bool {
	switch s.Type {
	case ValueText:
		return s.Texts[i] == other.Texts[j]
	case ValueSet:
		return slices.Equal(s.Sets[i].Texts, other.Sets[j].Texts)
	}
	return math.Float64bits(s.Numbers[i]) == math.Float64bits(other.Numbers[j])
}
