package transport

import (
	"context"
	"errors"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// RawRequest is an encoded request that a proxy has received, and forwards without encoding it
// again.
type RawRequest struct {
	Op    protocol.Op
	Flags protocol.Flags
	// MinIndex is the index that the node must have applied. It applies with protocol.FlagAtLeast.
	MinIndex uint64
	// Trace is the trace context for protocol.FlagTrace, of at most protocol.MaxTrace bytes. It is
	// not modified.
	Trace []byte
	// User has the meaning of CallOptions.User.
	User string
	// Deadline applies unless the context's deadline is earlier. If neither is set,
	// Timeouts.Request applies.
	Deadline time.Time
	// Requester, if set, can cancel a read.
	Requester Requester
	// Payload is the part of the request that follows the header. It is not modified.
	Payload []byte
}

// RawReply is the undecoded response to a RawRequest.
type RawReply struct {
	// Code is CodeOK, or the code of the node's rejection. Payload is then an encoded
	// protocol.Error.
	Code protocol.Code
	// Applied is the applied index that the response carries.
	Applied uint64
	// Stale is the verdict in the header of the response, or nil. While ForwardMany calls each, it
	// is that of the current response.
	Stale *protocol.Staleness
	// Payload is valid until the next Forward with this RawReply, which reuses its memory.
	Payload []byte
	// Addr is the host:port of the node that responded.
	Addr string
}

// Forward sends an encoded request with the usual routing, retries and redirects, and stores the
// undecoded response in r. A rejection by the node counts as a response. An error, which is always
// an *Error, means that there is no response, and leaves r empty.
//
// The payload is validated first, because a node closes the connection on a malformed request, and
// that connection also carries other callers' requests. Unknown operations, and those that are tied
// to one connection (HELLO, PREPARE, EXECUTE, FORGET), are rejected with protocol.CodeUnsupported.
//
// A write with an origin keeps that origin and may be retried. A write without an origin is retried
// only if it certainly never reached a node.
func (c *Client) Forward(ctx context.Context, raw *RawRequest, r *RawReply) error {
	return c.ForwardMany(ctx, raw, r, func(uint64, []byte) error { return nil })
}

// ForwardMany is like Forward for a request that may have several responses. It passes all
// responses but the last to each, and stores the last in r. If each returns an error, the request
// ends with that error.
func (c *Client) ForwardMany(ctx context.Context, raw *RawRequest, r *RawReply, each func(applied uint64, payload []byte) error) error {
	*r = RawReply{Payload: r.Payload[:0]}
	i := inspectors.Get().(*requestInspector)
	defer inspectors.Put(i)
	req := request{op: raw.Op, raw: raw, reply: r}
	if err := i.inspect(raw, &req); err != nil {
		return &Error{Op: raw.Op, Stage: StageCheck, Err: err, Unsent: true}
	}
	if req.replies > 1 {
		req.each = r.passTo(each)
	}
	_, err := c.do(ctx, &req)
	return r.errorUnlessRejection(err)
}

// passTo returns the function that gives a partial response to the callback of a proxy.
func (r *RawReply) passTo(each func(applied uint64, payload []byte) error) func(protocol.ReplyHeader, []byte) error {
	return func(h protocol.ReplyHeader, payload []byte) error {
		r.Stale = h.Stale
		return each(h.Applied, payload)
	}
}

// errorUnlessRejection returns nil if err is the node's rejection that r holds, since a proxy
// passes that on as a response. For any other error, it empties r and returns the error.
func (r *RawReply) errorUnlessRejection(err error) error {
	if err == nil {
		return nil
	}
	var fault *Error
	// If an earlier attempt of a write may have been applied, the rejection of the last attempt
	// would hide that.
	earlierUncertain := errors.Is(err, protocol.ErrUnknownOutcome) && r.Code != protocol.CodeUnknownOutcome
	if errors.As(err, &fault) && r.carries(fault) && !earlierUncertain {
		return nil
	}
	*r = RawReply{Payload: r.Payload[:0]}
	return err
}

// carries reports whether r holds the rejection that fault describes. It does not if the node
// rejected the PREPARE before an execution, because the execution itself then has no response.
func (r *RawReply) carries(fault *Error) bool {
	return fault.Stage == StageNode && r.Code != protocol.CodeOK
}

// forgetRejection discards the rejection of an earlier attempt, after a later attempt has failed
// without a response of its own. Otherwise carries would take the old rejection for the outcome of
// the later attempt. CodeOK here means only that r holds no rejection.
func (r *RawReply) forgetRejection() { r.Code = protocol.CodeOK }

// takeReply moves the call's response into the RawReply without copying it, and gives the call the
// RawReply's old buffer in exchange. It returns an error if the response is a rejection.
func (r *request) takeReply(call *call, history *attemptHistory) *Error {
	var fault *Error
	if call.header.Code != protocol.CodeOK {
		fault = history.fault(call, StageNode, serverError(call.header.Code, call.reply), maybeSent)
		history.node.client.noteEpoch(fault)
	}
	oldBuffer := r.reply.Payload
	*r.reply = RawReply{Code: call.header.Code, Applied: call.header.Applied, Stale: call.header.Stale, Payload: call.reply, Addr: history.node.addr}
	call.buf = oldBuffer[:0]
	call.reply = nil
	return fault
}
