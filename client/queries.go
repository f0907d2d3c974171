package client

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// LongQueries returns the long queries in progress on one node, or on all nodes of a gateway,
// oldest first. It needs the role admin.
func (c *Client) LongQueries(ctx context.Context, opts ...CallOption) ([]protocol.LongQuery, error) {
	var l protocol.LongQueries
	_, err := c.call(ctx, protocol.OpQueries, &empty, &l, opts)
	return l.Queries, err
}

// CancelQuery cancels a long query by its ID, and reports whether it was running. A client of
// several nodes must name the query's node with Via. It needs the role admin.
func (c *Client) CancelQuery(ctx context.Context, id string, opts ...CallOption) (found bool, err error) {
	var l protocol.LongQueries
	_, err = c.call(ctx, protocol.OpCancel, &protocol.Cancel{ID: id}, &l, opts)
	return len(l.Queries) > 0, err
}
