package server

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// Inline is the queries of a node for the event loops of another front. What would read the store,
// or hold up others for long, is ErrWouldBlock: it is to be asked through the node.
type Inline struct {
	*Node
	counted bool // elsewhere
}

// Inline returns the node's queries for event loops.
func (n *Node) Inline() Inline { return Inline{Node: n} }

// maxTextCost is the most that a query may cost on a loop which prints the answer as text, which
// takes about as long again.
const maxTextCost = maxLoopCost / 2

// Query answers a query unless it costs too much.
func (i Inline) Query(ctx context.Context, q protocol.Query, r *protocol.Result) error {
	if err := i.readable(ctx); err != nil {
		return err
	}
	if costOf(i.engine, q, &noChange) > maxTextCost {
		return ErrWouldBlock
	}
	err := i.quick.Query(q, r)
	if errors.Is(err, engine.ErrNotResident) {
		return ErrWouldBlock
	}
	if !i.counted {
		i.hits.direct.Add(1)
	}
	return err
}

// Screen runs a screen unless it costs too much.
func (i Inline) Screen(ctx context.Context, q *protocol.Screen, r *protocol.ScreenResult) error {
	if err := i.readable(ctx); err != nil {
		return err
	}
	if costOnLoop(q, costOfScreen(i.engine, q, q.Limit)) > maxTextCost {
		return ErrWouldBlock
	}
	err := i.quick.Screen(ctx, q, r)
	if errors.Is(err, engine.ErrNotResident) || errors.Is(err, engine.ErrExpensive) {
		return ErrWouldBlock
	}
	return err
}

// Call executes a read if it is of a kind that may be cheap, and costs little.
func (i Inline) Call(ctx context.Context, c operation.Call) (applied uint64, err error) {
	switch q := c.Request.(type) {
	case protocol.Query:
		err = i.Query(ctx, q, c.Response.(*protocol.Result))
	case *protocol.Screen:
		err = i.Screen(ctx, q, c.Response.(*protocol.ScreenResult))
	default:
		if c.Op != protocol.OpResolve && c.Op != protocol.OpTables {
			return 0, ErrWouldBlock
		}
		return i.Node.Call(ctx, c)
	}
	return *operation.Applied(c.Response), err
}

// Warm is the queries of a node for workers that must not read the store. What would is
// ErrWouldBlock.
type Warm struct{ *Node }

// Workers returns the workers of the node, for other fronts, and the queries for those of Warm.
func (n *Node) Workers() (admission.Workers, Warm) { return n.workers, Warm{n} }

// Query answers a query from memory.
func (w Warm) Query(ctx context.Context, q protocol.Query, r *protocol.Result) error {
	if err := w.readable(ctx); err != nil {
		return err
	}
	_, err := w.warm.Call(ctx, operation.Call{Op: q.Op(), Request: q, Response: r})
	if errors.Is(err, engine.ErrNotResident) {
		return ErrWouldBlock
	}
	w.hits.direct.Add(1)
	return err
}

// TableSettings returns a table of the catalog by its name or number, or nil. It is for the HTTP
// endpoints, and does not wait. The caller must not change the table.
func (n *Node) TableSettings(table string) *protocol.Table { return n.engine.TableSettings(table) }
