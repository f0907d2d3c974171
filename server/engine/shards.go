package engine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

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

// shardLinks connects an engine to the other shards.
type shardLinks struct {
	peers    Shards // nil = there are none
	sessions exchange.Sessions
}

// SetShards connects the engine to the other shards. It must precede the first query. Without it,
// an engine that has only a share of a table rejects what needs the rest as unavailable.
func (e *Engine) SetShards(s Shards) { e.shards.peers = s }

// ServeShard executes this engine's part of a query that another node coordinates.
func (e *Engine) ServeShard(ctx context.Context, q *protocol.ShardCall, r *protocol.ShardReply) error {
	return e.shards.sessions.Serve(ctx, q, r, e.takePart)
}

// CloseShards ends those parts, and declines further ones. It must precede closing the store.
func (e *Engine) CloseShards() { e.shards.sessions.Close() }

// taskKind says what a coordinator asks of a shard.
type taskKind int

const (
	taskSurvey taskKind = iota
	taskRead
)

// version returns the one that this program speaks. Other releases have further kinds of read.
func (t taskKind) version() exchange.Version {
	if t == taskSurvey {
		return exchange.Surveys
	}
	return exchange.Reads
}

// taskHeader begins each request to a shard.
type taskHeader struct {
	kind  taskKind
	index uint64 // of the log

	// Of a read: two roots of one index have the same attributes if their next change is the same.
	nextChange int64
	now        int64 // the coordinator's time
	// zoneDays is its day in each market zone of the catalog. They follow the body, and there are
	// none until all nodes have the write level of market zones.
	zoneDays []int64
}

// open starts a task on other shards.
func (e *Engine) open(ctx context.Context, h taskHeader, shards []int, body []byte) *exchange.Exchange {
	return e.shards.sessions.Open(ctx, e.shards.peers, shards, func(shard int) []byte {
		const headerBytes = 48
		w := make(partial.Writer, 0, headerBytes+len(body))
		w.Int(int(h.kind.version()))
		w.Int(shard)
		w.Int(int(h.kind))
		w.Uint64(h.index)
		w.Int64(h.nextChange)
		w.Int64(h.now)
		w.Bytes(body)
		for _, day := range h.zoneDays {
			w.Int64(day)
		}
		return w
	})
}

// errDeclined marks an error of this node alone, so that the caller tries another one.
var errDeclined = exchange.ErrDeclined

// catchUpWait is how long a shard waits for the index that a coordinator names.
const catchUpWait = 2 * time.Second

// decodeTask reads what open has written.
func decodeTask(request []byte) (shard int, h taskHeader, body []byte, err error) {
	r := partial.NewReader(request)
	version, shard, kind := exchange.Version(r.Int()), r.Int(), taskKind(r.Int()) // the same in all versions
	if version != kind.version() {
		return 0, h, nil, kind.version().Decline(version)
	}
	h = taskHeader{kind: kind, index: r.Uint64(), nextChange: r.Int64(), now: r.Int64()}
	body = r.Bytes()
	for r.More() && len(h.zoneDays) < protocol.MaxTables {
		h.zoneDays = append(h.zoneDays, r.Int64())
	}
	return shard, h, body, r.Close()
}

// takePart runs this engine's part of a task.
func (e *Engine) takePart(ctx context.Context, x *exchange.Exchange, request []byte) error {
	shard, h, body, err := decodeTask(request)
	if err != nil {
		return err
	}
	if err := e.catchUp(ctx, h.index); err != nil {
		return fmt.Errorf("%w: %w", errDeclined, err)
	}
	if own, _ := e.shard(); own != shard {
		return fmt.Errorf("%w: it holds shard %d", errDeclined, own)
	}
	if h.kind != taskSurvey {
		return e.follow(ctx, x, h, body)
	}
	answer, err := e.answerSurvey(ctx, body)
	if err == nil {
		_, err = x.Gather("survey", answer)
	}
	return err
}

func (e *Engine) catchUp(ctx context.Context, index uint64) error {
	if e.Applied() >= index {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpWait)
	defer cancel()
	return e.WaitApplied(ctx, index)
}

// askShards sends a question to one node of each shard, which answers once it has applied an index.
// nil means all shards. The answers are in the order of the shards.
func (e *Engine) askShards(ctx context.Context, index uint64, shards []int, question []byte) (answers [][]byte, err error) {
	own, count := e.shard()
	if shards == nil {
		shards = allShards(count)
	}
	others := slices.DeleteFunc(slices.Clone(shards), func(shard int) bool { return shard == own })
	x := e.open(ctx, taskHeader{kind: taskSurvey, index: index}, others, question)
	defer x.Close()
	var answer []byte
	at := slices.Index(shards, own)
	if at >= 0 {
		if err := e.WaitApplied(ctx, index); err != nil {
			return nil, err
		}
		if answer, err = e.answerSurvey(ctx, question); err != nil {
			return nil, err
		}
	}
	if answers, err = x.Gather("survey", nil); err != nil {
		return nil, err
	}
	if answers = answers[1:]; at >= 0 {
		answers = slices.Insert(answers, at, answer)
	}
	return answers, nil
}

func allShards(count int) []int {
	shards := make([]int, count)
	for i := range shards {
		shards[i] = i
	}
	return shards
}
