package client

import (
	"context"
	"errors"
	"iter"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Panel returns the batches of a panel or an as-of join (docs/reference/queries.md#panels), all of
// one applied index. The batch is reused for the next one. An error ends the batches, and means
// that they are incomplete; the panel is retried only before its first batch.
//
// The node computes no faster than the loop reads, and stops when the loop ends. Only ctx bounds
// the whole panel: Timeouts.Request bounds the time for which the node may be silent.
func (c *Client) Panel(ctx context.Context, q *protocol.Panel, opts ...CallOption) iter.Seq2[*protocol.PanelBatch, error] {
	return func(yield func(*protocol.PanelBatch, error) bool) {
		if isEmptyList(q.RowSubjects) {
			return // A join without rows would be sent as a panel of all subjects.
		}
		var batch protocol.PanelBatch
		_, err := c.t.Do(ctx, operation.Call{Op: protocol.OpPanel, Request: spellEmptyLists(q), Response: &batch, Each: func() error {
			if !yield(&batch, nil) {
				return errEnough
			}
			return nil
		}}, merge(opts))
		if err != nil && !errors.Is(err, errEnough) {
			yield(&protocol.PanelBatch{}, failed(err))
		}
	}
}
