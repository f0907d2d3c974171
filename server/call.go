package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Applied returns the index of the newest write that reads see.
func (n *Node) Applied() uint64 { return n.engine.Applied() }

// WaitApplied returns when reads see the write of that index, or with the context's error.
func (n *Node) WaitApplied(ctx context.Context, index uint64) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	return n.engine.WaitApplied(ctx, index)
}

// Barrier returns when reads see every write that any node had acknowledged before.
func (n *Node) Barrier(ctx context.Context) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	return n.log.Barrier(ctx)
}

// Call executes any read or write on this node, and is safe for concurrent use. A result borrows as
// protocol.Result says. Errors are *protocol.Error, or a context's.
func (n *Node) Call(ctx context.Context, c operation.Call) (applied uint64, err error) {
	if c.Op.Writes() {
		return n.commit(ctx, c)
	}
	if err := n.readable(ctx); err != nil {
		return 0, err
	}
	if c.Op.Operation().Kind == protocol.KindQuery {
		n.hits.direct.Add(1)
	}
	if n.o.MemoryBytes > 0 && running.From(ctx) == nil { // a program that embeds the node
		q := running.Begin(ctx, running.Origin{})
		defer q.End()
		ctx = q
	}
	if c.Op == protocol.OpPage {
		return n.page(ctx, n.engine, c)
	}
	return n.engine.Call(ctx, c)
}

// commit is the handler of all writes.
func (n *Node) commit(ctx context.Context, c operation.Call) (index uint64, err error) {
	w := protocol.WriteOf(c.Request.(protocol.WriteMessage))
	switch response := c.Response.(type) {
	case *protocol.Removed:
		*response, err = n.remove(ctx, w)
		return response.Index, err
	case *protocol.Shadowed:
		own := *w.Subjects
		own.Tell, own.Shadowed = false, protocol.Shadowed{} // the log has only what is written
		index, err = n.putSubjects(ctx, &own)
		if *response = (protocol.Shadowed{}); err == nil && w.Subjects.Tell {
			response.Subjects = n.engine.Shadowed(w.Subjects)
		}
		return index, err
	}
	if w.Subjects != nil {
		return n.putSubjects(ctx, w.Subjects)
	}
	return n.write(ctx, w)
}

// open returns why a call cannot be served, or nil.
func (n *Node) open(ctx context.Context) error {
	if n.closed.Load() {
		return ErrClosed
	}
	return ctx.Err()
}

// readable returns why a query cannot be answered, or nil.
func (n *Node) readable(ctx context.Context) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	if n.unready.Load() {
		return ErrStarting
	}
	return nil
}

// remove orders a write that counts what it removes. A dry run sees what the master sees.
func (n *Node) remove(ctx context.Context, w *protocol.Write) (protocol.Removed, error) {
	if !w.Dry() {
		index, err := n.write(ctx, w)
		w.Removed.Index = index
		return w.Removed, err
	}
	if err := n.leads(ctx); err != nil {
		return protocol.Removed{}, err
	}
	if err := n.member.catchUp(ctx); err != nil {
		return protocol.Removed{}, err
	}
	if w.Rename != nil { // a dry run ignores the fence
		w.Rename = new(*w.Rename)
		w.Rename.Fence = protocol.Fence{}
	}
	w.Level = n.writeLevel()
	return n.engine.PreviewAll(ctx, w)
}

// leads returns why this node may not judge a write now, or nil.
func (n *Node) leads(ctx context.Context) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	return n.member.lead(ctx)
}

// write orders a write. One that would be refused never enters the log.
func (n *Node) write(ctx context.Context, w *protocol.Write) (uint64, error) {
	if err := n.leads(ctx); err != nil {
		return 0, err
	}
	w.Level = n.writeLevel()
	if err := n.check(ctx, w); err != nil {
		if err = n.makeWay(ctx, w, err); err != nil {
			return w.Answer(0, err)
		}
	}
	if err := n.engine.Admit(ctx, w, n.member.catchUp); err != nil {
		return w.Answer(0, err)
	}
	index, err := n.submitInSteps(ctx, w)
	if err == nil {
		n.dropExpired(ctx)
	}
	return index, err
}

// check returns why a write would be rejected. A node on a stream may lack the newest entries, so
// it catches up before it rejects a write, and before it checks one that changes or removes what
// others may depend on.
func (n *Node) check(ctx context.Context, w *protocol.Write) error {
	if w.Tables == nil && w.Remove == nil && w.Rename == nil && n.engine.Check(w) == nil {
		return nil
	}
	if err := n.member.catchUp(ctx); err != nil {
		return err
	}
	return n.engine.Check(w)
}
