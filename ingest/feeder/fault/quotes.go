package fault

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// columnError says that a feed cannot read a column of its source.
type columnError struct{ error }

func (c columnError) Unwrap() error { return c.error }

// OfColumn marks an error about a column that is missing, or that cannot be read.
func OfColumn(err error) error { return columnError{err} }

// quotesError is a failure of a feed's table of quotes.
type quotesError struct{ error }

func (q quotesError) Unwrap() error { return q.error }

// OfQuotes marks an error of a feed's table of quotes, unless it is nil.
func OfQuotes(err error) error {
	if err == nil {
		return nil
	}
	return quotesError{err}
}

// IsOfQuotes reports whether OfQuotes has marked an error.
func IsOfQuotes(err error) bool {
	_, marked := errors.AsType[quotesError](err)
	return marked
}

// SparesQuotes reports whether an error concerns only a column of the bars. It casts no doubt on
// the stored bars, so the table counts as current while its quotes are.
func SparesQuotes(err error) bool {
	_, marked := errors.AsType[columnError](err)
	return (marked || sqldb.IsUnknownColumn(err)) && !IsOfQuotes(err)
}
