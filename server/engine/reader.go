package engine

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Reader answers queries. Each query resets the Result that it is given and fills it with the data
// of one moment. Subjects and texts in it are immutable and may be kept; IDs borrow from the query;
// the slices are the Result's own.
type Reader struct {
	e      *Engine
	root   *derived.Root // held by the caller; nil = the newest
	outset *outset       // the moment as of which screens run on root; nil = the present
	memory bool
	quick  bool
}

// Memory returns a Reader that never reads the store, for callers that must not block: a query that
// would have to returns ErrNotResident.
func (e *Engine) Memory() Reader { return Reader{e: e, memory: true} }

// Quick returns a Reader for event loops: one of Memory that answers screens from columns which are
// cached. One that would recompute many of them returns ErrExpensive, and a query with a large
// result ErrNotResident.
func (e *Engine) Quick() Reader { return Reader{e: e, memory: true, quick: true} }

// Query answers one of the queries of protocol.
func (r Reader) Query(q protocol.Query, result *protocol.Result) error {
	return r.run(context.Background(), &request{op: q.Op(), message: q, response: result})
}

// Execute answers a prepared query with a change, as Prepared.Execute does.
func (r Reader) Execute(p *Prepared, c *protocol.Change, result *protocol.Result) error {
	return r.run(context.Background(), &request{op: p.op, message: p.query, response: result, prepared: p, change: *c})
}

// maxTries is how often a query that is overtaken by writes starts again before it holds its root.
const maxTries = 2

// attempt runs a query at the newest root, and again at the next one if the store no longer has a
// series that it needs as it was, so that an answer is always of one moment. A held root has all
// of its series until the store is replaced.
func (r Reader) attempt(ctx context.Context, ask func(rt *derived.Root, sc *scratch) error) error {
	e := r.e
	sc := e.working(ctx, r.memory)
	sc.quick = r.quick
	defer e.end(sc)
	if r.outset != nil {
		sc.outset = *r.outset
	}
	if r.root != nil {
		err := sc.try(r.root, ask)
		if errors.Is(err, series.ErrMoved) {
			return fmt.Errorf("%w: the store was replaced: %w", ErrNotKept, err)
		}
		return err
	}
	for range maxTries {
		if err := sc.try(e.current(), ask); err == nil || !errors.Is(err, series.ErrMoved) {
			return err
		}
	}
	err := sc.tryHeld(ask)
	if errors.Is(err, series.ErrMoved) {
		return protocol.Errorf(protocol.CodeUnavailable, "the data of this node was replaced during the query; try again")
	}
	return err
}

// tryHeld runs a query on the newest root, whose history stays readable while writes go on.
func (s *scratch) tryHeld(ask func(rt *derived.Root, sc *scratch) error) error {
	rt, release := s.engine.holdNewest()
	defer release()
	return s.try(rt, ask)
}

// try runs a query once. A load error takes precedence, because it invalidates the query's outcome.
func (s *scratch) try(rt *derived.Root, ask func(rt *derived.Root, sc *scratch) error) error {
	s.Reader.Reset()
	err := ask(rt, s)
	if failed := s.Reader.Err(); failed != nil {
		err = failed
	}
	s.engine.derived.EndAttempt(&s.Session, err == nil)
	return err
}
