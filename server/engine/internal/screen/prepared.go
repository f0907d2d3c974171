package screen

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Prepared is a screen that is run repeatedly, each time with a protocol.ScreenChange that supplies
// other constants, dates or another page. Its expressions are compiled at the first run, and again
// when the catalog has changed. A Prepared is safe for concurrent use. It refers to a catalog but
// not to a root, so it keeps no old data in memory.
type Prepared struct {
	Query protocol.Screen
	// shape is nil until the screen has been compiled; see compiler.program.
	shape atomic.Pointer[preparedShape]
}

// preparedShape is the result of compiling a prepared screen. It is immutable. The fields after
// program are copies of what scanning the screen leaves in the struct "expressions", so that an
// execution need not scan the screen again.
type preparedShape struct {
	program *screenProgram
	// constants holds the values of the literals, as they were prepared.
	constants []expr.Constant
	// sortsAt and columnsAt are the indexes in constants at which the literals of the sort keys and
	// of the columns begin.
	sortsAt   int
	columnsAt int
	sorts     []rank.Direction
}

// preparedExecution is one execution of a prepared screen.
type preparedExecution struct {
	*Prepared
	change *protocol.ScreenChange
	// single is the prepared screen with the change applied. Only an execution at one date sets it.
	single protocol.Screen
}

// replaceConstants overwrites the prepared literals with the numbers and texts of a change. The
// literals are those of the screen's expressions, followed by those of its option "among".
//
// Numbers and texts are matched separately, by position. A missing number or an empty text keeps
// the prepared literal. For example, the numbers [missing, 8] turn "pe < 20 and roe > 5" into
// "pe < 20 and roe > 8".
func replaceConstants(change *protocol.ScreenChange, ofScreen, ofAmong []expr.Constant) error {
	// These count the literals of each type that have been visited.
	numbers, texts := 0, 0
	for i := range len(ofScreen) + len(ofAmong) {
		var constant *expr.Constant
		if i < len(ofScreen) {
			constant = &ofScreen[i]
		} else {
			constant = &ofAmong[i-len(ofScreen)]
		}
		switch {
		case constant.Bound:
			// The value comes from a parameter, so it does not count as a literal.
		case constant.Text != "":
			if texts < len(change.Texts) && change.Texts[texts] != "" {
				constant.Text = change.Texts[texts]
			}
			texts++
		default:
			// A text literal is never empty, so a constant without a text is a number.
			if numbers < len(change.Numbers) && !protocol.IsMissing(change.Numbers[numbers]) {
				constant.Number = change.Numbers[numbers]
				if !protocol.Storable(constant.Number) {
					return validate.BadRequest("numbers: number %d is %v, expected a finite value", numbers+1, constant.Number)
				}
			}
			numbers++
		}
	}
	if len(change.Numbers) > numbers || len(change.Texts) > texts {
		return validate.BadRequest("found %d numbers and %d texts, expected at most %d and %d, "+
			"the number of literals in the prepared expressions",
			len(change.Numbers), len(change.Texts), numbers, texts)
	}
	return nil
}

// constantBytes is the memory of one constant, in bytes.
const constantBytes = 32

// ProgramBytes returns the memory of the compiled program and its constants, or 0 if the screen has
// not been compiled yet.
func (p *Prepared) ProgramBytes() int {
	if shape := p.shape.Load(); shape != nil {
		bytes := constantBytes*len(shape.constants) + shape.program.bytes
		for _, unit := range shape.program.units {
			bytes += unit.bytes
		}
		return bytes
	}
	return 0
}
