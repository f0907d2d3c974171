package engine

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// A shard's part of a short screen with cached columns costs less than handing it to another
// goroutine and its response back, so an event loop tries it first, as it does a local screen.

// Limits of such a part: the bytes of its request times the subjects of a shard, which estimates
// its time, and the rows that it may send.
const (
	maxQuickPartWork = 5_000_000
	maxQuickPartRows = partial.MaxShortPage
)

// TryShard is ServeShard for an event loop. It never waits. If it returns false, the call has had
// no effect, and ServeShard must execute it.
func (e *Engine) TryShard(q *protocol.ShardCall, r *protocol.ShardReply) bool {
	return exchange.Try(context.Background(), q, r, e.tryPart)
}

func (e *Engine) tryPart(ctx context.Context, x *exchange.Exchange, request []byte) error {
	shard, h, body, err := decodeTask(request)
	own, shards := e.shard()
	if err != nil || shard != own || h.kind != taskRead || len(body)*len(e.current().AllSubjects())/shards > maxQuickPartWork {
		return ErrExpensive
	}
	rt, release := e.holdKept(func(k *keptRoots) *keptRoot { return k.byIndex[h.index] })
	if rt == nil {
		return ErrExpensive
	}
	defer release()
	q, err := decodeRequest(body)
	if err != nil || rt.NextChange() != h.nextChange || !q.short() {
		return ErrExpensive
	}
	sc := e.working(ctx, true)
	sc.quick = true
	return (&job{request: q, root: rt, header: h, x: x}).run(sc)
}

// short reports whether the request is one screen whose page is likely to take one message.
func (r *request) short() bool {
	if r.op != protocol.OpScreen || len(r.dates()) > 0 {
		return false
	}
	s := *r.message.(*protocol.Screen)
	if r.screen != nil {
		s = override.Screen(s, r.screenChange)
	}
	limit := protocol.PageRows(s.Limit, s.Named())
	return !s.Notices && s.Saved == "" && s.TopPer.By == "" && s.Offset <= maxQuickPartRows-limit
}
