package httpcompat

import (
	"cmp"
	"context"
	"errors"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The ways on which a request is answered, each over the same model.
var ways = map[string]func(*modelBackend) Backend{
	"on the loop":      func(b *modelBackend) Backend { return localBackend{modelBackend: b, inline: b.calls()} },
	"put off by it":    func(b *modelBackend) Backend { return localBackend{modelBackend: b, inline: never{}} },
	"by workers":       func(b *modelBackend) Backend { return newComputing(b, b.calls()) },
	"from the store":   func(b *modelBackend) Backend { return newComputing(b, never{}) },
	"through a relay":  func(b *modelBackend) Backend { return newAsync(b, false) },
	"relayed, at once": func(b *modelBackend) Backend { return newAsync(b, true) },
	"read by a node":   func(b *modelBackend) Backend { return withNode(newAsync(b, false)) },
	"read, at once":    func(b *modelBackend) Backend { return withNode(newAsync(b, true)) },
}

// startOn serves a model on one of the ways until the test ends, and returns the base URL.
func startOn(t *testing.T, way func(*modelBackend) Backend, b *modelBackend, o Options) (url string) {
	t.Helper()
	_, url = serveOn(t, way, b, o)
	return url
}

// serveOn is startOn, and returns the server too.
func serveOn(t *testing.T, way func(*modelBackend) Backend, b *modelBackend, o Options) (s *Server, url string) {
	t.Helper()
	backend := way(b)
	switch b := backend.(type) {
	case LocalBackend:
		if workers, _ := b.Workers(); workers.Warm != nil {
			t.Cleanup(workers.Close) // after the server has ended
		}
	case AsyncBackend:
		t.Cleanup(b.Printers().Close)
	}
	return start(t, backend, o)
}

var errWouldBlock = errors.New("would block")

// localBackend is a LocalBackend without a cache. Without workers, goroutines serve what its event
// loops do not.
type localBackend struct {
	*modelBackend
	inline  LoopReader
	workers admission.Workers
	warm    Querier
}

var _ LocalBackend = localBackend{}

func (l localBackend) Inline() (LoopReader, error)           { return l.inline, errWouldBlock }
func (l localBackend) Workers() (admission.Workers, Querier) { return l.workers, l.warm }
func (localBackend) NewReplyCache() ReplyCache               { return nil }

func (l localBackend) TableSettings(table string) *protocol.Table {
	l.mu.Lock()
	defer l.mu.Unlock()
	return tableref.Find(l.model.Catalog().Tables, cmp.Or(table, "1"))
}

// never answers nothing on a loop.
type never struct{}

func (never) Query(context.Context, protocol.Query, *protocol.Result) error { return errWouldBlock }

func (never) Call(context.Context, operation.Call) (uint64, error) { return 0, errWouldBlock }

// newComputing returns a backend whose loops put everything off, with workers.
func newComputing(b *modelBackend, warm Querier) Backend {
	return localBackend{b, never{}, admission.Workers{Warm: newPool(), Cold: newPool()}, warm}
}

func newPool() *admission.Pool { return admission.NewPool(admission.Options{Workers: 1, Room: 100}) }

// asyncBackend is a backend that asks the model elsewhere, or at once while it is asked.
type asyncBackend struct {
	*modelBackend
	atOnce   bool
	printers *admission.Pool
	node     *Handler // reads what is passed on; nil = nothing is
}

func newAsync(b *modelBackend, atOnce bool) Backend { return asyncBackend{b, atOnce, newPool(), nil} }

// withNode lets a backend pass queries on as they came.
func withNode(b Backend) Backend {
	a := b.(asyncBackend)
	var err error
	if a.node, err = NewHandler(a.modelBackend, quiet()); err != nil {
		panic(err)
	}
	return a
}

func (a asyncBackend) Pass(op protocol.Op, body []byte, _ time.Duration, _ []byte, to Receiver) bool {
	if a.node == nil {
		return false
	}
	answer := func() {
		answers := a.node.NewAnswers(a.calls(), nil)
		w := Waker(nil)
		var data protocol.JSON
		applied, ok := answers.Find(op, body)
		var failed error
		if op == protocol.OpScreen {
			data, applied, failed = answers.Screen(context.Background(), body, new(admission.Pool))
		} else if ok {
			if err := data.Decode(answers.AppendTo(nil)); err != nil {
				panic(err)
			}
		}
		if failed != nil {
			w = to.Answered(failed)
		} else if len(data) > 0 {
			w = to.Printed(data, applied)
		} else {
			w = to.Unread()
		}
		if w != nil {
			w.Wake()
		}
	}
	if a.atOnce {
		answer()
	} else {
		go answer()
	}
	return true
}

func (a asyncBackend) NewForwarder(any, bool) Forwarder { return a }
func (a asyncBackend) Printers() *admission.Pool        { return a.printers }
func (asyncBackend) Flush()                             {}

func (a asyncBackend) Ask(q protocol.Query, r *protocol.Result, timeout time.Duration, _ []byte, to Receiver) error {
	if a.atOnce {
		if w := a.answer(q, r, timeout, to); w != nil {
			w.Wake()
		}
		return nil
	}
	go func() {
		if w := a.answer(q, r, timeout, to); w != nil {
			w.Wake()
		}
	}()
	return nil
}

func (a asyncBackend) answer(q protocol.Query, r *protocol.Result, timeout time.Duration, to Receiver) (w Waker) {
	defer func() {
		if p := recover(); p != nil { // as a forwarder that panics would not be one
			w = to.Answered(errors.New("the backend fell over"))
		}
	}()
	ctx := context.Background()
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	var fresh protocol.Result
	if err := a.do(ctx, func(m *oracle.Model) error { return oracletest.Ask(m, q, &fresh).Err }); err != nil {
		return to.Answered(err)
	}
	if err := r.Decode(fresh.AppendTo(nil)); err != nil {
		return to.Answered(err)
	}
	r.Applied = fresh.Applied
	r.IDs = append(r.IDs[:0], fresh.IDs...)
	return to.Answered(nil)
}

// TestGoldenAnswersOnEveryPath asks on each way, and again and again, so that what is remembered
// answers too.
func TestGoldenAnswersOnEveryPath(t *testing.T) {
	for name, way := range ways {
		t.Run(name, func(t *testing.T) {
			for _, c := range goldenCases() {
				c.check(t, c.run(t, way, 1))
			}
			for _, c := range queryGoldens() {
				c.check(t, c.run(t, way, 4))
			}
		})
	}
}
