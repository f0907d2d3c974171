package screen

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// Prepared is a screen that is run repeatedly with different constants, dates and pages. Its
// expressions are compiled once, and again when the catalog has changed. It is safe for concurrent
// use, and keeps nothing of a root alive but the catalog.
type Prepared struct {
	Query protocol.Screen
	shape atomic.Pointer[preparedShape]
}

// preparedShape is the result of compiling a prepared screen. It is immutable.
type preparedShape struct {
	program   *screenProgram
	constants []expr.Constant
	sortsAt   int
	columnsAt int
	sorts     []rank.Direction
}

// preparedExecution is one execution of a prepared screen.
type preparedExecution struct {
	*Prepared
	change *protocol.ScreenChange
	// single is the prepared screen with the change applied.
	single protocol.Screen
}

// replaceConstants overwrites the prepared literals with the numbers and texts of a change, in
// order. The literals are those of first, followed by those of rest. A missing number or an empty
// text keeps the prepared literal, and constants that are bound to parameters are skipped.
func replaceConstants(c *protocol.ScreenChange, first, rest []expr.Constant) error {
	numbers, texts := 0, 0
	for i := range len(first) + len(rest) {
		var constant *expr.Constant
		if i < len(first) {
			constant = &first[i]
		} else {
			constant = &rest[i-len(first)]
		}
		switch {
		case constant.Bound:
		// A text literal is never empty, so a constant without a text is a number.
		case constant.Text != "":
			if texts < len(c.Texts) && c.Texts[texts] != "" {
				constant.Text = c.Texts[texts]
			}
			texts++
		default:
			if numbers < len(c.Numbers) && !protocol.IsMissing(c.Numbers[numbers]) {
				constant.Number = c.Numbers[numbers]
				if !protocol.Storable(constant.Number) {
					return validate.BadRequest("numbers: number %d is %v, expected a finite value", numbers+1, constant.Number)
				}
			}
			numbers++
		}
	}
	if len(c.Numbers) > numbers || len(c.Texts) > texts {
		return validate.BadRequest("found %d numbers and %d texts, expected at most %d and %d, "+
			"the number of literals in the prepared expressions",
			len(c.Numbers), len(c.Texts), numbers, texts)
	}
	return nil
}

// constantBytes is the memory of one constant, in bytes.
const constantBytes = 32

// ProgramBytes returns the size of the compiled program and its constants.
func (p *Prepared) ProgramBytes() int {
	if kept := p.shape.Load(); kept != nil {
		bytes := constantBytes*len(kept.constants) + kept.program.bytes
		for _, unit := range kept.program.units {
			bytes += unit.bytes
		}
		return bytes
	}
	return 0
}
