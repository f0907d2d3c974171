// Package cells reads the numbers and dates that files of others have as text: with decimal commas,
// separated thousands, brackets, currencies, scales and percent signs, in any layout of dates. It
// guesses nothing: a text with two readings is an error that names the options that choose one.
package cells

import "errors"

// Reasons for which a text is no number or date. They come wrapped with what reads it, where that
// can be told.
var (
	ErrNumber      = errors.New("not a decimal number")
	ErrNumberRange = errors.New("too large for a 64-bit float")
	ErrNotFinite   = errors.New("NaN and infinities cannot be stored")
	ErrPercent     = errors.New("it has a percent sign")
	ErrTwoNumbers  = errors.New("ambiguous number")
	// ErrLayout: a text is not a time of the layout that was given for it.
	ErrLayout = errors.New("the time does not match the mapping's layout")
	// ErrOption: an option of this package cannot be what it is.
	ErrOption = errors.New("bad option")
)
