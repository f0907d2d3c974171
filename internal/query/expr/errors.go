package expr

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Error says what is wrong with an expression, and where. The parser and the compiler share it.
type Error = syntax.Error

// An Error wraps one of these errors, which gives its category.
var (
	ErrSyntax = syntax.ErrSyntax
	ErrName   = syntax.ErrName
	ErrType   = syntax.ErrType
	ErrLimit  = syntax.ErrLimit
)

// ErrIndicator is the ErrName of a name that is no indicator, formula, attribute or column.
var ErrIndicator = fmt.Errorf("%w of an indicator", ErrName)
