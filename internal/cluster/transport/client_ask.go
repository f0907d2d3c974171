package transport

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// CallOptions are the options of a single request. The zero value routes the request in the usual
// way, and makes a read see the client's own writes.
type CallOptions struct {
	// Flags may contain FlagAtLeast and FlagLinearizable. Writes ignore it.
	Flags protocol.Flags
	// MinIndex is the index that the node must have applied. It applies with FlagAtLeast.
	MinIndex uint64
	// AnyAge allows a read to miss the writes of this client, and those of a gateway.
	AnyAge bool
	// Via, unless empty, is the host:port of the only node that may receive the request.
	Via string
	// User is the end user on whose behalf a gateway sends the request, for the node's audit log.
	User string
	// Log asks the nodes to log a line about the request.
	Log bool

	// trace is the trace context that is sent with the request. It may be empty.
	trace string
}

// WithTrace returns a copy of the options with the trace context of a request that is being
// forwarded.
func (c CallOptions) WithTrace(trace []byte) CallOptions {
	c.trace = string(trace)
	return c
}

// Query runs a query and stores the response in r, which can be reused for later queries. After an
// error, r is empty. Query does not retain q, but the column names of r share the strings of q's
// IDs.
func (c *Client) Query(ctx context.Context, q protocol.Query, r *protocol.Result, opts CallOptions) error {
	req := request{op: q.Op(), in: q, ids: columnsOf(q), opts: opts}
	req.class, req.key = routeOf(req.op, q)
	req.subjectKeys = numberableKeys(q)
	return c.query(ctx, &req, r)
}

// query sends a request whose response is a protocol.Result.
func (c *Client) query(ctx context.Context, req *request, r *protocol.Result) error {
	req.out = r
	applied, err := c.do(ctx, req)
	if err != nil {
		r.Reset()
	}
	r.Applied = applied
	return err
}

// Call runs an operation that is neither a query nor a write, and decodes the result into response.
// If the response has an Applied field, as listings do, Call sets that field, and empties the
// response after an error.
func (c *Client) Call(ctx context.Context, op protocol.Op, in, response protocol.Message, opts CallOptions) (applied uint64, err error) {
	req := request{op: op, in: in, out: response, opts: opts}
	req.class, req.key = routeOf(op, in)
	applied, err = c.do(ctx, &req)
	if appliedField := operation.Applied(response); appliedField != nil {
		if err != nil {
			operation.Clear(response)
		}
		*appliedField = applied
	}
	return applied, err
}

// Do runs an operation of any kind by dispatching it to the matching method. If o.Prepared is set,
// it must be a protocol.Message, which Do prepares for this one execution.
func (c *Client) Do(ctx context.Context, o operation.Call, opts CallOptions) (applied uint64, err error) {
	if w, ok := o.Request.(protocol.WriteMessage); ok {
		return c.write(ctx, operation.Copy(w), o.Response, opts)
	}
	each := func(applied uint64) error {
		*operation.Applied(o.Response) = applied
		return o.Each()
	}
	switch {
	case o.Op == protocol.OpPanel:
		err = c.panel(ctx, o, opts)
	case o.Prepared != nil:
		err = c.executeOnce(ctx, o, opts, each)
	case o.Op.Operation().Kind == protocol.KindQuery:
		err = c.Query(ctx, o.Request.(protocol.Query), o.Response.(*protocol.Result), opts)
	case o.Each != nil:
		err = c.CallMany(ctx, o.Op, o.Request, o.Response, opts, each)
	default:
		return c.Call(ctx, o.Op, o.Request, o.Response, opts)
	}
	return *operation.Applied(o.Response), err
}

// executeOnce prepares the query or screen in o.Prepared, executes it, and closes it.
func (c *Client) executeOnce(ctx context.Context, o operation.Call, opts CallOptions, each func(applied uint64) error) error {
	p, err := c.Prepare(ctx, o.Prepared.(protocol.Message), opts)
	if err != nil {
		return err
	}
	defer p.Close()
	if e, ok := o.Request.(*protocol.Execute); ok {
		return p.Execute(ctx, &e.Change, o.Response.(*protocol.Result), opts)
	}
	change := &o.Request.(*protocol.ExecuteScreen).ScreenChange
	r := o.Response.(*protocol.ScreenResult)
	if o.Each != nil {
		return p.ExecuteMany(ctx, change, r, opts, each)
	}
	return p.ExecuteScreen(ctx, change, r, opts)
}

// finishResponse empties a response after an error, and then stores the applied index in
// appliedField, which points into that response.
func finishResponse[R any](response *R, appliedField *uint64, applied uint64, err error) {
	if err != nil {
		var zero R
		*response = zero
	}
	*appliedField = applied
}

// Write sends a write to the master, waits until it is durable, and returns the applied index from
// which reads see it. The write's result, if it has one, is decoded into response, which may be
// nil. Write neither modifies nor retains w.
//
// Each write carries a protocol.Origin, by which the cluster applies it only once however often it
// is sent. A write whose response was lost can therefore be retried like a read. If w already has
// an origin, that origin is used.
func Write[W any, P interface {
	*W
	protocol.WriteMessage
}](ctx context.Context, c *Client, w P, response protocol.Message, opts CallOptions) (index uint64, err error) {
	clone := *w
	return c.write(ctx, P(&clone), response, opts)
}

// write implements Write. It modifies the origin in w, so callers pass a copy of their message.
func (c *Client) write(ctx context.Context, w protocol.WriteMessage, response protocol.Message, opts CallOptions) (index uint64, err error) {
	origin := w.WriteOrigin()
	if !origin.Given() {
		*origin = protocol.Origin{Client: c.id, Sequence: c.sequence.Add(1)}
	}
	if response == nil {
		response = &empty
	}
	req := request{op: w.Op(), class: classWrite, in: w, out: response, opts: opts}
	index, err = c.do(ctx, &req)
	if removed, ok := response.(*protocol.Removed); ok {
		finishResponse(removed, &removed.Index, index, err)
	}
	return index, err
}

// columnsOf returns the IDs that name the columns of a query's response. If there are none, the
// response carries the names itself.
func columnsOf(q protocol.Query) []string {
	if v := q.Asked(); v != nil {
		return v.IDs
	}
	return nil
}

// nameColumns sets the column names of a result from the query's IDs, if there are any. It then
// checks that the result has a value for each row and column.
func nameColumns(r *protocol.Result, ids []string) error {
	if len(ids) > 0 {
		r.IDs = appendColumns(r.IDs[:0], ids)
	}
	if len(r.Values) != len(r.IDs)*r.Rows() {
		return protocol.Errorf(protocol.CodeProtocol, "%d values for %d rows of %d columns", len(r.Values), r.Rows(), len(r.IDs))
	}
	return nil
}

// appendColumns appends the column names of the response to a query with the given IDs. Each name
// appears once, in order of first occurrence (docs/internals/spec/semantics.md, rule 7). IDs that
// name a field of the row have no column (docs/internals/spec/semantics.md, rule 11a).
func appendColumns(dst, ids []string) []string {
	// A short list is searched linearly, which saves allocating the map.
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
