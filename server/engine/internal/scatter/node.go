// Package scatter coordinates the reads of split tables.
//
// A request begins as on any node. If it turns out to read a table of which the engine has only a
// share, it starts again as a Job, which the receiving node coordinates. One node of each other
// shard runs the same job on the root of the same log index, for its own subjects.
//
// This package starts jobs and repeats those that fail (node.go), encodes and forwards their
// requests (request.go, forward.go), and runs the stages that precede any plan (job.go). It also
// merges the rows of the shards (rows.go). The plans themselves belong to the engine and to package
// screen, beside their local steps. server/engine/DESIGN.md lists all stages.
package scatter

import (
	"context"
	"errors"
	"fmt"
	"time"

	lru "github.com/hashicorp/golang-lru"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
)

// Host is what jobs need of their engine. A root that is held stays readable until its function
// release is called.
type Host struct {
	// Now returns the time in UTC seconds.
	Now func() int64
	// Current returns the newest root, whose dated attributes are those of the present.
	Current func() *derived.Root
	// HoldNewest holds the newest root.
	HoldNewest func() (rt *derived.Root, release func())
	// Hold waits for a log index, and holds its root.
	Hold func(ctx context.Context, index uint64) (rt *derived.Root, release func(), err error)
	// TryHold is like Hold, but never waits. It returns a nil root if the root is not kept.
	TryHold func(index uint64) (rt *derived.Root, release func())
	// Execute runs the plan of a job that another node coordinates.
	Execute func(j *Job) error
	// Queries schedules those jobs among the node's own queries.
	Queries *running.Scheduler
}

// Node runs the jobs of one engine, as their coordinator or as one of their shards. It is safe for
// concurrent use.
type Node struct {
	host  Host
	links *exchange.Links
	// censuses caches the merged facts of split tables (census.go).
	censuses *lru.Cache
}

// NewNode returns a Node that reaches the other shards through links.
func NewNode(host Host, links *exchange.Links) *Node {
	censuses, _ := lru.New(maxCensuses) // It fails only if the size is not positive.
	return &Node{host: host, links: links, censuses: censuses}
}

// A job starts again after retryPause if a node is lost on the way. Only the last try takes a newer
// root.
const (
	maxTries   = 3
	retryPause = 10 * time.Millisecond
)

// Coordinate runs a request on all shards that it needs, or has a node of another version do so. It
// calls execute to run this node's part of each try. If the caller holds a root, all tries read
// that root, and the request is never forwarded. Otherwise held is nil.
func (n *Node) Coordinate(ctx context.Context, q *Request, held *derived.Root, execute func(*Job) error) error {
	// The job must not start again once a response has failed to reach the client.
	var undelivered error
	if each := q.Each; each != nil {
		q.Each = func() error {
			undelivered = each()
			return undelivered
		}
	}
	rt, release := held, func() {}
	defer func() { release() }()
	for try := 1; ; try++ {
		if held == nil && (try == 1 || try == maxTries) {
			release()
			rt, release = n.host.HoldNewest()
		}
		j := n.newJob(ctx, q, rt)
		err := j.run(execute)
		mixed, versionsDiffer := errors.AsType[*exchange.VersionError](err)
		switch {
		case versionsDiffer && (held != nil || operation.Forwarded(ctx)):
			// Only the caller may forward this request.
			return err
		case versionsDiffer:
			err = n.forward(ctx, mixed, try, rt.Applied(), q)
		case j.Shards == nil:
			// The job has called no shard. A request that consists of further requests has already
			// repeated those.
			return err
		}
		if undelivered != nil {
			return undelivered
		}
		if try == maxTries || !errors.Is(err, protocol.ErrUnavailable) {
			return err
		}
		running.From(ctx).Vacate()
		if pause.For(ctx, retryPause) != nil {
			return err
		}
	}
}

// newJob returns the coordinator's job for one try of a request.
func (n *Node) newJob(ctx context.Context, q *Request, rt *derived.Root) *Job {
	now := n.host.Now()
	q.census = census{}
	return &Job{Context: ctx, Request: q, Root: rt, node: n, Task: exchange.Task{
		Kind:       exchange.ReadTask,
		Index:      rt.Applied(),
		NextChange: rt.NextChange(),
		Now:        now,
		ZoneDays:   rt.Catalog().ZoneDays(now),
	}}
}

// Follow runs this node's part of a read that another node coordinates. body is that of the task.
func (n *Node) Follow(ctx context.Context, x *exchange.Exchange, task exchange.Task, body []byte) error {
	// A new day may have begun, and with it new versions of dated attributes.
	n.host.Current()
	rt, release, err := n.host.Hold(ctx, task.Index)
	if err != nil {
		return fmt.Errorf("%w: %w", exchange.ErrDeclined, err)
	}
	defer release()
	if rt.NextChange() != task.NextChange {
		return fmt.Errorf("%w: by its clock, other dated attributes are in effect", exchange.ErrDeclined)
	}
	q, err := decodeRequest(body)
	if err != nil {
		return err
	}
	part := running.Begin(ctx, running.Origin{})
	defer part.End()
	part.Bind(n.host.Queries, protocol.OpShard, q.Message)
	x.Serves(part)
	j := &Job{Context: part, Request: q, Root: rt, Task: task, Shards: x, node: n}
	return part.Cause(j.run(n.host.Execute))
}
