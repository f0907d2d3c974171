package shards

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// forwardTimeout bounds a forwarded read whose caller has set no deadline.
const forwardTimeout = 10 * time.Minute

// Forward has a node execute a read as it would a client's, at an index or later. The node's own
// errors are returned as they are.
func (c *Client) Forward(ctx context.Context, address string, index uint64, read operation.Call) error {
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, forwardTimeout)
		defer cancel()
	}
	n, err := c.connected(ctx, address)
	if err == nil {
		_, err = n.Do(ctx, read, transport.CallOptions{Flags: protocol.FlagAtLeast, MinIndex: index, User: operation.ForwardedUser})
	}
	switch failed, ok := errors.AsType[*transport.Error](err); {
	case err == nil:
		return nil
	case ok && (failed.Stage == transport.StageNode || errors.Is(err, protocol.ErrUnsupported)):
		return failed.Err
	case ctx.Err() != nil:
		return fmt.Errorf("wait for %s: %w", address, ctx.Err())
	}
	failure := protocol.Errorf(protocol.CodeUnavailable, "the nodes of this version lack a shard, and %s did not take over: %v", address, err)
	failure.Detail = protocol.ShardUnavailable
	return failure
}

// Page continues a user's cursor at the node that has it. The cursor is lost with that node.
func (c *Client) Page(ctx context.Context, address, user string, page operation.Call) (applied uint64, err error) {
	n, err := c.connected(ctx, address)
	if err == nil {
		applied, err = n.Do(ctx, page, transport.CallOptions{User: user})
	}
	if failed, ok := errors.AsType[*transport.Error](err); ok && failed.Stage == transport.StageNode && !errors.Is(err, protocol.ErrUnavailable) {
		return 0, failed.Err
	}
	if err != nil && ctx.Err() == nil {
		return 0, protocol.Errorf(protocol.CodeExpired, "cursor: its node does not respond (%v); request the first page again", err)
	}
	return applied, err
}

// Stats returns the statistics of a node.
func (c *Client) Stats(ctx context.Context, address string) (list protocol.StatList, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	n, err := c.connected(ctx, address)
	if err == nil {
		_, err = n.Call(ctx, protocol.OpStats, protocol.Empty{}, &list, transport.CallOptions{})
	}
	return list, err
}

// connected returns the connections to a node. Unlike a call, it does not wait for one that is
// down.
func (c *Client) connected(ctx context.Context, address string) (*node, error) {
	n, err := c.node(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return n, n.Connect(ctx)
}
