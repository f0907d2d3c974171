// Package lateness compares the data of tables with what their calendars expect
// (docs/reference/catalog.md#calendars), and finds the fed daily tables whose newest report is
// overdue. Queries read only its last verdicts, so they pay nothing for these checks.
package lateness

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/data/calendar"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Verdicts lists the late tables. It is immutable.
type Verdicts struct {
	Version uint64 // grows with each change of the list
	Late    []protocol.TableDelay
}

// Source connects a monitor to its engine.
type Source struct {
	Root  func() *model.Root // the newest one
	Times func(table uint32, tag protocol.Tag) store.ChangeTime
	Pager *series.Pager
}

// Monitor judges the calendars of one engine. It is safe for concurrent use.
type Monitor struct {
	source   Source
	verdicts atomic.Pointer[Verdicts]

	mu      sync.Mutex
	reader  series.Reader
	catalog *model.Catalog // that tables describes
	epoch   uint64
	tables  []*table // those that can be late
}

// table is the state of a table that is daily, or has expectations.
type table struct {
	slot         int
	expectations []*expectation
	newest       newestDay
	err          error // this node cannot interpret the calendars
	verdict      protocol.TableDelay
	judged       bool // the verdict is from after the start
}

// New returns a monitor that has found nothing late yet.
func New(s Source) *Monitor {
	m := &Monitor{source: s, reader: s.Pager.NewReader()}
	m.verdicts.Store(&Verdicts{})
	return m
}

// Verdicts returns the result of the last judgment. It does not wait.
func (m *Monitor) Verdicts() *Verdicts { return m.verdicts.Load() }

// Judge renews the verdicts for a time in UTC seconds. others has the Findings of all other shards
// for that time, or is nil. Without them, a split table whose share lacks data keeps its verdict,
// and undecided is true. After an error, the table that could not be read keeps its verdict too.
func (m *Monitor) Judge(now int64, others [][]Finding) (undecided bool, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.judge(now, others)
}

// TryJudge is Judge for a writer, which must not wait for another judgment. What it leaves out, the
// next Judge finds and reports.
func (m *Monitor) TryJudge(now int64) {
	if m.mu.TryLock() {
		defer m.mu.Unlock()
		_, _ = m.judge(now, nil)
	}
}

func (m *Monitor) judge(now int64, others [][]Finding) (undecided bool, err error) {
	rt := m.follow(now)
	defer m.reader.EndWrite()
	var late []protocol.TableDelay
	for _, t := range m.tables {
		s, decided, fault := m.judgeTable(rt, t, now, others)
		switch {
		case errors.Is(fault, series.ErrMoved): // a write has replaced an evicted series
		case fault != nil:
			err = fmt.Errorf("table %q: %w", t.verdict.Table, fault)
		case decided:
			t.verdict.Stale, t.judged = s, true
		default:
			undecided = true
			m.resume(t, s)
		}
		if t.verdict.Stale.IsStale() {
			late = append(late, t.verdict)
		}
	}
	if old := m.Verdicts(); !slices.Equal(old.Late, late) {
		m.verdicts.Store(&Verdicts{Version: old.Version + 1, Late: late})
	}
	return undecided, err
}

// resume gives a split table the verdict from before the start, until the other shards respond. own
// is the failure of this shard's share.
func (m *Monitor) resume(t *table, own protocol.Staleness) {
	if since := m.source.Times(t.verdict.Number, protocol.Tag{}).Late; since != 0 && !t.judged && own.IsStale() {
		own.Since = since
		t.verdict.Stale = own
	}
}

// judgeTable returns the failed expectation of a table that is the oldest. If that is not decided,
// it returns a failure of this shard's share.
func (m *Monitor) judgeTable(rt *model.Root, t *table, now int64, others [][]Finding) (oldest protocol.Staleness, decided bool, _ error) {
	if t.err != nil {
		return t.verdict.Stale, true, nil
	}
	for _, x := range t.expectations {
		found, err := m.inspect(rt, t, x, now)
		if err != nil {
			return oldest, false, err
		}
		s := x.judge(&found, now)
		if s.IsStale() && rt.Partial(t.slot) {
			if !found.merge(others) {
				return s, false, nil
			}
			s = x.judge(&found, now)
		}
		if s.IsStale() && (!oldest.IsStale() || s.Since < oldest.Since) {
			oldest = s
		}
	}
	if oldest.IsStale() { // A calendar gives the more exact cause.
		return oldest, true, nil
	}
	oldest, decided = t.judgeAge(rt, now, others)
	return oldest, decided, nil
}

// Findings returns what this shard has of the data that is expected of split tables at a time.
func (m *Monitor) Findings(now int64) (all []Finding, _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	rt := m.follow(now)
	defer m.reader.EndWrite()
	for _, t := range m.tables {
		if !rt.Partial(t.slot) {
			continue
		}
		for _, x := range t.expectations {
			found, err := m.inspect(rt, t, x, now)
			if err != nil {
				return nil, err
			}
			all = append(all, found)
		}
		if expectsNewReports(rt, t.slot) {
			all = append(all, t.inspectAge(rt, now))
		}
	}
	return all, nil
}

func (m *Monitor) inspect(rt *model.Root, t *table, x *expectation, now int64) (Finding, error) {
	times := m.source.Times(t.verdict.Number, x.Tag)
	// A write that removes the calendar may have dropped its times since rt.
	changed := cmp.Or(max(times.Changed, times.Watched), now)
	found := Finding{Table: t.verdict.Table, Calendar: x.Name, Changed: changed, Reported: noDay}
	if !x.ExpectsReports() {
		return found, nil
	}
	m.reader.Reset()
	err := x.reports.update(searchScope{rt, &m.reader, t.slot, x.Calendar, x.Zone.Day(now), rt.QuoteTime(t.slot)}, x.DueDay(now))
	found.Reported = x.reports.day
	return found, err
}

// follow returns the newest root, and makes tables describe its catalog.
func (m *Monitor) follow(now int64) *model.Root {
	rt := m.source.Root()
	if m.epoch != rt.Epoch() { // a backup has replaced the data
		m.epoch, m.catalog, m.tables = rt.Epoch(), nil, nil
	}
	if m.catalog == rt.Catalog() {
		return rt
	}
	before := m.tables
	m.catalog, m.tables = rt.Catalog(), nil
	for slot := range rt.Slots() {
		t := newTable(slot, m.catalog.Table(slot), now)
		if i := slices.IndexFunc(before, func(old *table) bool { return old.verdict.Number == t.verdict.Number }); i >= 0 {
			t.inherit(before[i])
		}
		if len(t.expectations) > 0 || t.err != nil || m.catalog.Table(slot).Cadence == protocol.CadenceDay {
			m.tables = append(m.tables, t)
		}
	}
	return rt
}

func newTable(slot int, info *protocol.Table, now int64) *table {
	t := &table{slot: slot, verdict: protocol.TableDelay{Number: info.Number, Table: info.Name}}
	var set calendar.Set
	if set, t.err = calendar.Load(info.Calendars); t.err != nil {
		t.verdict.Stale = protocol.Staleness{Code: protocol.NoticeDataLate, Since: now,
			Message: fmt.Sprintf("this node cannot judge table %q: %v; update its time zone data and restart it", info.Name, t.err)}
	}
	for _, c := range set {
		if c.Every > 0 || c.ExpectsReports() {
			t.expectations = append(t.expectations, &expectation{Calendar: c, reports: reportSearch{day: noDay}})
		}
	}
	return t
}

// inherit keeps the verdict on a table, and what the other shards have said about its changes, from
// before a change of the catalog.
func (t *table) inherit(old *table) {
	if t.err == nil {
		t.verdict.Stale, t.judged = old.verdict.Stale, old.judged
	}
	for _, x := range t.expectations {
		for _, earlier := range old.expectations {
			if earlier.Every > 0 && earlier.Tag == x.Tag {
				x.waitsFrom = earlier.waitsFrom
			}
		}
	}
}
