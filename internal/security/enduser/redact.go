package enduser

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The messages of nodes quote expressions, tables, feeds and addresses. End users get the codes
// with fixed messages instead, so that a new message cannot reveal anything.

// Delayed replaces the message of a stale watch.
const Delayed = "the data may be delayed"

// publicError returns an error that Redact leaves as it is.
func publicError(code protocol.Code, format string, args ...any) error {
	err := protocol.Errorf(code, format, args...)
	err.Detail = protocol.ForEndUser
	return err
}

// Public marks an error that reveals nothing, so that Redact leaves it as it is.
func Public(err error) error { return publicError(protocol.AsError(err).Code, "%v", err) }

const cannotRun = "the screen cannot run with this request; check the types of its parameters, its sort and its cursor, " +
	"which requires the filters and columns of its first page"

var errorMessages = map[protocol.Code]string{
	protocol.CodeBadRequest:       cannotRun,
	protocol.CodeUnknownIndicator: cannotRun,
	protocol.CodeNotFound:         "the saved screen, or something that it reads, does not exist",
	protocol.CodeForbidden:        "the request was denied",
	protocol.CodeExpired:          "cursor: it has expired; request the first page again",
	protocol.CodeTooLarge:         "the request or its result is too large",
	protocol.CodeUnsupported:      "not all servers support this request yet",
	protocol.CodeDeadline:         "the request took too long",
}

// Redact returns what the user is told of an error of a node or a gateway, and logs the rest. The
// code and the detail stay, since statuses and circuit breakers follow from them.
func (u *User) Redact(err error) error {
	known, ok := errors.AsType[*protocol.Error](err)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		known = protocol.ErrDeadline
	case !ok: // nil, or an internal error, which no client is shown
		return err
	case known.Detail == protocol.ForEndUser, known.Detail == protocol.UnknownColumnOfScreen:
		return known
	}
	message, ok := errorMessages[known.Code]
	if !ok {
		message = "the service is unavailable; try again"
	}
	u.authority.lines.Warn("failed "+known.Code.String(), "a request of an end user failed", "user", u.name, "error", err)
	return &protocol.Error{Code: known.Code, Detail: known.Detail, Message: message}
}

// RedactNotices returns notices with fixed messages, and without what a saved screen hides.
func RedactNotices(notices []protocol.Notice) (redacted []protocol.Notice) {
	for _, n := range notices {
		switch n.Code {
		case protocol.NoticeFeedStopped, protocol.NoticeDataLate, protocol.NoticeNodeBehind:
			n.Message = Delayed
		case protocol.NoticeStale:
			n.Message = "the reports are too old"
		case protocol.NoticeUnknownSubjects: // of the saved screen's list, which the user may not see
			continue
		case protocol.NoticeMissingData: // its count may be of subjects that among leaves out
			n.Count, n.Message = 1, "most subjects lack data that the screen needs"
		default:
			n.Message = "some values may be incomplete or not comparable"
		}
		redacted = append(redacted, n)
	}
	return redacted
}

// RedactSubjects returns the keys and names of a list.
func RedactSubjects(l *protocol.SubjectList) *protocol.SubjectList {
	redacted := &protocol.SubjectList{Applied: l.Applied}
	for _, s := range l.Subjects {
		redacted.Subjects = append(redacted.Subjects, &protocol.Subject{Key: s.Key, Name: s.Name})
	}
	return redacted
}
