package watchtest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// sighting is a page at an index, or an error at that index or a later one.
type sighting struct {
	query protocol.Message
	index uint64
	page  *protocol.ScreenResult
	err   error
}

// watcher follows a query with the SDK. If the query becomes invalid, it starts again.
type watcher struct {
	query protocol.Message
	stall chan struct{} // a slow watcher takes one value for each event, until it is closed; nil = it is not slow

	mu      sync.Mutex
	seen    []sighting
	changes int
	faults  []error
}

func (w *watcher) run(ctx context.Context, c *client.Client, index uint64) {
	for ctx.Err() == nil {
		var previous *protocol.ScreenResult
		var state protocol.Staleness
		for e, err := range c.Watch(ctx, oracletest.RankingForSDK(w.query).(protocol.Watchable), client.AtLeast(index)) {
			if err != nil {
				// Like a read, a first page may fail while a node does. A running watch must not.
				if ctx.Err() == nil && (previous != nil || !errors.Is(err, client.ErrUnreachable) && !errors.Is(err, protocol.ErrUnavailable)) {
					w.note(sighting{w.query, index, nil, err}, 0, nil)
				}
				break
			}
			w.note(sighting{w.query, e.Index, e.Page, nil}, len(e.Changes), checkEvent(previous, state, index, e))
			state = e.Stale
			if previous, index = e.Page, e.Index; w.stall != nil {
				select {
				case <-w.stall:
				case <-ctx.Done():
				}
			}
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
		}
	}
}

func (w *watcher) note(s sighting, changes int, fault error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen, w.changes = append(w.seen, s), w.changes+changes
	if fault != nil {
		w.faults = append(w.faults, fmt.Errorf("the event at index %d: %w", s.index, fault))
	}
}

func (w *watcher) newest() (s sighting, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.seen) == 0 {
		return s, false
	}
	return w.seen[len(w.seen)-1], true
}

// checkEvent verifies that an event is the difference between the previous page and its own, by the
// rules of the specification and without the code of package protocol.
func checkEvent(previous *protocol.ScreenResult, state protocol.Staleness, index uint64, e *client.WatchEvent) error {
	switch reset := previous == nil || head(previous) != head(e.Page) || !slices.Equal(previous.Renamed, e.Page.Renamed); {
	case e.Index < index:
		return fmt.Errorf("it follows index %d", index)
	case e.Previous != previous || e.Reset != reset:
		return fmt.Errorf("its previous page is wrong, or Reset is %t", e.Reset)
	case reset:
		return nil
	}
	old, want := rows(previous), rows(e.Page)
	if slices.Equal(old, want) && counts(previous) == counts(e.Page) && state == e.Stale {
		return errors.New("nothing has changed")
	}
	got, unlisted := make([]string, len(want)), slices.Clone(old)
	for _, c := range e.Changes {
		if !c.Entered {
			unlisted[c.From] = ""
		}
		switch {
		case c.Entered && slices.Contains(old, want[c.To]), c.Changed && old[c.From] == want[c.To]:
			return fmt.Errorf("%+v is not a change", c)
		case c.Entered || c.Changed:
			got[c.To] = want[c.To]
		case c.Moved:
			got[c.To] = old[c.From]
		}
	}
	for _, row := range slices.DeleteFunc(unlisted, func(row string) bool { return row == "" }) {
		gap := slices.Index(got, "")
		if gap < 0 {
			return fmt.Errorf("%+v do not mention that %s has left", e.Changes, row)
		}
		got[gap] = row
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("%+v turn %q into %q, but the page is %q", e.Changes, old, got, want)
	}
	return nil
}

func counts(page *protocol.ScreenResult) [3]int { return [3]int{page.Total, page.Kept, page.Universe} }

func head(page *protocol.ScreenResult) (text string) {
	for _, c := range page.Columns {
		text += fmt.Sprintf("%q %d,", c.Name, c.Type)
	}
	return text
}

// rows returns each row as a text.
func rows(page *protocol.ScreenResult) (all []string) {
	for i, row := range page.Rows {
		text := fmt.Sprintf("%q", row)
		for _, c := range page.Columns {
			switch c.Type {
			case protocol.ValueText:
				text += fmt.Sprintf(" %q", c.Texts[i])
			case protocol.ValueSet:
				text += fmt.Sprintf(" %q", c.Sets[i].Texts)
			default:
				text += fmt.Sprint(" ", c.Numbers[i])
			}
		}
		all = append(all, text)
	}
	return all
}
