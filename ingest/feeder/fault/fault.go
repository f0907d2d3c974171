// Package fault classifies the errors of a feeder. The class of an error decides whether its
// supervisor starts a new session, waits, stands by or stops.
package fault

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// stopError is an error that needs an operator.
type stopError struct{ error }

func (s stopError) Unwrap() error { return s.error }

// Stop marks an error as needing an operator.
func Stop(err error) error { return stopError{err} }

// Stopf is Stop with the arguments of fmt.Errorf.
func Stopf(format string, args ...any) error { return stopError{fmt.Errorf(format, args...)} }

// IsStop reports whether Stop has marked an error.
func IsStop(err error) bool {
	_, stops := errors.AsType[stopError](err)
	return stops
}

// retryError is an error after which a new session starts, whatever its cause is.
type retryError struct{ error }

// Retry hides the class of an error, so that a new session follows it.
func Retry(err error) error { return retryError{err} }

var (
	// ErrRestart ends a session that is out of date. It is not a failure.
	ErrRestart = errors.New("starting over")
	// ErrUnreachable ends the sessions of all feeds of a source, and lets a standby take over.
	ErrUnreachable = errors.New("the source does not respond")
	// ErrFenced ends a feeder that no longer owns its feed.
	ErrFenced = errors.New("this feeder no longer owns the feed")
	// ErrTakenOver is the ErrFenced after which a standby waits for its turn.
	ErrTakenOver = fmt.Errorf("%w: another feeder has taken over", ErrFenced)
)

// permanentErrors are the errors of other packages that a retry cannot fix.
var permanentErrors = []error{
	importer.ErrTooManyErrors, importer.ErrMassRemoval, importer.ErrLimit, dataset.ErrOptions,
	protocol.ErrBadRequest, protocol.ErrUnauthenticated, protocol.ErrForbidden, protocol.ErrTooLarge, protocol.ErrUnsupported,
	client.ErrForeign, ErrFenced,
}

// IsPermanent reports whether a new session would meet an error again.
func IsPermanent(err error) bool {
	return IsStop(err) || sqldb.IsRejection(err) || slices.ContainsFunc(permanentErrors, func(kind error) bool { return errors.Is(err, kind) })
}

// AwaitsNodes reports whether the cluster has rejected a write because not all its nodes are known
// to support it. A new session meets the error again, until those nodes are upgraded and running.
func AwaitsNodes(err error) bool { return errors.Is(err, protocol.ErrUnsupported) }

// sharedError is a failure of something that all feeds of a group use.
type sharedError struct{ error }

func (s sharedError) Unwrap() error { return s.error }

// Shared marks an error that ends the sessions of all feeds of a group, unless it is nil.
func Shared(err error) error {
	if err == nil {
		return nil
	}
	return sharedError{err}
}

// IsShared reports whether an error ends the sessions of all feeds of a group. So does any doubt
// about a claim, because one feeder must own the whole group.
func IsShared(err error) bool {
	_, marked := errors.AsType[sharedError](err)
	return marked || errors.Is(err, ErrFenced) || errors.Is(err, protocol.ErrCursorMismatch)
}

// tableError says why a table cannot be replicated as it is defined now.
type tableError struct{ error }

func (t tableError) Unwrap() error { return t.error }

// OfTable marks an error about the definition of a table, which a running reload may still fix.
func OfTable(err error) error { return tableError{err} }

// IsOfTable reports whether OfTable has marked an error.
func IsOfTable(err error) bool {
	_, ok := errors.AsType[tableError](err)
	return ok
}

// feedError is an error of one feed among several.
type feedError struct {
	name string
	err  error
}

func (f feedError) Error() string { return "feed " + f.name + ": " + f.err.Error() }

func (f feedError) Unwrap() error { return f.err }

// OfFeed attributes an error to a feed, unless it is nil or is attributed already.
func OfFeed(name string, err error) error {
	if err == nil || Feed(err) != "" {
		return err
	}
	return feedError{name, err}
}

// Feed returns the name of the feed that an error is attributed to; "" if there is none.
func Feed(err error) string {
	of, _ := errors.AsType[feedError](err)
	return of.name
}
