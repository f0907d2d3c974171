//go:build linux

package fresh_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"
)

// tab is a page that a customer has open.
type tab struct{ customer, page string }

func (t tab) String() string { return t.customer + "/" + t.page }

// sight is what a tab shows.
type sight struct {
	content
	told      string    // the cause of a delay; "" = the page is shown as live
	requested time.Time // zero for a watch, which claims to be current at all times
}

func (s *sight) asOf() time.Time { return cmp.Or(s.requested, time.Now()) }

var (
	errNotTold    = errors.New("the page is shown as live")
	errFalseAlarm = errors.New("the page reports a delay without a cause")
)

// audit compares everything that customers see with SQL. A page must always be one that SQL has
// given, and it must say so if that was longer ago than the promise.
type audit struct {
	source *source

	mutex   sync.Mutex
	tabs    map[tab]sight
	failure error    // the first
	excused []string // the delays that the current fault may cause
	tally   tally
}

// tally describes the pages that customers have got.
type tally struct {
	told  map[string]int // pages by sight.told
	worst time.Duration  // how far a live page has been behind
}

func newAudit(s *source) *audit {
	return &audit{source: s, tabs: map[tab]sight{}, tally: tally{told: map[string]int{}}}
}

func (a *audit) fail(t tab, err error) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.note(t, err)
}

func (a *audit) note(t tab, err error) {
	if err != nil && a.failure == nil {
		a.failure = fmt.Errorf("%s: %s: %w", time.Now().Format(time.TimeOnly), t, err)
	}
}

// show judges a new page, and the page that it replaces, which is now at its oldest.
func (a *audit) show(t tab, s sight) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if old, ok := a.tabs[t]; ok && old.requested.IsZero() {
		a.note(t, a.judge(t, old))
	}
	a.note(t, a.judge(t, s))
	if s.told != "" && !slices.Contains(a.excused, s.told) {
		a.note(t, fmt.Errorf("%w: %s", errFalseAlarm, s.told))
	}
	a.tabs[t] = s
	a.tally.told[cmp.Or(s.told, "none")]++
}

func (a *audit) judge(t tab, s sight) error {
	behind, err := a.source.behind(t.page, s.content, s.asOf())
	if err != nil || s.told != "" {
		return err
	}
	if a.tally.worst = max(a.tally.worst, behind); behind > promise {
		return fmt.Errorf("%w, but is %s behind", errNotTold, behind)
	}
	return nil
}

// excuse sets the delays that pages may report, and returns the tally since its last call.
func (a *audit) excuse(delays ...string) tally {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	last := a.tally
	a.excused, a.tally = delays, tally{told: map[string]int{}}
	return last
}

// look returns what all tabs show, and the first failure.
func (a *audit) look() (map[tab]sight, error) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return maps.Clone(a.tabs), a.failure
}

func TestAuditRejectsWrongOutdatedAndFalselyDelayedPages(t *testing.T) {
	price := func(x float64) map[string]content {
		return map[string]content{"stock": {Total: 1, Rows: []map[string]any{{"close": x}}}}
	}
	now := time.Now()
	s := &source{versions: []version{
		{pages: price(1), replaced: now.Add(-longFault)},
		{pages: price(2), replaced: now.Add(-time.Second), unpolled: price(20), pollDue: now.Add(-longFault)},
		{pages: price(3), unpolled: price(30), pollDue: now},
	}}
	for name, c := range map[string]struct {
		shown map[string]content
		told  string
		want  error
	}{
		"current":            {shown: price(3)},
		"just replaced":      {shown: price(2)},
		"before its poll":    {shown: price(30)},
		"outdated, and told": {shown: price(1), told: "feed_stopped"},
		"outdated":           {shown: price(1), want: errNotTold},
		"missed its poll":    {shown: price(20), want: errNotTold},
		"empty":              {want: errWrongPage},
		"wrong, and told":    {shown: price(3.0001), told: "feed_stopped", want: errWrongPage},
		"told without cause": {shown: price(3), told: "data_late", want: errFalseAlarm},
	} {
		a := newAudit(s)
		a.excuse("feed_stopped")
		a.show(tab{"ann", "stock"}, sight{content: c.shown["stock"], told: c.told, requested: now})
		if _, err := a.look(); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
