package exchange

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Caller reaches the nodes of other shards.
type Caller interface {
	Readers(shard int) []string
	Call(ctx context.Context, node string, q *protocol.ShardCall, r *protocol.ShardReply) error
}

// Starter is a Caller that can make a call without a goroutine that waits for it.
type Starter interface {
	// Start is Call, but passes the outcome to done, which must not block. It keeps nothing of q.
	// If it returns false, it has done nothing.
	Start(node string, q *protocol.ShardCall, done func(protocol.ShardReply, error)) bool
}

// readAhead is how many responses of a shard may wait for the coordinator.
const readAhead = 4

// Open starts a query on one node of each of some other shards, with a request for each. The
// caller becomes its coordinator, and must call Close. caller may be nil if there are no peers.
func (s *Sessions) Open(ctx context.Context, caller Caller, shards []int, request func(shard int) []byte) *Exchange {
	ctx, cancel := context.WithCancel(ctx)
	e := &Exchange{leads: true, close: cancel, channels: make([]channel, len(shards))}
	for i, shard := range shards {
		p := &peer{ctx: ctx, caller: caller, shard: shard, queued: make(chan struct{}, 1), received: make(chan []byte, readAhead)}
		e.channels[i] = channel{link: p, query: running.From(ctx), peers: len(shards)}
		p.start(appendMessage(nil, stepOpen, request(shard)), &s.runners)
	}
	return e
}

// peer is the coordinator's link to a shard.
type peer struct {
	ctx    context.Context
	caller Caller
	shard  int

	mu     sync.Mutex
	outbox []byte
	queued chan struct{} // the outbox has data

	received chan []byte
	err      error    // why received is closed; nil = the part has ended
	others   []string // the nodes that have declined the version
	heard    bool     // data has arrived, so that no other node can take over
}

func (p *peer) send(step Step, body []byte) error {
	p.mu.Lock()
	p.outbox = appendMessage(p.outbox, step, body)
	p.mu.Unlock()
	select {
	case p.queued <- struct{}{}:
	default:
	}
	return nil
}

func (p *peer) read() (data []byte, err error) {
	if len(p.received) > 0 {
		return p.await()
	}
	running.From(p.ctx).Idle(func() { data, err = p.await() })
	return data, err
}

func (p *peer) await() ([]byte, error) {
	select {
	case data, ok := <-p.received:
		if ok {
			return data, nil
		}
	case <-p.ctx.Done():
		return nil, p.canceled()
	}
	if p.err != nil {
		return nil, p.err
	}
	return nil, protocol.Errorf(protocol.CodeInternal, "the shards are out of step: shard %d has ended its part early", p.shard)
}

func (p *peer) canceled() error { return fmt.Errorf("wait for shard %d: %w", p.shard, p.ctx.Err()) }

// firstCall is the outcome of a call that a Starter has made to the first node.
type firstCall struct {
	session uint64
	reply   protocol.ShardReply
	err     error
}

// start sends the request. Most parts take one call; only the others get a goroutine.
func (p *peer) start(request []byte, r *runners) {
	var nodes []string
	if p.caller != nil {
		nodes = p.caller.Readers(p.shard)
	}
	if starter, ok := p.caller.(Starter); ok && len(nodes) > 0 && len(request) <= protocol.MaxShardData && p.ctx.Err() == nil {
		session := rand.Uint64()
		done := func(reply protocol.ShardReply, err error) {
			if err != nil || reply.State != protocol.ShardDone {
				r.start(func() { p.run(nodes, request, &firstCall{session, reply, err}) })
				return
			}
			p.received <- reply.Data // the channel has room
			close(p.received)
		}
		if starter.Start(nodes[0], &protocol.ShardCall{Session: session, Data: request}, done) {
			return
		}
	}
	r.start(func() { p.run(nodes, request, nil) })
}

// run tries the nodes of the shard in turn, until one has begun to send its part. first may be nil.
func (p *peer) run(nodes []string, request []byte, first *firstCall) {
	defer close(p.received)
	var causes []string
	for _, node := range nodes {
		err := p.converse(node, request, first)
		if first = nil; err == nil {
			return
		}
		if causes = append(causes, err.Error()); p.heard || p.ctx.Err() != nil {
			break
		}
	}
	switch {
	case p.ctx.Err() != nil:
		p.err = p.canceled()
	case len(causes) == 0:
		p.err = p.unavailable("no node that holds it is known to be ready")
	default:
		p.err = p.unavailable(strings.Join(causes, "; "))
		if len(p.others) > 0 {
			p.err = &VersionError{p.err, p.others}
		}
	}
}

func (p *peer) unavailable(cause string) error {
	err := protocol.Errorf(protocol.CodeUnavailable, "shard %d is unavailable: %s", p.shard, cause)
	err.Detail = protocol.ShardUnavailable
	return err
}

// converse makes the calls of one session, except for a first one that has been made.
func (p *peer) converse(node string, unsent []byte, first *firstCall) (err error) {
	q := protocol.ShardCall{Session: rand.Uint64()}
	if first != nil {
		q.Session = first.session
	}
	defer p.keepAlive(node, q.Session)()
	for state := protocol.ShardWaits; state != protocol.ShardDone; q.Sequence, first = q.Sequence+1, nil {
		if q.Data = nil; state == protocol.ShardWaits {
			if len(unsent) == 0 {
				unsent = p.awaitOutbox()
			}
			n := min(len(unsent), protocol.MaxShardData)
			q.Data, unsent = unsent[:n], unsent[n:]
		}
		if state, err = p.call(node, &q, first); err != nil {
			if p.ctx.Err() != nil {
				go p.abandon(node, q.Session)
			}
			return err
		}
	}
	return nil
}

// call makes one call unless it has been made, and passes on its data.
func (p *peer) call(node string, q *protocol.ShardCall, made *firstCall) (protocol.ShardState, error) {
	var r protocol.ShardReply
	if err := p.ctx.Err(); err != nil {
		return 0, err
	}
	var err error
	if made != nil {
		r, err = made.reply, made.err
	} else {
		err = p.caller.Call(p.ctx, node, q, &r)
	}
	if err != nil {
		return 0, err
	}
	if r.State >= protocol.ShardDeclines {
		if bytes.Contains(r.Data, []byte(otherVersion)) {
			p.others = append(p.others, node)
		}
		return 0, errors.New(node + ": " + string(r.Data))
	}
	if len(r.Data) > 0 {
		select {
		case p.received <- r.Data:
			p.heard = true
		case <-p.ctx.Done(): // the next call reports it
		}
	}
	return r.State, nil
}

// awaitOutbox returns what the coordinator has written, or nothing if the query has ended.
func (p *peer) awaitOutbox() (data []byte) {
	for len(data) == 0 {
		select {
		case <-p.queued:
		case <-p.ctx.Done():
			return nil
		}
		p.mu.Lock()
		data, p.outbox = p.outbox, nil
		p.mu.Unlock()
	}
	return data
}

// keepAlive keeps a session from expiring while the coordinator computes or waits for its turn.
func (p *peer) keepAlive(node string, session uint64) (stop func()) {
	const every = idleTimeout / 3
	ctx, cancel := context.WithCancel(p.ctx)
	first := time.AfterFunc(every, func() {
		for ; ctx.Err() == nil; _ = pause.For(ctx, every) {
			// The next call of the query reports any failure.
			_ = p.caller.Call(ctx, node, &protocol.ShardCall{Session: session, Sequence: keepAliveSequence}, new(protocol.ShardReply))
		}
	})
	return func() {
		first.Stop()
		cancel()
	}
}

// abandon frees a session. If the call fails, the session expires.
func (p *peer) abandon(node string, session uint64) {
	_ = p.caller.Call(context.WithoutCancel(p.ctx), node, &protocol.ShardCall{Session: session, End: true}, new(protocol.ShardReply))
}
