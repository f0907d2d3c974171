package engine

import (
	"context"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/scatter"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/survey"
)

// This file connects an engine to the packages that coordinate shards: scatter for reads, and
// survey for writes and calendars.

// Shards reaches the nodes that hold the other shares of split tables. Its methods must be safe for
// concurrent use.
type Shards interface {
	// Readers returns the nodes of a shard, in the order in which they are to be tried.
	Readers(shard int) []string
	// Call has a node's engine execute ServeShard. It must not repeat the call, and must fail if
	// the node does not respond within a few seconds. r owns its data afterwards.
	Call(ctx context.Context, node string, q *protocol.ShardCall, r *protocol.ShardReply) error
}

// ShardStarter is an optional interface of Shards, which saves a goroutine for each call.
type ShardStarter interface {
	// Start is Call, but passes the outcome to done, which does not block. It keeps nothing of q.
	// If it returns false, it has done nothing.
	Start(node string, q *protocol.ShardCall, done func(protocol.ShardReply, error)) bool
}

var _ exchange.Starter = ShardStarter(nil)

// shardLinks is an engine's side of the cluster.
type shardLinks struct {
	links   exchange.Links
	jobs    *scatter.Node
	surveys *survey.Surveyor
}

// connectShards sets up e.shards. The scheduler, the writer and the calendars must exist.
func (e *Engine) connectShards() {
	e.shards.jobs = scatter.NewNode(scatter.Host{
		Now:        e.now,
		Current:    e.current,
		HoldNewest: e.holdNewest,
		Hold:       e.hold,
		TryHold:    e.tryHold,
		Execute:    e.followJob,
		Queries:    e.queries,
	}, &e.shards.links)
	e.shards.surveys = survey.New(survey.Host{
		Root:          func() *model.Root { return &e.root.Load().Root },
		WaitApplied:   e.WaitApplied,
		Writer:        e.writer,
		BetweenWrites: e.betweenWrites,
		Examine:       e.examine,
		Preview:       e.previewShare,
		Imports:       e.Imports,
		Calendars:     e.calendars,
	}, &e.shards.links)
}

// SetShards connects the engine to the other shards. It must precede the first query. Without it,
// an engine that has only a share of a table rejects what needs the rest as unavailable.
func (e *Engine) SetShards(s Shards) { e.shards.links.Peers = s }

// ServeShard executes this engine's part of a query that another node coordinates.
func (e *Engine) ServeShard(ctx context.Context, q *protocol.ShardCall, r *protocol.ShardReply) error {
	return e.shards.links.Sessions.Serve(ctx, q, r, e.takePart)
}

// TryShard is ServeShard for an event loop. It never waits. If it returns false, the call has had
// no effect, and ServeShard must execute it.
func (e *Engine) TryShard(q *protocol.ShardCall, r *protocol.ShardReply) bool {
	return exchange.Try(context.Background(), q, r, e.shards.jobs.TryFollow)
}

// CloseShards ends the parts that ServeShard has begun, and declines further parts. It must precede
// closing the store.
func (e *Engine) CloseShards() { e.shards.links.Sessions.Close() }

// takePart runs this engine's part of a task. If it declines, the coordinator tries another node.
func (e *Engine) takePart(ctx context.Context, x *exchange.Exchange, request []byte) error {
	shard, task, body, err := exchange.DecodeTask(request)
	if err != nil {
		return err
	}
	if err := e.catchUp(ctx, task.Index); err != nil {
		return fmt.Errorf("%w: %w", exchange.ErrDeclined, err)
	}
	if own, _ := e.root.Load().Shard(); own != shard {
		return fmt.Errorf("%w: it holds shard %d", exchange.ErrDeclined, own)
	}
	if task.Kind == exchange.SurveyTask {
		return e.shards.surveys.Follow(x, body)
	}
	return e.shards.jobs.Follow(ctx, x, task, body)
}

// catchUpWait is how long a shard waits for the index that a coordinator names.
const catchUpWait = 2 * time.Second

func (e *Engine) catchUp(ctx context.Context, index uint64) error {
	if e.Applied() >= index {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpWait)
	defer cancel()
	return e.WaitApplied(ctx, index)
}

// Partial reports whether the engine has only a share of a table, whose queries therefore wait for
// other nodes.
func (e *Engine) Partial(table string) bool {
	rt := e.root.Load()
	slot, ok := rt.Catalog().Find(table)
	return ok && rt.Partial(slot)
}
