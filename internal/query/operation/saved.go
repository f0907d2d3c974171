package operation

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ResolveSaved has a node fill in the saved screen that a request names, if it names one. A node
// does so for any request; this is for a front whose output, paging or access check needs the
// fields.
func (h Handler) ResolveSaved(ctx context.Context, q protocol.Screening) error {
	name := q.Question().Saved
	if name == "" {
		return nil
	}
	single := &protocol.Backtest{Screen: *q.Question()}
	b := single
	switch q := q.(type) {
	case *protocol.Backtest:
		b = q
	case *protocol.Returns:
		b = &q.Backtest
	}
	var r protocol.Resolution
	if err := h.Read(ctx, protocol.OpResolve, &protocol.Resolve{Request: *b}, &r); err != nil {
		return err
	}
	*b = r.Request
	if b == single && len(b.Dates) > 0 {
		return protocol.Errorf(protocol.CodeBadRequest, "saved screen %q has %d dates: give one in at, or run it as a screen at many dates", name, len(b.Dates))
	}
	*q.Question() = b.Screen
	return nil
}
