package screen

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// Prepared is a screen that is asked again with other constants, dates and pages. Its
// expressions are read once, and again when the catalog has changed. It is safe for concurrent use,
// and keeps nothing of a root but the catalog.
type Prepared struct {
	Query protocol.Screen
	shape atomic.Pointer[preparedShape]
}

// preparedShape is what the expressions of a prepared screen have come to. It is immutable.
type preparedShape struct {
	program   *screenProgram
	constants []expr.Constant
	sortsAt   int
	columnsAt int
	sorts     []rank.Direction
}

// preparedExecution is a prepared screen under way.
type preparedExecution struct {
	*Prepared
	change *protocol.ScreenChange
	single protocol.Screen // with the change
}

// replaceConstants puts those of a change in the place of those that were prepared, which
// are in two lists.
func replaceConstants(c *protocol.ScreenChange, first, rest []expr.Constant) error {
	numbers, texts := 0, 0
	for i := range len(first) + len(rest) {
		var one *expr.Constant
		if i < len(first) {
			one = &first[i]
		} else {
			one = &rest[i-len(first)]
		}
		switch {
		case one.Bound:
		case one.Text != "": // no literal is empty
			if texts < len(c.Texts) && c.Texts[texts] != "" {
				one.Text = c.Texts[texts]
			}
			texts++
		default:
			if numbers < len(c.Numbers) && !protocol.IsMissing(c.Numbers[numbers]) {
				one.Number = c.Numbers[numbers]
				if !protocol.Storable(one.Number) {
					return validate.BadRequest("numbers: number %d is %v, expected a finite value", numbers+1, one.Number)
				}
			}
			numbers++
		}
	}
	if len(c.Numbers) > numbers || len(c.Texts) > texts {
		return validate.BadRequest("found %d numbers and %d texts, expected at most %d and %d, the number of literals in the prepared expressions",
			len(c.Numbers), len(c.Texts), numbers, texts)
	}
	return nil
}

// constantBytes is what a literal takes.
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
