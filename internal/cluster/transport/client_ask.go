package transport

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// CallOptions say what one call asks for beyond an answer of any node. The zero value asks for
// nothing.
type CallOptions struct {
	Flags    protocol.Flags // FlagAtLeast and FlagLinearizable, of reads
	MinIndex uint64         // with FlagAtLeast
	Via      string         // host:port of the only node to ask; "" = as the operation is routed
	User     string         // for whom a gateway asks, for the node's audit log; "" = for itself
	Log      bool           // nodes are to log a line about it

	trace string // trace context that nodes get; "" = none
}

// WithTrace returns the options with the trace context of a request that is passed on.
func (c CallOptions) WithTrace(trace []byte) CallOptions {
	c.trace = string(trace)
	return c
}

// Query asks a query and fills r, which may be used again and again. After an error r is empty. The
// query is not kept, but the strings of its IDs are, as the names of the result's columns.
func (c *Client) Query(ctx context.Context, q protocol.Query, r *protocol.Result, how CallOptions) error {
	ask := request{op: q.Op(), in: q, ids: columnsOf(q), how: how}
	ask.class, ask.key = routeOf(ask.op, q)
	ask.keys = numberable(q)
	return c.query(ctx, &ask, r)
}

// query sends a request that a Result answers.
func (c *Client) query(ctx context.Context, q *request, r *protocol.Result) error {
	q.out = r
	applied, err := c.do(ctx, q)
	if err != nil {
		r.Reset()
	}
	r.Applied = applied
	return err
}

// Call asks any operation that is neither a query nor a write, and fills answer. Listings have the
// applied index in their Applied, and are empty after an error.
func (c *Client) Call(ctx context.Context, op protocol.Op, in, answer protocol.Message, how CallOptions) (applied uint64, err error) {
	ask := request{op: op, in: in, out: answer, how: how}
	ask.class, ask.key = routeOf(op, in)
	applied, err = c.do(ctx, &ask)
	if at := operation.Applied(answer); at != nil {
		if err != nil {
			operation.Clear(answer)
		}
		*at = applied
	}
	return applied, err
}

// Do sends any call, in the way that its operation takes. Its Prepared is a message, which is
// prepared for this one execution.
func (c *Client) Do(ctx context.Context, o operation.Call, how CallOptions) (applied uint64, err error) {
	if w, ok := o.Request.(protocol.WriteMessage); ok {
		return c.write(ctx, operation.Copy(w), o.Response, how)
	}
	each := func(applied uint64) error {
		*operation.Applied(o.Response) = applied
		return o.Each()
	}
	switch {
	case o.Op == protocol.OpPanel:
		err = c.panel(ctx, o, how)
	case o.Prepared != nil:
		err = c.executeOnce(ctx, o, how, each)
	case o.Op.Operation().Kind == protocol.KindQuery:
		err = c.Query(ctx, o.Request.(protocol.Query), o.Response.(*protocol.Result), how)
	case o.Each != nil:
		err = c.CallMany(ctx, o.Op, o.Request, o.Response, how, each)
	default:
		return c.Call(ctx, o.Op, o.Request, o.Response, how)
	}
	return *operation.Applied(o.Response), err
}

func (c *Client) executeOnce(ctx context.Context, o operation.Call, how CallOptions, each func(applied uint64) error) error {
	p, err := c.Prepare(ctx, o.Prepared.(protocol.Message), how)
	if err != nil {
		return err
	}
	defer p.Close()
	if e, ok := o.Request.(*protocol.Execute); ok {
		return p.Execute(ctx, &e.Change, o.Response.(*protocol.Result), how)
	}
	change, r := &o.Request.(*protocol.ExecuteScreen).ScreenChange, o.Response.(*protocol.ScreenResult)
	if o.Each != nil {
		return p.ExecuteMany(ctx, change, r, how, each)
	}
	return p.ExecuteScreen(ctx, change, r, how)
}

// settle empties a listing after an error, and sets its applied index, which lies in it.
func settle[L any](l *L, at *uint64, applied uint64, err error) {
	if err != nil {
		var none L
		*l = none
	}
	*at = applied
}

// Write sends a write to the master and returns the applied index that shows it, once it is
// durable. answer is what the write returns beside that; nil = nothing. w is neither changed nor
// kept.
//
// Each write carries an Origin, by which the cluster carries it out once however often it is sent:
// a write whose answer was lost is sent again like a read. A write that has an origin keeps it.
func Write[W any, P interface {
	*W
	protocol.WriteMessage
}](ctx context.Context, c *Client, w P, answer protocol.Message, how CallOptions) (index uint64, err error) {
	own := *w
	return c.write(ctx, P(&own), answer, how)
}

func (c *Client) write(ctx context.Context, w protocol.WriteMessage, answer protocol.Message, how CallOptions) (index uint64, err error) {
	origin := w.WriteOrigin()
	if !origin.Given() {
		*origin = protocol.Origin{Client: c.id, Sequence: c.sequence.Add(1)}
	}
	if answer == nil {
		answer = &empty
	}
	ask := request{op: w.Op(), class: classWrite, in: w, out: answer, origin: origin, writeOf: *origin, how: how}
	index, err = c.do(ctx, &ask)
	if removed, ok := answer.(*protocol.Removed); ok {
		settle(removed, &removed.Index, index, err)
	}
	return index, err
}

// columnsOf returns the names of the columns of the answer to a query; none = the answer has them.
func columnsOf(q protocol.Query) []string {
	if v := q.Asked(); v != nil {
		return v.IDs
	}
	return nil
}

// nameColumns names the columns of a result, unless it brings their names along, and checks that
// there are as many.
func nameColumns(r *protocol.Result, ids []string) error {
	if len(ids) > 0 {
		r.IDs = appendColumns(r.IDs[:0], ids)
	}
	if len(r.Values) != len(r.IDs)*r.Rows() {
		return protocol.Errorf(protocol.CodeProtocol, "%d values for %d rows of %d columns", len(r.Values), r.Rows(), len(r.IDs))
	}
	return nil
}

// appendColumns appends the names of the columns of an answer to a query with these ids: each once,
// in the order of their first places (docs/reference/semantics.md, rule 7), without those that are
// shown in rows instead (docs/reference/semantics.md, rule 11a).
func appendColumns(dst, ids []string) []string {
	var seen map[string]struct{}
	if len(ids) > 32 {
		seen = make(map[string]struct{}, len(ids))
	}
	for _, id := range ids {
		if _, inRow := protocol.RowField(id); inRow || id == "" {
			continue
		}
		if seen == nil {
			if !slices.Contains(dst, id) {
				dst = append(dst, id)
			}
		} else if _, ok := seen[id]; !ok {
			seen[id] = struct{}{}
			dst = append(dst, id)
		}
	}
	return dst
}
