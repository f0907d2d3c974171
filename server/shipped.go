package server

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// makeWay returns the rejection of a write, unless its only cause is formulas or saved screens that
// came with sample data. These are then deleted, with the write if it is a PutTables.
func (n *Node) makeWay(ctx context.Context, w *protocol.Write, rejection error) error {
	if !errors.Is(rejection, protocol.ErrBadRequest) {
		return rejection
	}
	var gone shipped.Definitions
	switch {
	case w.Tables != nil:
		check := func(p *protocol.PutTables) error { return n.engine.Check(&protocol.Write{Tables: p}) }
		if gone, rejection = shipped.InTheWayOf(n.engine.Catalog().Tables, w.Tables, check); gone == nil {
			return rejection
		}
		w.Tables = gone.DeletedIn(w.Tables)
	case w.Remove != nil:
		if gone = shipped.Reading(n.engine.Catalog().Tables, w.Remove); gone == nil {
			return rejection
		}
		dry := *w.Remove
		dry.Dry = true
		if _, err := n.engine.PreviewAll(ctx, &protocol.Write{Remove: &dry}); err != nil {
			return err
		}
		if _, err := n.PutTables(ctx, gone.DeletedIn(&protocol.PutTables{})); err != nil {
			return err
		}
	default:
		return rejection
	}
	n.o.Logger.Warn("sample definitions give way to a change of the catalog", "detail", gone.Message())
	return n.engine.Check(w)
}
