package engine

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/scatter"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// This file executes a request as a job of package scatter, on the coordinator and on the other
// shards.

// coordinate runs a request on all shards that it needs.
func (r Reader) coordinate(ctx context.Context, q request) error {
	// A Reader that must not block cannot wait for other nodes. RETURNS only holds a root here, and
	// each of its own requests comes here again if it must.
	if r.memory && q.op != protocol.OpReturns {
		return ErrNotResident
	}
	shared := &scatter.Request{
		Op:           q.op,
		Message:      q.message,
		Response:     q.response,
		Each:         q.each,
		Delivered:    q.delivered,
		Change:       q.change,
		Prepared:     q.prepared != nil,
		ScreenChange: q.screenChange,
		Holds:        q.holds,
		Portfolio:    q.portfolio,
	}
	// The tries that read the same root also report the same staleness.
	var began outset
	var beganOn *derived.Root
	return r.e.shards.jobs.Coordinate(ctx, shared, r.root, func(j *scatter.Job) error {
		if j.Root != beganOn {
			began, beganOn = outset{}, j.Root
		}
		began.note(r.e)
		sc := r.e.working(ctx, r.memory)
		sc.quick, sc.outset = r.quick, began
		return q.executeJob(j, sc)
	})
}

// followJob executes a job that another node coordinates.
func (e *Engine) followJob(j *scatter.Job) error {
	shared := j.Request
	q := request{
		op:           shared.Op,
		message:      shared.Message,
		response:     shared.Response,
		change:       shared.Change,
		screenChange: shared.ScreenChange,
		holds:        shared.Holds,
		portfolio:    shared.Portfolio,
	}
	if q.screenChange != nil {
		q.screen = &screen.Prepared{Query: *q.message.(*protocol.Screen)}
	}
	sc := e.working(j.Context, j.Quick)
	sc.quick = j.Quick
	return q.executeJob(j, sc)
}

// executeJob executes the request as this engine's part of a job, and gives the scratch back.
func (r *request) executeJob(j *scatter.Job, sc *scratch) error {
	defer sc.engine.end(sc)
	sc.now, sc.zoneDays, sc.share = j.Task.Now, j.Task.ZoneDays, &j.Share
	// The job watches the delivery of responses, so that another try can continue after the last.
	r.each, r.delivered = j.Request.Each, j.Request.Delivered
	err := sc.try(j.Root, func(rt *derived.Root, sc *scratch) error { return r.execute(rt, sc, j) })
	j.Request.Delivered = r.delivered
	return err
}

// workspace returns the working memory that a job needs to begin.
func (s *scratch) workspace() scatter.Workspace {
	return scatter.Workspace{History: &s.Reader, Resolver: &s.Resolver}
}

// listOnShards is list for a scope that has a split table.
func (r *request) listOnShards(j *scatter.Job, e *Engine, scope listScope) error {
	counted, err := j.CollectSubjects(scope.has)
	if err != nil || !j.Shards.Leads() {
		return err
	}
	scope.counted = counted
	return r.list(e, j.Root, &scope)
}
