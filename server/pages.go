package server

import (
	"context"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/cursor"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// page serves PAGE. A cursor ends with the ID of the node that has it, to which any other node
// passes the request. So clients, gateways and load balancers need no affinity.
func (n *Node) page(ctx context.Context, local operation.Caller, c operation.Call) (applied uint64, err error) {
	q, r := *c.Request.(*protocol.Page), c.Response.(*protocol.PageResult)
	own, owner, _ := strings.Cut(q.Cursor, ".")
	switch {
	case q.Cursor == "":
	case own == "" || owner == "":
		return 0, cursor.ErrMalformed
	case owner != n.nodeID:
		return n.pageAt(ctx, owner, c)
	}
	q.Cursor, c.Request = own, &q
	if applied, err = local.Call(ctx, c); r.Next != "" {
		r.Next += "." + n.nodeID
	}
	return applied, err
}

// pageAt requests a page from another member.
func (n *Node) pageAt(ctx context.Context, owner string, c operation.Call) (applied uint64, err error) {
	for _, m := range n.Status().Members {
		if m.Node != owner || m.Native == "" || m.Native == n.Native() || n.o.peers == nil {
			continue
		}
		query := running.From(ctx)
		query.Idle(func() { applied, err = n.o.peers.Page(ctx, m.Native, query.User(), c) })
		return applied, err
	}
	return 0, protocol.Errorf(protocol.CodeExpired, "cursor: its node is no longer in the cluster; request the first page again")
}

func answerPage(ctx context.Context, n *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	r := new(protocol.PageResult)
	applied, err := n.page(ctx, sc.reader, operation.Call{Op: protocol.OpPage, Request: m, Response: r})
	return r, applied, err
}
