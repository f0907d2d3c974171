package compare

import (
	"errors"
	"fmt"
)

var (
	// ErrOptions is wrapped by the errors of Options.Validate.
	ErrOptions = errors.New("invalid benchmark options")
	// ErrMust is returned by Report.Err if a ratio misses its floor or could not be trusted.
	ErrMust = errors.New("not every benchmark passed")
	// errAbsent marks what cannot be measured here, such as a peer that is not installed.
	errAbsent = errors.New("not measured")
	// errMismatch marks a peer whose results differ from ours.
	errMismatch = errors.New("results differ")
	// errEvent marks an event that does not fit its watch.
	errEvent = errors.New("unexpected event")
)

// absence is an errAbsent with a reason.
type absence struct{ why error }

func (a absence) Error() string { return a.why.Error() }

func (a absence) Unwrap() []error { return []error{errAbsent, a.why} }

// absent returns an error with the reason why something cannot be measured here.
func absent(format string, args ...any) error { return absence{fmt.Errorf(format, args...)} }
