package engine

import (
	"cmp"
	"context"
	"os"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/sys/procfile"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// DefaultScreenCost is the default of Options.ScreenCost.
const DefaultScreenCost = 1_000_000_000

// DefaultPanelCost is the default of Options.PanelCost.
const DefaultPanelCost = 20_000_000_000

// panelCost returns the limit of panels. A backtest runs one, so the default must not reject what a
// higher ScreenCost allows.
func (o *Options) panelCost() int64 {
	if o.PanelCost == 0 || o.PanelCost == DefaultPanelCost {
		return max(DefaultPanelCost, o.ScreenCost)
	}
	return o.PanelCost
}

// DefaultColumnBytes is the default of Options.ColumnBytes.
const DefaultColumnBytes = 64 << 20

// columnBytes returns the memory limit of the columns that are cached for screens.
func (o *Options) columnBytes() int64 {
	bytes := cmp.Or(o.ColumnBytes, DefaultColumnBytes)
	if o.HeapBytes > 0 {
		bytes = min(bytes, o.HeapBytes/heapShare)
	}
	return bytes
}

// maxIndexBytes returns the size up to which the time index grows with its tables; 0 = it does not.
func (o *Options) maxIndexBytes() int64 {
	if o.ColumnBytes != 0 || o.HeapBytes != 0 {
		return 0
	}
	return machineBytes() / 8
}

// machineBytes returns the memory of the machine or of the container; 0 = it is not known.
var machineBytes = sync.OnceValue(func() int64 {
	total, _ := procfile.Bytes("/proc/meminfo", "MemTotal")
	if limit := procfile.MemoryLimit(os.Getpid()); limit > 0 {
		return min(total, limit)
	}
	return total
})

func (s *scratch) beginScreen(rt *derived.Root) *screen.Session {
	if s.root = rt; s.screen == nil {
		s.screen = s.engine.screens.NewSession()
	}
	view := s.view(rt)
	view.Host, view.Quick, view.Portfolio = (*screenSource)(s), s.quick, s.portfolio
	s.screen.Start(s.ctx, view)
	return s.screen
}

func (s *scratch) view(rt *derived.Root) screen.View {
	return screen.View{Root: &rt.Root, History: &s.Reader, Share: s.share}
}

// screenSource implements Host.
type screenSource scratch

func (s *screenSource) Now() int64 { return cmp.Or(s.now, s.outset.now, s.engine.now()) }

// Today implements screen.Host.
func (s *screenSource) Today(slot int) int64 {
	return s.root.Catalog().Today(slot, s.Now(), s.zoneDays)
}

// Staleness implements screen.Host.
func (s *screenSource) Staleness() protocol.Staleness {
	if s.outset.now != 0 {
		return s.outset.node
	}
	return s.engine.nodeStaleness()
}

// Feeds implements screen.Host.
func (s *screenSource) Feeds() []protocol.Feed { return s.engine.observedFeeds(s.root) }

// LateTables implements screen.Host.
func (s *screenSource) LateTables() []protocol.TableDelay {
	if s.outset.now != 0 {
		return s.outset.late
	}
	return s.engine.LateTables()
}

func (s *screenSource) DisableBuilds() { s.Waited = true }

func (s *screenSource) AsOf(slot int, f *series.Filter, dates *model.DateRange, size int) (*model.Table, error) {
	in, err := s.engine.derived.AsOf(derived.TableRef{Root: s.root, Slot: slot, Table: s.root.Table(slot)}, f, dates, size, &s.Session)
	if in == nil {
		return nil, err
	}
	return in.Table, err
}

// condition returns that of a resolved ranking.
func (p *plan) condition(q protocol.Query, c *protocol.Change, e *Engine) screen.Condition {
	return screen.Condition{
		Where:    protocol.Condition(q),
		Moment:   p.moment(e, rankingTime(q, c), q.Asked().KnownAt),
		Filter:   p.filter,
		Dates:    p.DateRange,
		Subjects: p.Selection,
	}
}

// rankingTime returns the time at which the expressions of a ranking look at other tables: its
// timestamp or the end of its range, whichever is earlier.
func rankingTime(q protocol.Query, c *protocol.Change) protocol.Instant {
	at, to := protocol.Instant{}, protocol.Instant{}
	switch q := q.(type) {
	case *protocol.Snapshot:
		at, to = c.When(q.Timestamp), q.Range.To
	case *protocol.SelectSnapshot:
		at, to = c.When(q.Timestamp), q.Range.To
	case *protocol.SelectPeriod:
		to = q.Range.To
	}
	if to.Given && (!at.Given || to.Seconds < at.Seconds) {
		return to
	}
	return at
}

// Screen answers a screen. Texts of the answer may be those of the question. The end of ctx is
// noticed between two blocks of subjects.
func (r Reader) Screen(ctx context.Context, q *protocol.Screen, result *protocol.ScreenResult) error {
	return r.run(ctx, &request{op: protocol.OpScreen, message: q, response: result})
}

// Backtest answers a screen at each date of q, one after the other, into result, and calls each
// after every one. It ends with the first error of each. The expressions are parsed and compiled
// once. All dates show one moment, unless a write has replaced history on disk meanwhile that they
// need: Applied tells.
func (r Reader) Backtest(ctx context.Context, q *protocol.Backtest, result *protocol.ScreenResult, each func() error) error {
	return r.run(ctx, &request{op: protocol.OpBacktest, message: q, response: result, each: each})
}

// Explain answers why a screen has a subject, or has not. Texts of the answer may be those of the
// question.
func (r Reader) Explain(ctx context.Context, q *protocol.Explain, result *protocol.Explanation) error {
	return r.run(ctx, &request{op: protocol.OpExplain, message: q, response: result})
}

// Groups answers figures of groups of the subjects that satisfy a condition. Texts of the answer
// may be those of the question.
//
// The condition is evaluated over the universe. What satisfies it makes a universe of its own, in
// which a subject stands once for each of its groups; over that the columns are evaluated.
func (r Reader) Groups(ctx context.Context, q *protocol.Groups, result *protocol.GroupList) error {
	return r.run(ctx, &request{op: protocol.OpGroups, message: q, response: result})
}

// ExecuteScreen answers a prepared screen with a change, as Screen would. Where the change has
// dates it is a back-test, and each is called as by Backtest.
func (r Reader) ExecuteScreen(ctx context.Context, p *PreparedScreen, c *protocol.ScreenChange, result *protocol.ScreenResult, each func() error) error {
	return r.run(ctx, &request{op: protocol.OpScreen, message: p.Screen(), response: result, each: each, screen: &p.screen, screenChange: c})
}

// PreparedScreen is a screen that is asked again with other constants, dates and pages. Its
// expressions are read once, and again when the catalog has changed. It is safe for concurrent use,
// and keeps nothing of a root but the catalog.
type PreparedScreen struct{ screen screen.Prepared }

// PrepareScreen prepares a screen, which belongs to the PreparedScreen from then on. It is answered
// once, into result, so that one which cannot be answered is refused here.
func (r Reader) PrepareScreen(ctx context.Context, q *protocol.Screen, result *protocol.ScreenResult) (*PreparedScreen, error) {
	if err := notSaved(q, "a prepared screen"); err != nil {
		return nil, err
	}
	p := new(PreparedScreen)
	p.screen.Query = *q
	if err := r.ExecuteScreen(ctx, p, &protocol.ScreenChange{}, result, nil); err != nil {
		return nil, err
	}
	return p, nil
}

// Screen returns the screen as it was prepared. It is not to be changed.
func (p *PreparedScreen) Screen() *protocol.Screen { return &p.screen.Query }

// Size returns the bytes that the PreparedScreen keeps, besides the texts of the screen. Its
// program counts whole, though screens of one shape share it.
func (p *PreparedScreen) Size() int {
	q := p.Screen()
	names := len(q.Subjects) + len(q.Only) + len(q.Columns) + len(q.Sort) + len(q.ReportTypes) + len(q.Select)
	for i := range q.Filters {
		const namesPerFilter = 4
		names += namesPerFilter + len(q.Filters[i].In)
	}
	return preparedBytes + 2*nameBytes*names + p.screen.ProgramBytes()
}
