package dataset

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// Errors that end a read or an import. They come wrapped with the file and what was found.
var (
	// ErrHeader: the first line does not name usable columns.
	ErrHeader = errors.New("bad header")
	// ErrUnknownColumn: a column is no attribute, and the table has no such indicator.
	ErrUnknownColumn = errors.New("unknown column")
	// ErrUnknownColumns: several are. It is ErrUnknownColumn too.
	ErrUnknownColumns = fmt.Errorf("%ws", ErrUnknownColumn)
	// ErrNoColumn says that a file lacks a column that its mapping file names.
	ErrNoColumn = errors.New("the file has no column")
	// ErrFormat: the file cannot be read in its layout.
	ErrFormat = errors.New("bad format")
	// ErrMapping: a mapping file is invalid, or does not fit the file that it is used on.
	ErrMapping = errors.New("bad mapping")
	// ErrOptions: the options of an import or of a made-up market are out of their limits.
	ErrOptions = errors.New("bad options")
)

// Reasons for which a row is bad: RowError.Reason is or wraps one of these, or one of protocol's
// reasons for names.
var (
	ErrEmpty       = errors.New("it is empty")
	ErrDate        = times.ErrForm
	ErrDateLayout  = cells.ErrLayout
	ErrTimeRange   = times.ErrRange
	ErrNumber      = cells.ErrNumber
	ErrTwoNumbers  = cells.ErrTwoNumbers
	ErrPercent     = cells.ErrPercent
	ErrText        = errors.New("expected a number as the value of an indicator, got a string")
	ErrNumberRange = cells.ErrNumberRange
	ErrNotFinite   = cells.ErrNotFinite
	ErrUnnamed     = errors.New("the column has no name, so it must be empty")
	ErrYear        = errors.New("not a year from 0 to 9999")
	ErrMonth       = errors.New("not a month from 1 to 12")
	ErrCalculation = errors.New("expected an indicator name, got an expression: values are imported unchanged")
	ErrUnmapped    = errors.New("the mapping has neither a value for it nor a default")
	ErrFields      = errors.New("the number of fields differs from the header")
	ErrRowLength   = errors.New("the row is too long")
	ErrQuote       = errors.New("misplaced or unclosed quotation mark")
	ErrJSON        = errors.New("not a JSON object of strings, numbers and arrays of strings")
	ErrSurrogate   = errors.New("unpaired surrogate (\\ud800 to \\udfff)")
	ErrTwice       = errors.New("it is given twice")
	ErrTooMany     = errors.New("too many items")
)

// incompleteError marks the error of a header that further lines could make valid.
type incompleteError struct{ error }

func (i incompleteError) Unwrap() error { return i.error }

// Incomplete reports whether an error is about a column that is missing or has no certain meaning.
func Incomplete(err error) bool { return errors.As(err, new(incompleteError)) }

// RowError says why one row is bad. The Source continues with the next row.
type RowError struct {
	File   string
	Line   int64  // from 1, the line on which the row begins; for a table of SQLite its rowid
	Column string // as the file names it; empty when the row as a whole is bad
	Value  string // what stood there, shortened
	Reason error
	// Skip is set where the mapping asks to skip such rows: they are counted apart and are no
	// errors.
	Skip bool
	// Identity is what the row is about; nil = the row does not show that.
	Identity *RowIdentity
}

// Error names the place, the value and the reason.
func (r *RowError) Error() string {
	text := r.File + ":" + strconv.FormatInt(r.Line, 10) + ": "
	if r.Column != "" {
		text += "column " + strings.TrimPrefix(r.Column, "column ") + ": "
	}
	if r.Value != "" {
		text += strconv.Quote(r.Value) + ": "
	}
	return text + r.Reason.Error()
}

// Unwrap returns the reason.
func (r *RowError) Unwrap() error { return r.Reason }

// maxShown is how many bytes of a bad value an error shows.
const maxShown = 60

// shown returns an owned copy of a bad value, shortened.
func shown(text string) string {
	if len(text) > maxShown {
		return fmt.Sprintf("%s... (%d bytes)", text[:maxShown], len(text))
	}
	return string(append([]byte(nil), text...))
}
