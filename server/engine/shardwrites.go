package engine

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// On a shard, a write takes these steps: Check; Admit; Localize; Survey, if NeedsSurvey; the log
// and Apply; Total. With a full copy the methods of this file involve no other node.

// ErrStaleSurvey is the outcome of a write that changed nothing because its survey is missing or
// out of date. The caller should survey it again and retry.
var ErrStaleSurvey = write.ErrStaleSurvey

// NeedsSurvey reports whether Survey must precede the append of a write.
func (e *Engine) NeedsSurvey(w *protocol.Write) bool { return e.shards.surveys.Needed(w) }

// Survey sets w.Survey to what the write needs to know of other shards' reports, or returns why
// they reject it. Like Check, it returns *protocol.Repeated if the write was applied before.
func (e *Engine) Survey(ctx context.Context, w *protocol.Write) error {
	return e.unlessRepeated(w, e.shards.surveys.Survey(ctx, w))
}

// Total completes w.Removed with the counts of the other shards, after the log entry of an index
// has applied the write here. Its errors have CodeUnknownOutcome.
func (e *Engine) Total(ctx context.Context, index uint64, w *protocol.Write) error {
	return e.shards.surveys.Total(ctx, index, w)
}

// AllImports is Imports with the counts of all shards.
func (e *Engine) AllImports(ctx context.Context) (*protocol.ImportList, error) {
	return e.shards.surveys.AllImports(ctx)
}

// PreviewAll is Preview with a context for the calls to other shards. Each of them counts what it
// has at the index of the result, or later.
func (e *Engine) PreviewAll(ctx context.Context, w *protocol.Write) (protocol.Removed, error) {
	w, err := write.Localize(e.root.Load().Catalog(), w)
	if err != nil {
		return protocol.Removed{}, err
	}
	if rt := &e.root.Load().Root; write.Summed(rt, w) {
		w = &protocol.Write{Remove: w.Remove, Rename: w.Rename, Level: w.Level}
		if err := write.Check(rt, w); err != nil {
			return protocol.Removed{}, err
		}
		if err := e.Survey(ctx, w); err != nil {
			return protocol.Removed{}, err
		}
	}
	total, err := e.previewShare(w)
	if err == nil && total.Summed {
		err = e.shards.surveys.AddPreviews(ctx, w, &total)
	}
	if err != nil {
		return protocol.Removed{}, err
	}
	return total.Removed, nil
}

// previewShare counts what a write would remove of this engine's share.
func (e *Engine) previewShare(w *protocol.Write) (write.Counts, error) {
	if w.Remove != nil && w.Remove.Kind == protocol.RemoveIndicator {
		return e.countIndicator(w)
	}
	e.examine(w)
	e.applying.Lock()
	defer e.done()
	return e.writer.Preview(w)
}
