package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// These errors are sentinels for errors.Is. A rejection by a node matches the sentinels of package
// protocol instead.
var (
	// ErrClosed is returned for requests on a closed client, and for those that Close stopped
	// waiting for.
	ErrClosed = errors.New("client is closed")
	// ErrPreparedClosed is returned by Execute on a closed Prepared.
	ErrPreparedClosed = errors.New("prepared query is closed")
	// ErrUnreachable matches every failure to reach a node. The error also wraps the cause.
	ErrUnreachable = errors.New("no connection to the node")
	// ErrConnLost is returned when the connection broke before the response arrived. A write may
	// have been applied, unless Error.Unsent is set. It matches ErrUnreachable.
	ErrConnLost error = unreachableError("connection lost")
	// ErrForeign is returned when a server speaks another protocol, which the message names. It
	// matches ErrUnreachable.
	ErrForeign error = unreachableError("not a native port")
	// ErrNoMembers is returned while Discovery has not delivered a usable list. It matches
	// ErrUnreachable.
	ErrNoMembers error = unreachableError("no members of the cluster are known")
	// ErrCircuitOpen is returned at once when the breakers of all suitable nodes are open. It
	// matches ErrUnreachable.
	ErrCircuitOpen error = unreachableError("circuit open: too many requests to the nodes failed")
	// ErrRetryBudget is added to the error of a request that was not retried because too many other
	// requests were. It indicates a cluster in trouble.
	ErrRetryBudget = errors.New("not retried: the retry budget is exhausted")
	// ErrUnguarded is returned when credentials were given and the node does not check any.
	ErrUnguarded = errors.New("the node does not check credentials, so they protect nothing")
	// ErrOptions is returned by Options.Validate and Open; the text names the option.
	ErrOptions = errors.New("invalid client options")
)

// unreachableError is the type of the sentinels that also match ErrUnreachable.
type unreachableError string

func (u unreachableError) Error() string { return string(u) }

// Is reports whether target is ErrUnreachable.
func (u unreachableError) Is(target error) bool { return target == ErrUnreachable }

// These errors end a single attempt.
var (
	// errRemoved ends the calls that are still in flight Timeouts.Drain after their node left the
	// cluster. A call that gets this error before it is sent goes to another node.
	errRemoved error = unreachableError("the node left the cluster")
	// errLoopStopped ends the connections of an event loop that stops. The node is not at fault.
	errLoopStopped = errors.New("the event loop of this program has stopped")
	// errHangs is added to a timeout if the node does not even respond to PING.
	errHangs error = unreachableError("the node is unresponsive: it does not respond to PING either")
	// errSlowTry ends an attempt whose node took too long.
	errSlowTry = errors.New("no response")
	// errSilent ends an attempt early because its node currently sends no responses at all. The
	// circuit breaker does not count it, since the node may only be busy.
	errSilent = fmt.Errorf("%w yet", errSlowTry)
)

// Stage says how far a request had got when it failed.
type Stage uint8

// These are the stages, in the order in which a request passes through them.
const (
	// StageCheck means that a check failed before sending, for example because the request is too
	// large.
	StageCheck Stage = iota
	// StageDial means that the request was waiting for a connection and its handshake.
	StageDial
	// StagePool means that the request was waiting for room on its connection.
	StagePool
	// StageWrite means that the request was in the write buffer, and may not have been sent
	// completely.
	StageWrite
	// StageRead means that the request was sent, and its response was awaited or being read.
	StageRead
	// StageNode means that the node responded with an error.
	StageNode
)

var stageNames = [...]string{"check", "dial", "pool", "write", "read", "node"}

// String returns the stage's name as errors print it.
func (s Stage) String() string {
	if int(s) < len(stageNames) {
		return stageNames[s]
	}
	return fmt.Sprintf("stage %d", uint8(s))
}

// Error is the type of the error that every failed request returns.
type Error struct {
	Op protocol.Op
	// Addr is the node's host:port. It is empty if no node had been chosen.
	Addr  string
	Stage Stage
	// Unsent guarantees that the node never received the whole request, so a write changed nothing.
	Unsent bool
	// Err is the cause. It is never nil.
	Err error
}

// These constants are the values of Error.Unsent, for use as arguments.
const (
	certainlyUnsent = true
	maybeSent       = false
)

// Error returns a message such as "SNAPSHOT at 127.0.0.1:7080: read: context deadline exceeded".
func (e *Error) Error() string {
	at := ""
	if e.Addr != "" {
		at = " at " + e.Addr
	}
	return cmp.Or(callNames[e.Op], e.Op.String()) + at + ": " + e.Stage.String() + ": " + e.Err.Error()
}

// callNames has the names by which users know the operations that the protocol names differently.
var callNames = map[protocol.Op]string{protocol.OpBacktest: "SCREEN_AT_DATES", protocol.OpReturns: "BACKTEST"}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Is makes a node's "deadline exceeded" response match context.DeadlineExceeded. It does not matter
// to a caller whether the client or the node noticed the deadline first.
func (e *Error) Is(target error) bool {
	return target == context.DeadlineExceeded && errors.Is(e.Err, protocol.ErrDeadline)
}

// Timeout reports whether time ran out, at whatever stage.
func (e *Error) Timeout() bool { return errors.Is(e, context.DeadlineExceeded) }

// Uncertain reports whether a failed write may nevertheless have been applied: it may have been
// sent, and no response rules out that it took effect.
func (e *Error) Uncertain() bool { return uncertain(e) || errors.Is(e.Err, protocol.ErrInternal) }

// lostError wraps the cause of a broken connection in ErrConnLost, unless the client was closed.
func lostError(cause error) error {
	if errors.Is(cause, ErrClosed) {
		return cause
	}
	return fmt.Errorf("%w: %w", ErrConnLost, cause)
}

// withLastFailure adds the latest connection failure, if there is one, to the error of a request
// that gave up waiting for a connection.
func withLastFailure(err, latest error) error {
	if latest == nil {
		return err
	}
	return fmt.Errorf("%w; the latest attempt: %w", err, latest)
}

// OneLine joins errors like errors.Join, but separates them with semicolons. It returns nil for an
// empty list.
func OneLine(errs []error) error {
	if len(errs) == 0 {
		return nil
	}
	args := make([]any, len(errs))
	for i, err := range errs {
		args[i] = err
	}
	format := strings.TrimPrefix(strings.Repeat("; %w", len(errs)), "; ")
	return fmt.Errorf(format, args...)
}
