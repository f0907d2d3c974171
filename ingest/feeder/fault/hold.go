package fault

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// Hold is the cause of a stop that protects stored data. A copy would undo that protection, so the
// cursor of a configured feed keeps the hold until an operator acts.
type Hold string

// The holds.
const (
	Truncated   Hold = "truncated"
	BadRows     Hold = "bad rows"
	MassRemoval Hold = "mass removal"
	ForeignData Hold = "foreign data"
)

type holdError struct {
	error
	hold Hold
}

func (h holdError) Unwrap() error { return h.error }

// Errorf is Stopf for an error that has this hold.
func (h Hold) Errorf(format string, args ...any) error { return holdError{Stopf(format, args...), h} }

// HoldOf returns the hold of an error; "" if it has none.
func HoldOf(err error) Hold {
	if errors.Is(err, importer.ErrMassRemoval) {
		return MassRemoval
	}
	held, _ := errors.AsType[holdError](err)
	return held.hold
}
