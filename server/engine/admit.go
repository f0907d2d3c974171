package engine

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// Admit rejects a checked write that would probably not be stored as it is meant, with an error for
// which protocol.IsAmbiguous is true. Apply does not check this again. Before Admit judges by
// stored data, it calls catchUp, which must return when the engine has all acknowledged writes.
// Like Check, it returns *protocol.Repeated if the write was applied before.
func (e *Engine) Admit(ctx context.Context, w *protocol.Write, catchUp func(context.Context) error) error {
	if !w.Strict() || w.Put == nil {
		return nil
	}
	doubts, err := e.doubtsOf(w)
	if err == nil && doubts.Put == nil {
		return nil
	}
	before := e.Applied()
	if err := catchUp(ctx); err != nil {
		return err
	}
	if e.Applied() != before {
		doubts, err = e.doubtsOf(w)
	}
	if err == nil && doubts.Put != nil {
		err = e.checkUndeclared(ctx, doubts)
	}
	return e.unlessRepeated(w, err)
}

// doubtsOf makes the checks that read no series, and returns what is left to check.
func (e *Engine) doubtsOf(w *protocol.Write) (write.Doubts, error) {
	rt := &e.root.Load().Root
	if err := write.CheckIntent(rt, w); err != nil {
		return write.Doubts{}, err
	}
	local, err := write.Localize(rt.Catalog(), w)
	if err != nil {
		return write.Doubts{}, err
	}
	return e.writer.Declared.DoubtsOf(rt, local), nil
}

func (e *Engine) checkUndeclared(ctx context.Context, doubts write.Doubts) (err error) {
	if doubts.Shards == nil {
		e.betweenWrites(func() { err = e.writer.CheckUndeclared(doubts.Put) })
		return err
	}
	return e.shards.surveys.CheckUndeclared(ctx, doubts)
}
