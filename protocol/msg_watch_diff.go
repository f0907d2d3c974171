package protocol

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/reorder"
)

// This file computes and applies the events of a watch. A page is the watched result. A node sends
// only the rows that have entered, left, moved or changed (DiffPages), and the client rebuilds the
// new page from the old page and these changes (WatchEvent.Apply). Rows that no change lists keep
// their relative order, and fill the remaining positions.

// DiffPages returns the event that turns the page old into the page next. The event is a WatchPage
// if old is nil or has different columns or renamed keys, a WatchHeartbeat if the pages are equal,
// and otherwise a WatchChange. It shares memory with next.
func DiffPages(old, next *ScreenResult) *WatchEvent {
	if old == nil || !sameColumns(old, next) || !slices.Equal(old.Renamed, next.Renamed) {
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
		e.Changes = append(e.Changes, RowChange{
			Entered: c.From < 0,
			Moved:   c.Moved,
			Changed: c.Changed,
			Subject: next.Rows[c.To].Subject,
			From:    max(c.From, 0),
			To:      c.To,
		})
		if c.Sent() {
			e.Data.appendRow(next, c.To)
		}
	}
	if len(e.Data.Rows) == 0 {
		e.Data.Columns = nil
	}
	return e
}

// matchRows returns, for each row of next, its position in old (or -1) and whether its values have
// changed.
func matchRows(old, next *ScreenResult) []reorder.Change {
	// The map stores each position plus 1, so that an absent subject gives -1 below.
	positions := make(map[string]int, len(old.Rows))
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

// Apply returns the page that results from applying the event to old, which is nil before the first
// event. It changes neither old nor the event, and the caller may reuse the event for decoding
// afterwards. If the event does not fit old, it returns an *Error with CodeProtocol.
func (w *WatchEvent) Apply(old *ScreenResult) (page *ScreenResult, err error) {
	switch {
	case w.Kind > WatchEnd:
		return nil, Errorf(CodeProtocol, "watch event: unknown kind %d", w.Kind)
	case !w.Data.rectangular():
		return nil, Errorf(CodeProtocol,
			"watch event: a column does not have one value for each of %d rows", len(w.Data.Rows))
	case w.Kind == WatchPage:
		page = emptyPage(&w.Data, len(w.Data.Rows))
		for i := range w.Data.Rows {
			page.appendRow(&w.Data, i)
		}
		page.Renamed = w.Data.Renamed
	case old == nil:
		return nil, Errorf(CodeProtocol, "watch event: a %s before the first page", w.Kind)
	case w.Kind == WatchChange && len(w.Changes) == 0 && len(w.Data.Rows) == 0:
		// Only the counts have changed, which is frequent. The new page shares the rows of old.
		page = &ScreenResult{
			Total:    w.Data.Total,
			Kept:     w.Data.Kept,
			Universe: w.Data.Universe,
			LeftOut:  w.Data.LeftOut,
			Rows:     old.Rows,
			Columns:  old.Columns,
			Renamed:  old.Renamed,
		}
	case w.Kind == WatchChange:
		page, err = w.applyChanges(old)
		if err != nil {
			return nil, err
		}
	default:
		// A heartbeat or the last event changes only the applied index.
		same := *old
		page = &same
	}
	page.Applied = w.Applied
	return page, nil
}

// rowSource identifies the row that is copied to one position of a new page.
type rowSource struct {
	// page is nil if no change names this position. The next old row that no change lists then
	// fills it.
	page *ScreenResult
	row  int
}

// applyChanges builds the new page from old and a WatchChange event.
func (w *WatchEvent) applyChanges(old *ScreenResult) (*ScreenResult, error) {
	sources, listed, err := w.placeChanges(old)
	if err != nil {
		return nil, err
	}
	page := emptyPage(old, len(sources))
	unlisted := 0
	page.Total, page.Kept, page.Universe, page.LeftOut = w.Data.Total, w.Data.Kept, w.Data.Universe, w.Data.LeftOut
	page.Renamed = old.Renamed
	for _, s := range sources {
		if s.page == nil {
			for listed[unlisted] {
				unlisted++
			}
			s = rowSource{old, unlisted}
			unlisted++
		}
		page.appendRow(s.page, s.row)
	}
	return page, nil
}

// placeChanges validates the changes against old. It returns the source of each row of the new
// page, and which old rows the changes list. The number of sources without a page equals the number
// of old rows that are not listed.
func (w *WatchEvent) placeChanges(old *ScreenResult) (sources []rowSource, listed []bool, err error) {
	// rows is the length of the new page, and sent counts the rows of w.Data that were placed.
	rows, sent := len(old.Rows), 0
	for _, c := range w.Changes {
		switch {
		case c.Entered:
			rows++
		case c.Left:
			rows--
		}
	}
	sources = make([]rowSource, max(rows, 0))
	listed = make([]bool, len(old.Rows))
	for i, c := range w.Changes {
		movedOrChanged := c.Moved || c.Changed
		conflictingFlags := c.Entered && c.Left || (c.Entered || c.Left) && movedOrChanged
		valid := !conflictingFlags
		if valid && !c.Entered {
			// The change must name an old row, with the right subject, that no other change names.
			valid = c.From >= 0 && c.From < len(listed) && !listed[c.From] && old.Rows[c.From].Subject == c.Subject
			if valid {
				listed[c.From] = true
			}
		}
		if valid && !c.Left {
			// The new position must exist, and must still be free.
			valid = c.To >= 0 && c.To < rows && sources[c.To].page == nil
		}
		if !valid {
			return nil, nil, Errorf(CodeProtocol,
				"watch event: change %d, of subject %.80q, does not fit the page", i, c.Subject)
		}
		switch {
		case c.Entered || c.Changed:
			sources[c.To] = rowSource{&w.Data, sent}
			sent++
		case !c.Left:
			sources[c.To] = rowSource{old, c.From}
		}
	}
	if sent != len(w.Data.Rows) || sent > 0 && !sameColumns(old, &w.Data) {
		return nil, nil, Errorf(CodeProtocol, "watch event: expected %d rows with the columns of the page", sent)
	}
	return sources, listed, nil
}

// emptyPage returns a page without rows that has the counts and the columns of like, and capacity
// for the given number of rows.
func emptyPage(like *ScreenResult, rows int) *ScreenResult {
	page := &ScreenResult{
		Total:    like.Total,
		Kept:     like.Kept,
		Universe: like.Universe,
		LeftOut:  like.LeftOut,
		Rows:     slices.Grow([]ScreenRow(nil), rows),
	}
	for i := range like.Columns {
		c := ScreenValues{Name: like.Columns[i].Name, Type: like.Columns[i].Type}
		if c.Type != ValueText && c.Type != ValueSet {
			c.Numbers = slices.Grow(c.Numbers, rows)
		}
		page.Columns = append(page.Columns, c)
	}
	return page
}

// appendRow appends a copy of one row of the page from, which must have the same columns as s.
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

// sameColumns reports whether two pages have columns with the same names and types.
func sameColumns(a, b *ScreenResult) bool {
	return slices.EqualFunc(a.Columns, b.Columns, func(x, y ScreenValues) bool {
		return x.Name == y.Name && x.Type == y.Type
	})
}

// samePage reports whether two pages have equal counts and rows. They must have the same columns.
func samePage(a, b *ScreenResult) bool {
	same := a.Total == b.Total && a.Kept == b.Kept && a.Universe == b.Universe && a.LeftOut == b.LeftOut &&
		len(a.Rows) == len(b.Rows)
	for i := 0; same && i < len(a.Rows); i++ {
		same = sameRow(a, i, b, i)
	}
	return same
}

// sameRow reports whether row i of a equals row j of b. The pages must have the same columns.
func sameRow(a *ScreenResult, i int, b *ScreenResult, j int) bool {
	same := a.Rows[i] == b.Rows[j]
	for c := 0; same && c < len(a.Columns); c++ {
		same = a.Columns[c].sameValue(i, &b.Columns[c], j)
	}
	return same
}

// sameValue reports whether value i of s equals value j of other, which must have the same type.
// Two missing values are equal.
func (s *ScreenValues) sameValue(i int, other *ScreenValues, j int) bool {
	switch s.Type {
	case ValueText:
		return s.Texts[i] == other.Texts[j]
	case ValueSet:
		return slices.Equal(s.Sets[i].Texts, other.Sets[j].Texts)
	}
	return math.Float64bits(s.Numbers[i]) == math.Float64bits(other.Numbers[j])
}
