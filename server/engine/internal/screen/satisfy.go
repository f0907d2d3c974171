package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Condition is the condition of a ranking, with the reports and subjects that it has
// resolved.
type Condition struct {
	Where    string
	At       protocol.Instant // when other tables are read
	Known    protocol.Instant // as the query gives it; Filter lacks it if it hides no report of this table
	Slot     int
	Filter   series.Filter
	Dates    model.DateRange
	Subjects model.Selection
}

// openCondition makes the universe of a ranking's condition.
func (s *Session) openCondition(c *Condition, program *screenProgram) error {
	if err := program.reads().CheckKeys(s.universe.Root, func() []uint32 { return c.Subjects.Numbers }); err != nil {
		return err
	}
	numbers := s.universe.Root.Matching(&c.Subjects.Set, c.Subjects.Numbers, &s.universe.resolver)
	if !c.Subjects.Distinct {
		numbers = s.universe.Root.Distinct(&s.universe.resolver, numbers)
	}
	all := len(numbers)
	s.universe.scope = universeScope{ranked: numbers, ofRanking: true}
	if c.Dates.Empty {
		numbers = nil
	} else if s.universe.Share != nil {
		numbers = s.universe.Root.AppendOwned(nil, numbers)
	}
	s.universe.openRanking(c, numbers)
	s.universe.members.partition(numbers) // in chunks, the condition shares the cached columns of screens
	return s.universe.budget.checkCost(s.compiler.cost(program), all, 1, func() int { return s.universe.budget.countReporting() * all / max(len(numbers), 1) })
}

// appendPassed appends the members that satisfy the condition, in their order.
func (s *Session) appendPassed(dst []uint32, m *expr.Machine) ([]uint32, error) {
	s.passed = buffers.Sized(s.passed, max(s.universe.Blocks(), s.universe.Root.ChunkCount()))
	err := m.Finish(&s.universe, func(block int, results *expr.Results) error {
		if s.universe.members.chunked {
			block = s.universe.block.Chunk
		}
		s.passed[block] = results.Passed(0)
		return nil
	})
	if err == nil {
		err = s.universe.reader.Failure()
	}
	if err != nil {
		return dst, err
	}
	for i, n := range s.universe.members.numbers() {
		if s.universe.members.chunked {
			i = int(n)
		}
		if s.passed[i/expr.BlockSize].Has(i % expr.BlockSize) {
			dst = append(dst, n)
		}
	}
	return dst, nil
}

// openRanking makes a universe of the subjects of a ranking, whose reports are those that count
// there.
func (u *universe) openRanking(c *Condition, numbers []uint32) {
	u.openResolved(pointAt(c.Slot, c.At, c.Known, u.Host), c, numbers)
}

// openResolved is openRanking at a given point.
func (u *universe) openResolved(point pit.Point, c *Condition, numbers []uint32) {
	u.reader.MoveTo(point)
	u.reader.SelectOwn(c.Filter, c.Dates)
	u.reader.UseAttributesOf(&c.Subjects)
	u.budget.spare = quickSpare
	u.request = nil
	u.members.narrowed = false
	u.members.groups = nil
	u.members.partitionList(numbers)
	u.derived.forget()
}
