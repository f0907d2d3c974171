package compare

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"

	"github.com/kamaitachi/kamaitachi/bench"
)

// appScreen is a screen that the application sends with new constants each time.
type appScreen struct {
	fields  func(rnd *rand.Rand) string // of the request, without its date and limit
	columns []string                    // that are compared with the other sides
	// call is the screen for application.py. It draws the same random numbers as fields.
	call   func(rnd *rand.Rand, day int64) string
	past   bool // at a new past date each time, as known then
	warmup int  // requests that fill the time index, whatever their speed
}

// pastScreeners is the number of callers of past screens. With more, a node that takes long for
// each would reject many, since it has the default max_queue_age.
const pastScreeners = 2

func (a appScreen) body(rnd *rand.Rand, at int64) string {
	if a.past {
		return fmt.Sprintf(`{%s,"limit":%d,"at":%d,"known_at":"at"}`, a.fields(rnd), screenPage, at)
	}
	return fmt.Sprintf(`{%s,"limit":%d}`, a.fields(rnd), screenPage)
}

func (a appScreen) sender(n *appNode) datedCaller {
	rnd := newRand()
	return func(ctx context.Context, at int64) error {
		return n.web.send(ctx, screenRoute, a.body(rnd, at))
	}
}

// caller derives the constants of a past screen from its time, so that both builds get the same
// ones.
func (a appScreen) caller(n *appNode) caller {
	if a.past {
		return n.atNewDates(n.data.pastDates(), func(ctx context.Context, at int64) error {
			return n.web.send(ctx, screenRoute, a.body(seededRand(at), at))
		})
	}
	send := a.sender(n)
	return func(ctx context.Context) error { return send(ctx, 0) }
}

func (a appScreen) open(ctx context.Context, t *trial) (meter, error) {
	if a.past {
		return a.openPast(ctx, t, appSpec{subjects: t.o.Subjects})
	}
	n, err := t.sharedApp(ctx)
	if err != nil {
		return nil, err
	}
	if err := a.check(ctx, t, n); err != nil {
		return nil, err
	}
	return t.callersMeter(ctx, screeners, t.o.Time, []int{n.PID()}, func() caller { return a.caller(n) })
}

// openPast starts a node for this screen alone, so that no other load has used up its time index.
func (a appScreen) openPast(ctx context.Context, t *trial, spec appSpec) (meter, error) {
	n, err := t.startApp(ctx, &t.ends, spec, "")
	if err != nil {
		return nil, err
	}
	// The check is of the build. It needs room in the cache, which a larger market may fill.
	if spec.subjects == t.o.Subjects {
		if err := n.checkDateCache(ctx, n.data.pastDates(), a.sender(n)); err != nil {
			return nil, err
		}
	}
	if err := repeat(ctx, t.scaled(a.warmup), a.caller(n)); err != nil {
		return nil, err
	}
	if err := a.check(ctx, t, n); err != nil {
		return nil, err
	}
	return t.callersMeter(ctx, pastScreeners, t.o.Time, []int{n.PID()}, func() caller { return a.caller(n) })
}

// onStatements returns a side with a multiple of the usual number of stocks. A screen counts as
// that many requests.
func (a appScreen) onStatements(label string, multiple int) side {
	return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
		clear(t.screened) // the sides have different markets
		m, err := a.openPast(ctx, t, appSpec{subjects: multiple * t.o.Subjects, statementsOnly: true})
		return countedAs(multiple, m), err
	}}
}

func repeat(ctx context.Context, times int, call caller) error {
	for range times {
		if err := call(ctx); err != nil {
			return err
		}
	}
	return nil
}

// check compares some results with those of the other build, and records them for the peers.
func (a appScreen) check(ctx context.Context, t *trial, n *appNode) error {
	for i := range int64(checkedScreens) {
		at := n.data.pastDates().checkTime(i)
		cells, err := n.web.screenCells(ctx, a.body(seededRand(at), at), a.columns)
		if err != nil {
			return err
		}
		if err := t.agree(at, cells); err != nil {
			return err
		}
	}
	return nil
}

// screenCells returns the subjects and some columns of a screen, whose response must have a list of
// notices.
func (w webClient) screenCells(ctx context.Context, request string, columns []string) (cells []string, err error) {
	var body bytes.Buffer
	if err := w.copy(ctx, &body, screenRoute, request); err != nil {
		return nil, err
	}
	var page struct {
		Data []struct {
			Subject struct{ Subject string }
			Data    map[string]json.RawMessage
		}
		Notices []json.RawMessage
	}
	if err := json.Unmarshal(body.Bytes(), &page); err != nil {
		return nil, err
	}
	if page.Notices == nil {
		return nil, fmt.Errorf("%w: the response has no list of notices", errMismatch)
	}
	for _, row := range page.Data {
		cells = append(cells, row.Subject.Subject)
		for i, column := range columns {
			cell := bytes.Trim(bytes.TrimPrefix(row.Data[column], []byte("null")), `["]`) // a tag is a list of one text
			if i == 0 && len(cells) == 1 && len(cell) == 0 {
				return nil, fmt.Errorf("%w: the first row has no %s", errMismatch, column)
			}
			cells = append(cells, string(cell))
		}
	}
	return cells, nil
}

// openAppMemory measures a node of its own. A round has fixed numbers of requests, so that a faster
// build does not receive more.
func openAppMemory(ctx context.Context, t *trial) (meter, error) {
	const screens, ticks = 100, 3
	n, err := t.startApp(ctx, &t.ends, appSpec{subjects: t.o.Subjects}, "")
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*sample, error) {
		for _, screen := range []appScreen{savedScreener, sectorScreen} {
			if err := repeat(ctx, t.scaled(screens), screen.caller(n)); err != nil {
				return nil, err
			}
		}
		s := &sample{Outcome: &bench.Outcome{Requests: 1, Latency: bench.NewLatency()}}
		return s, n.whileWatched(ctx, t.scaled(watchingUsers), func(ctx context.Context, deliver caller) error {
			if err := repeat(ctx, ticks, deliver); err != nil {
				return err
			}
			return n.web.readMetrics(ctx, map[string]*float64{rssMetric: &s.size})
		})
	}, nil
}
