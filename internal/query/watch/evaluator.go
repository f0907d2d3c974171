package watch

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Data is the part of a node's ordinary interface that an Evaluator uses.
type Data interface {
	Query(ctx context.Context, q protocol.Query, r *protocol.Result) error
	Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error
	Catalog(ctx context.Context, c *protocol.Catalog) error
	// WaitApplied returns when queries see an index, and Barrier when they see all acknowledged
	// writes.
	WaitApplied(ctx context.Context, index uint64) error
	Barrier(ctx context.Context) error
}

// EvaluatorOptions of an Evaluator. All fields must be set.
type EvaluatorOptions struct {
	Interval time.Duration   // a query is evaluated at most once in each
	Refresh  time.Duration   // the longest time between two evaluations of a query
	Workers  *admission.Pool // runs the evaluations
	Parallel int             // the maximum number of evaluations that are queued there or running
}

// Evaluator is the Source of a node. It runs a query again after any write, so it needs to know
// nothing of what the query depends on. It also runs it periodically, which finds the changes that
// have no index of their own: a new day, and data that was replaced by another node's.
type Evaluator struct {
	data  Data
	o     EvaluatorOptions
	slots chan struct{} // keeps many watches from filling the queue of the workers

	epoch   time.Time // all queries count their intervals from it, so that they run together
	batches batcher
}

// NewEvaluator returns the source that runs queries on d.
func NewEvaluator(d Data, o EvaluatorOptions) *Evaluator {
	return &Evaluator{data: d, o: o, slots: make(chan struct{}, o.Parallel), epoch: time.Now(), batches: batcher{maxAge: o.Interval / 2}}
}

// Await implements Source. The first page is at least as new as a plain read would be.
func (e *Evaluator) Await(ctx context.Context, flags protocol.Flags, minIndex uint64) (uint64, error) {
	var c protocol.Catalog
	if err := e.data.Catalog(ctx, &c); err != nil { // a node that is not ready fails at once
		return 0, err
	}
	if flags&protocol.FlagLinearizable != 0 {
		if err := e.data.Barrier(ctx); err != nil {
			return 0, fmt.Errorf("wait for a linearizable read: %w", err)
		}
	}
	if flags&protocol.FlagAtLeast != 0 {
		if err := e.data.WaitApplied(ctx, minIndex); err != nil {
			return 0, err
		}
	}
	err := e.data.Catalog(ctx, &c)
	return c.Applied, err
}

// Follow implements Source.
func (e *Evaluator) Follow(ctx context.Context, f *Feed) error {
	for {
		together := e.batches.join()
		page, took, err := e.onWorker(ctx, f.Query())
		busy := errors.Is(err, protocol.ErrOverloaded) // other long queries leave it no room yet
		// An expensive query rests for as long as it ran, so that it cannot occupy a worker.
		rested := time.Since(e.epoch) + took
		next := e.epoch.Add(rested.Truncate(e.o.Interval) + e.o.Interval)
		if e.batches.finish(together); err == nil {
			err = f.Publish(page, page.Applied)
		}
		if err != nil && !busy {
			return err
		}
		select {
		case <-time.After(time.Until(next)):
		case <-ctx.Done():
			return ctx.Err()
		}
		if busy {
			continue
		}
		quiet, cancel := context.WithTimeout(ctx, e.o.Refresh-e.o.Interval)
		err = e.data.WaitApplied(quiet, page.Applied+1)
		refresh := quiet.Err() != nil && ctx.Err() == nil
		if cancel(); err != nil && !refresh {
			return err
		}
	}
}

// onWorker evaluates a query on a worker. It waits for one instead of failing under overload.
func (e *Evaluator) onWorker(ctx context.Context, query protocol.Message) (page *protocol.ScreenResult, took time.Duration, err error) {
	select {
	case e.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, 0, ctx.Err()
	}
	free := sync.OnceFunc(func() { <-e.slots })
	defer free()
	e.o.Workers.Stay()
	closed := e.o.Workers.Run(func() {
		began := time.Now()
		q := running.Begin(ctx, running.Origin{Worker: e.o.Workers, OnLong: free})
		defer q.End()
		page, err = e.evaluate(q, query)
		took = time.Since(began)
	})
	if closed != nil {
		return nil, 0, closed
	}
	return page, took, err
}

func (e *Evaluator) evaluate(ctx context.Context, query protocol.Message) (*protocol.ScreenResult, error) {
	if q, ok := query.(*protocol.Screen); ok {
		if err := e.checkSaved(ctx, q.Saved); err != nil {
			return nil, err
		}
		page := &protocol.ScreenResult{}
		return page, e.data.Screen(ctx, q, page)
	}
	var r protocol.Result
	if err := e.data.Query(ctx, query.(protocol.Query), &r); err != nil {
		return nil, err
	}
	return protocol.RankingPage(&r), nil
}

// checkSaved rejects a saved screen that is not about the newest data; name "" = there is none.
func (e *Evaluator) checkSaved(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	var c protocol.Catalog
	if err := e.data.Catalog(ctx, &c); err != nil {
		return err
	}
	_, saved, err := protocol.FindSaved(c.Tables, name)
	if err == nil && (len(saved.Dates) > 0 || saved.Screen.At.Given || saved.Screen.KnownAt.Given) {
		return protocol.Errorf(protocol.CodeBadRequest, "a watch follows the newest data, but saved screen %q has a date", name)
	}
	return nil // running it reports an unknown name, and suggests only those that the user may see
}
