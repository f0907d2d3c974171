package protocol

import (
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/base/clip"
)

// Code is the numbered class of an error. The numbers are part of the protocol and never change
// (SPEC.md).
type Code uint8

// The codes. Whether a request may be sent again unchanged is part of a code's meaning: see
// Retryable.
const (
	CodeOK               Code = 0
	CodeBadRequest       Code = 1  // the request is wrong: a value, a limit, a name that cannot be
	CodeUnknownIndicator Code = 2  // an indicator or field that the table does not have
	CodeNotFound         Code = 3  // an unknown table or topic, or a subject without rows
	CodeUnauthenticated  Code = 4  // no or wrong credentials
	CodeForbidden        Code = 5  // the credentials do not allow it
	CodeTooLarge         Code = 6  // the request, or what it would answer, is over a limit
	CodeOverloaded       Code = 7  // a queue or limit is full; again later. Retryable
	CodeDeadline         Code = 8  // the deadline passed before the request was answered
	CodeNotMaster        Code = 9  // this node does not order writes; Detail is the master's native address, or ""
	CodeUnavailable      Code = 10 // the node cannot answer now: starting, draining, no quorum. Retryable
	CodeInternal         Code = 11 // a fault of ours
	CodeUnsupported      Code = 12 // an operation, version or flag that this node does not speak
	CodeProtocol         Code = 13 // the frame or message is malformed; the connection closes
	CodeWrongCluster     Code = 14 // Hello named another cluster
	CodeUnknownOutcome   Code = 15 // of a write that was begun: it may or may not be carried out
	CodeUnknownHandle    Code = 16 // no query is prepared under that handle on this connection; prepare it again
	CodeDiskFull         Code = 17 // of a write: there is too little disk space; nothing was written, and reads go on
	CodeUnknownNumber    Code = 18 // of View.Numbers: another epoch, or a number without a subject; name the subjects
	CodeCursorMismatch   Code = 19 // of a FeedWrite: the stored cursor, which is the Detail, is not the expected one
	CodeExpired          Code = 20 // of a Page: the cursor is gone; request the first page again
)

// MaxCode is the greatest code of this version.
const MaxCode = Code(len(codeNames) - 1)

var codeNames = [...]string{
	"ok", "bad request", "unknown indicator", "not found", "unauthenticated", "forbidden", "too large", "overloaded",
	"deadline exceeded", "not master", "unavailable", "internal error", "unsupported", "protocol error", "wrong cluster",
	"unknown outcome", "unknown handle", "disk full", "unknown number", "cursor mismatch", "expired",
}

// String returns the code's name for people.
func (c Code) String() string {
	if int(c) < len(codeNames) {
		return codeNames[c]
	}
	return fmt.Sprintf("code %d", uint8(c))
}

// Retryable reports whether the same request may be sent again, to this node later or to another
// one now.
func (c Code) Retryable() bool { return c == CodeOverloaded || c == CodeUnavailable }

// Error is an error as it travels: a code, a message for people, and for some codes a detail for
// programs. errors.Is matches it against the sentinels below by code.
type Error struct {
	Code    Code
	Message string `wire:"message"`
	Detail  string `wire:"detail"` // CodeNotMaster: the master's native address. CodeOverloaded: for how long the node expects to be, "80ms". CodeUnknownNumber: EpochText of the node's epoch
}

// Error returns the message, or the code's name where there is none.
func (e *Error) Error() string {
	if e.Message == "" {
		return e.Code.String()
	}
	return e.Message
}

// WithMessage returns an error with the same code and detail, and another message.
func (e *Error) WithMessage(message string) *Error {
	return &Error{Code: e.Code, Message: message, Detail: e.Detail}
}

// UnknownIndicatorInExpression is the Detail of the bad request whose expression has an unknown
// name in the place of an indicator.
const UnknownIndicatorInExpression = "unknown indicator"

// UnknownColumnOfScreen is the Detail of the bad request that selects or filters a column that its
// screen lacks. Like an error with ForEndUser, it may be shown to an end user.
const UnknownColumnOfScreen = "unknown column"

// Is reports whether target is an Error of the same code. An unknown indicator matches
// ErrUnknownIndicator wherever the request names it; in an expression, a filter or a selection of
// columns it also matches ErrBadRequest, as every faulty expression does.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	unknownName := e.Code == CodeBadRequest && (e.Detail == UnknownIndicatorInExpression || e.Detail == UnknownColumnOfScreen)
	return ok && (t.Code == e.Code || t.Code == CodeUnknownIndicator && unknownName)
}

// Sentinels, one per code, for errors.Is. They carry no message of their own.
var (
	ErrBadRequest       = &Error{Code: CodeBadRequest}
	ErrUnknownIndicator = &Error{Code: CodeUnknownIndicator}
	ErrNotFound         = &Error{Code: CodeNotFound}
	ErrUnauthenticated  = &Error{Code: CodeUnauthenticated}
	ErrForbidden        = &Error{Code: CodeForbidden}
	ErrTooLarge         = &Error{Code: CodeTooLarge}
	ErrOverloaded       = &Error{Code: CodeOverloaded}
	ErrDeadline         = &Error{Code: CodeDeadline}
	ErrNotMaster        = &Error{Code: CodeNotMaster}
	ErrUnavailable      = &Error{Code: CodeUnavailable}
	ErrInternal         = &Error{Code: CodeInternal}
	ErrUnsupported      = &Error{Code: CodeUnsupported}
	ErrProtocol         = &Error{Code: CodeProtocol}
	ErrWrongCluster     = &Error{Code: CodeWrongCluster}
	ErrUnknownOutcome   = &Error{Code: CodeUnknownOutcome}
	ErrUnknownHandle    = &Error{Code: CodeUnknownHandle}
	ErrDiskFull         = &Error{Code: CodeDiskFull}
	ErrUnknownNumber    = &Error{Code: CodeUnknownNumber}
	ErrCursorMismatch   = &Error{Code: CodeCursorMismatch}
	ErrExpired          = &Error{Code: CodeExpired}
)

// ShardUnavailable is the Detail of a request that failed because it needs a shard of which no node
// responds. The node that reports it still serves all other requests.
const ShardUnavailable = "shard"

// Errorf returns an Error of the code with a formatted message, which should name what was wrong,
// where, and what to do. Oversized input in the message is shortened.
func Errorf(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Message: clip.Message(fmt.Sprintf(format, args...))}
}

// AsError returns err as it should travel: the *Error in its chain, with the whole chain's text as
// message, or an internal error.
func AsError(err error) *Error {
	var e *Error
	if !errors.As(err, &e) {
		return &Error{Code: CodeInternal, Message: clip.Message(err.Error())}
	}
	message := clip.Message(err.Error())
	if err == error(e) && len(message) == len(e.Error()) {
		return e
	}
	return e.WithMessage(message)
}
