package operation

import (
	"context"
	"errors"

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
	if err := h.resolve(ctx, b); err != nil {
		return err
	}
	if b == single && len(b.Dates) > 0 {
		return protocol.Errorf(protocol.CodeBadRequest, "saved screen %q has %d dates: give one in at, or run it as a screen at many dates", name, len(b.Dates))
	}
	*q.Question() = b.Screen
	return nil
}

func (h Handler) resolve(ctx context.Context, b *protocol.Backtest) error {
	var r protocol.Resolution
	err := h.Read(ctx, protocol.OpResolve, &protocol.Resolve{Request: *b}, &r)
	if err == nil {
		*b = r.Request
	}
	if !errors.Is(err, protocol.ErrUnsupported) {
		return err
	}
	// Nodes, gateways and HTTP backends of release 0.2.0 offer only the catalog.
	var c protocol.Catalog
	if err := h.Catalog(ctx, &c); err != nil {
		return err
	}
	return b.ResolveSaved(c.Tables)
}
