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

// submit appends a checked write to the log. On a shard it surveys the others first if the write
// needs that, and sums their counts afterwards.
func (n *Node) submit(ctx context.Context, w *protocol.Write) (uint64, error) {
	for attempt := 1; ; attempt++ {
		if attempt > 1 || n.engine.NeedsSurvey(w) {
			if err := n.survey(ctx, w); err != nil {
				return w.Answer(0, err)
			}
		}
		index, err := n.log.Append(ctx, w)
		if err == nil {
			return index, n.engine.Total(ctx, index, w)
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
