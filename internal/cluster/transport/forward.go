package transport

import (
	"context"
	"errors"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// RawRequest is a request as it came from elsewhere, which is passed on without building it anew.
type RawRequest struct {
	Op        protocol.Op
	Flags     protocol.Flags // of the request's header
	MinIndex  uint64         // with protocol.FlagAtLeast
	Trace     []byte         // with protocol.FlagTrace, at most protocol.MaxTrace bytes
	User      string         // as CallOptions.User
	Deadline  time.Time      // zero = that of the context, or Timeouts.Request. The earlier one counts
	Requester Requester      // of a read; may be nil
	Payload   []byte         // what follows the header. Payload and Trace are only read
}

// RawReply is the reply to a RawRequest, as it came.
type RawReply struct {
	Code    protocol.Code // CodeOK, or what the node refused with; Payload is a protocol.Error then
	Applied uint64        // index that the answer shows
	Payload []byte        // the caller's, until the next Forward with this RawReply
	Addr    string        // host:port of the node that answered
}

// Forward sends a request as it is to the node that a call of the client would go to, with the same
// retries and redirections, and returns the reply as it is. A node's refusal is a reply too; an
// error, always an *Error, says that no node answered. The memory of r.Payload is used again.
//
// The payload is checked before it is sent: a node closes the connection on which a malformed one
// comes, and that connection carries other callers' requests. Operations that belong to one
// connection (HELLO, PREPARE, EXECUTE, FORGET) and unknown ones are refused with
// protocol.CodeUnsupported. A write that has an origin keeps it and may be sent again; one without
// is sent again only when it certainly never reached a node. After an error r is empty but for its
// memory.
func (c *Client) Forward(ctx context.Context, raw *RawRequest, r *RawReply) error {
	return c.ForwardMany(ctx, raw, r, func(uint64, []byte) error { return nil })
}

// ForwardMany is Forward of a request that may have several replies. It passes the payloads of
// those before the last to each, with the applied index that they show, and ends with its error.
func (c *Client) ForwardMany(ctx context.Context, raw *RawRequest, r *RawReply, each func(applied uint64, payload []byte) error) error {
	*r = RawReply{Payload: r.Payload[:0]}
	i := inspectors.Get().(*inspector)
	defer inspectors.Put(i)
	q := request{op: raw.Op, raw: raw, reply: r, each: each}
	if err := i.inspect(raw, &q); err != nil {
		return &Error{Op: raw.Op, Stage: StageCheck, Err: err, Unsent: true}
	}
	_, err := c.do(ctx, &q)
	return r.settle(err)
}

// settle returns err, unless it is a refusal of the node, which is a reply.
func (r *RawReply) settle(err error) error {
	if err == nil {
		return nil
	}
	var fault *Error
	unknown := errors.Is(err, protocol.ErrUnknownOutcome) && r.Code != protocol.CodeUnknownOutcome // of an earlier try
	if errors.As(err, &fault) && r.carries(fault) && !unknown {
		return nil
	}
	*r = RawReply{Payload: r.Payload[:0]}
	return err
}

// carries reports whether the reply is the rejection that a fault describes. A node that rejects
// the PREPARE before an execution sends no reply to that execution.
func (r *RawReply) carries(fault *Error) bool {
	return fault.Stage == StageNode && r.Code != protocol.CodeOK
}

// takeReply hands the reply over to the caller of Forward. The memory of the caller's last reply
// goes to the call in exchange.
func (r *request) takeReply(call *call, past *history) *Error {
	var fault *Error
	if call.header.Code != protocol.CodeOK {
		fault = past.fault(call, StageNode, serverError(call.header.Code, call.reply), false)
		past.node.client.noteEpoch(fault)
	}
	memory := r.reply.Payload
	*r.reply = RawReply{Code: call.header.Code, Applied: call.header.Applied, Payload: call.reply, Addr: past.node.addr}
	call.buf, call.reply = memory[:0], nil
	return fault
}
