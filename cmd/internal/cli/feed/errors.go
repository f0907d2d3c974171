package feed

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// stopError is an error that needs an operator.
type stopError struct{ error }

func (s stopError) Unwrap() error { return s.error }

func stopf(format string, args ...any) error { return stopError{fmt.Errorf(format, args...)} }

func isStop(err error) bool {
	_, stops := errors.AsType[stopError](err)
	return stops
}

// retryError is an error after which a new session starts, whatever its cause is.
type retryError struct{ error }

var (
	// errRestart ends a session that is out of date. It is not a failure.
	errRestart = errors.New("starting over")
	// errFenced ends a feeder that no longer owns its feed.
	errFenced = errors.New("this feeder no longer owns the feed")
	// errTakenOver is the errFenced after which a standby waits for its turn.
	errTakenOver = fmt.Errorf("%w: another feeder has taken over", errFenced)
)

// permanentErrors are the errors of other packages that a retry cannot fix.
var permanentErrors = []error{
	importer.ErrTooManyErrors, importer.ErrMassRemoval, importer.ErrLimit, dataset.ErrOptions,
	protocol.ErrBadRequest, protocol.ErrUnauthenticated, protocol.ErrForbidden, protocol.ErrTooLarge, protocol.ErrUnsupported,
	client.ErrForeign, errFenced,
}

func isPermanent(err error) bool {
	return isStop(err) || sqldb.IsRejection(err) || slices.ContainsFunc(permanentErrors, func(kind error) bool { return errors.Is(err, kind) })
}

// tableError says why a table cannot be replicated as it is defined now.
type tableError struct{ error }

func (t tableError) Unwrap() error { return t.error }

// feedError is an error of one feed among several.
type feedError struct {
	name string
	err  error
}

func (f feedError) Error() string { return "feed " + f.name + ": " + f.err.Error() }

func (f feedError) Unwrap() error { return f.err }

// named adds the name of the feed to an error, if the process may run others too.
func (f *Feeder) named(err error) error {
	if _, done := errors.AsType[feedError](err); err == nil || done || !f.o.configured() {
		return err
	}
	return feedError{f.o.Name, err}
}
