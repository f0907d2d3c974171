package gateway

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrClosed answers requests of a gateway that is shut down.
var ErrClosed = protocol.Errorf(protocol.CodeUnavailable, "the gateway is shut down; try another one")

// errNoMaster answers a write that a node refused as "not master", after the master was looked for
// in vain: where it is concerns the gateway alone.
var errNoMaster = protocol.Errorf(protocol.CodeUnavailable, "no node is currently accepting writes; try again")

// native returns an error as the native protocol has it.
func native(err error) *protocol.Error { return wire.ErrorOf(answered(err)) }

// answered returns an error of the transport as one of the protocol: a node's own error as it is,
// and any other by what the gateway's client may do about it.
func answered(err error) error {
	var e *transport.Error
	if !errors.As(err, &e) {
		return err
	}
	var refused *protocol.Error
	said := errors.As(e.Err, &refused)
	switch {
	case said && e.Stage == transport.StageNode:
		return refused
	case errors.Is(err, transport.ErrCircuitOpen): // of all nodes that could be asked
		return fmt.Errorf("%w: %w", httpcompat.ErrCircuitOpen, protocol.Errorf(protocol.CodeUnavailable, "%v", err))
	case e.Timeout():
		return protocol.Errorf(protocol.CodeDeadline, "%v", err)
	case errors.Is(err, transport.ErrClosed):
		return ErrClosed
	case said && e.Stage == transport.StageCheck:
		return &protocol.Error{Code: refused.Code, Message: err.Error(), Detail: refused.Detail}
	case errors.Is(err, context.Canceled):
		return err
	case e.Op.Writes() && !e.Unsent:
		return protocol.Errorf(protocol.CodeUnknownOutcome, "the write may or may not have taken effect: %v", err)
	case said && refused.Detail == protocol.ShardUnavailable:
		return &protocol.Error{Code: protocol.CodeUnavailable, Message: err.Error(), Detail: refused.Detail}
	}
	return protocol.Errorf(protocol.CodeUnavailable, "%v", err)
}

// Answered returns an error of the transport as one of the protocol, for other programs that pass
// requests on.
func Answered(err error) error { return answered(err) }
