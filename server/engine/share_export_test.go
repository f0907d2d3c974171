package engine

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// OwnsKey reports whether the reports of a key in split tables belong to this engine.
func (e *Engine) OwnsKey(key string) bool { return e.root.Load().OwnsKey(key) }

// Finder returns a function that counts the keys which the current root finds: one by one, and
// again all at once.
func (e *Engine) Finder() func(keys []string) int {
	rt := e.root.Load()
	return func(keys []string) (found int) {
		for _, key := range keys {
			if _, ok := rt.Find(key); ok {
				found++
			}
		}
		return found + len(rt.FindAll(new(model.Resolver), keys))
	}
}

// UsedChunks returns how many chunks and series the table in a slot has.
func (e *Engine) UsedChunks(slot int) (chunks, series int) {
	t := e.root.Load().Table(slot)
	for i := range t.ChunkCount() {
		if t.Chunk(i) != nil {
			chunks++
		}
	}
	return chunks, t.SeriesCount()
}

// ExchangeVersion is the version of the reads between shards.
const ExchangeVersion = int(exchange.Reads)

// FixSurveyID gives all surveys of the engine one ID.
func (e *Engine) FixSurveyID() { e.shards.surveys.NewID = func() uint64 { return 7 } }

// RunPart runs this engine's part of a task on all that a coordinator sends, without recovering
// from panics or waiting for another index.
func (e *Engine) RunPart(ctx context.Context, stream []byte) {
	exchange.Try(ctx, &protocol.ShardCall{Data: stream}, new(protocol.ShardReply), func(ctx context.Context, x *exchange.Exchange, request []byte) error {
		if _, task, _, err := exchange.DecodeTask(request); err != nil || task.Index != e.Applied() {
			return err
		}
		return e.takePart(ctx, x, request)
	})
}
