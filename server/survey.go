package server

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// maxSurveys is how often a write is appended before the client learns that concurrent writes keep
// outdating its survey.
const maxSurveys = 8

// submit appends a checked write to the log, with its dates in the market zone of its table. On a
// shard it surveys the others first if the write needs that, and sums their counts afterwards.
func (n *Node) submit(ctx context.Context, w *protocol.Write) (uint64, error) {
	for attempt := 1; ; attempt++ {
		local, err := n.engine.Localize(w)
		if err == nil && (attempt > 1 || n.engine.NeedsSurvey(local)) {
			err = n.survey(ctx, local)
		}
		if err != nil {
			return w.Answer(0, err)
		}
		index, err := n.log.Append(ctx, local)
		if err == nil {
			err = n.engine.Total(ctx, index, local)
			w.Removed = local.Removed
			return index, err
		}
		if !errors.Is(err, engine.ErrStaleSurvey) || attempt == maxSurveys {
			return index, err
		}
	}
}

// survey surveys a write at an index that has all acknowledged writes.
func (n *Node) survey(ctx context.Context, w *protocol.Write) error {
	if err := n.log.Barrier(ctx); err != nil {
		return err
	}
	return n.engine.Survey(ctx, w)
}
