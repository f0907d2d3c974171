package scatter

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// A shard's part of a short screen with cached columns costs less than handing it to another
// goroutine and its response back, so an event loop tries it first, as it does a local screen.

const (
	// maxQuickPartWork limits the bytes of such a part's request times the subjects of a shard,
	// which estimates its time.
	maxQuickPartWork = 5_000_000
	// maxQuickPartRows limits the rows that such a part may send.
	maxQuickPartRows = partial.MaxShortPage
)

// TryFollow is Follow for an event loop, and takes the task in its encoded form. It never waits.
// After any error, the task must be run in the ordinary way.
func (n *Node) TryFollow(ctx context.Context, x *exchange.Exchange, request []byte) error {
	shard, task, body, err := exchange.DecodeTask(request)
	if err != nil || task.Kind != exchange.ReadTask {
		return screen.ErrExpensive
	}
	newest := n.host.Current()
	own, shards := newest.Shard()
	if shard != own || len(body)*len(newest.AllSubjects())/shards > maxQuickPartWork {
		return screen.ErrExpensive
	}
	rt, release := n.host.TryHold(task.Index)
	if rt == nil {
		return screen.ErrExpensive
	}
	defer release()
	q, err := decodeRequest(body)
	if err != nil || rt.NextChange() != task.NextChange || !q.short() {
		return screen.ErrExpensive
	}
	j := &Job{Context: ctx, Request: q, Root: rt, Task: task, Shards: x, Quick: true, node: n}
	return j.run(n.host.Execute)
}

// short reports whether the request is one screen whose page is likely to take one message.
func (r *Request) short() bool {
	if r.Op != protocol.OpScreen || len(r.dates()) > 0 {
		return false
	}
	s := *r.Message.(*protocol.Screen)
	if r.ScreenChange != nil {
		s = override.Screen(s, r.ScreenChange)
	}
	limit := protocol.PageRows(s.Limit, s.Named())
	return !s.Notices && s.Saved == "" && s.TopPer.By == "" && s.Offset <= maxQuickPartRows-limit
}
