package screen

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file evaluates the condition of a ranking. A ranking is a query outside this package that
// sorts subjects by one indicator. It may have a condition, such as "pe < 20", for which it calls
// Plan.Satisfy.
//
// Unlike a screen, the ranking has already resolved which subjects it covers and which reports of
// its table count. The condition must see exactly the same subjects and reports, so its universe is
// opened from those results instead of from a request.

// Condition is the condition of a ranking, together with the reports and the subjects that the
// ranking has resolved.
type Condition struct {
	// Where is the text of the condition.
	Where string
	// Moment names the ranking's table, and gives the limits of all other tables.
	Moment asof.Moment
	// Filter and Dates select the reports of the ranking's table which count.
	Filter series.Filter
	Dates  model.DateRange
	// Subjects describes the subjects that the ranking covers.
	Subjects model.Selection
}

// openCondition opens the universe of a ranking's condition, and checks the condition's cost.
func (s *Session) openCondition(c *Condition, program *screenProgram) error {
	u := &s.universe
	// The function of() can read other subjects by a computed key. Reject a condition in which that
	// gives too many distinct keys.
	if err := program.reads().CheckKeys(u.Root, func() []uint32 { return c.Subjects.Numbers }); err != nil {
		return err
	}
	numbers := u.Root.Matching(&c.Subjects.Set, c.Subjects.Numbers, &u.resolver)
	if !c.Subjects.Distinct {
		numbers = u.Root.Distinct(&u.resolver, numbers)
	}
	// Before the list is reduced to this shard, keep the subjects of all shards: their number for
	// the cost, and the list for cross-sections.
	totalSubjects := len(numbers)
	u.scope = universeScope{ranked: numbers, ofRanking: true}
	if c.Dates.Empty {
		// No report counts, so no subject can satisfy the condition.
		numbers = nil
	}
	u.openRanking(c, numbers)
	// openRanking has divided the list itself into blocks. Switch to chunks if the members are
	// dense enough, so that the condition shares the cached columns of screens.
	u.members.partitionOwned(numbers, "")
	ownSubjects := u.members.count()
	// Estimate how many subjects of all shards have a report, from the fraction on this shard.
	countReporting := func() int { return u.budget.countReporting() * totalSubjects / max(ownSubjects, 1) }
	const dates = 1
	return u.budget.checkCost(s.compiler.cost(program), totalSubjects, dates, countReporting)
}

// appendPassed evaluates the condition, which the machine m has loaded, and appends the members
// that satisfy it to dst.
func (s *Session) appendPassed(dst []uint32, m *expr.Machine) ([]uint32, error) {
	u := &s.universe
	u.beginMarking()
	err := m.Finish(u, func(block int, results *expr.Results) error {
		u.mark(block, results.Passed(whereResult))
		return nil
	})
	if err != nil {
		return dst, err
	}
	return u.appendMarked(dst)
}

// AppendReported appends to dst those of a ranking's distinct subjects that have a report which
// counts. A shard appends only subjects that it owns. AppendReported uses only the table, the
// filter and the dates of c.
func (s *Service) AppendReported(ctx context.Context, view View, c *Condition, dst, numbers []uint32) ([]uint32, error) {
	u := s.idleUniverse()
	defer s.release(u)
	view.Host = fixedHost(0)
	u.start(ctx, view)
	u.openRanking(c, numbers)
	u.members.partitionOwned(numbers, "")
	u.beginMarking()
	for i := 0; i < u.Blocks() && u.reader.Proceed(); i++ {
		// The column cache is left out, because the evaluation of the ranking's formula would
		// otherwise be the second use of this date.
		block := u.beginBlock(i)
		block.KeepReported(c.Moment.Own())
		u.mark(i, block.Members)
	}
	return u.appendMarked(dst)
}

// A ranking needs its subjects in the order of its list, but chunks are evaluated in the order of
// subject numbers. The next three methods therefore first record one bit for each member, and then
// go through the list. In a universe of chunks, a member's bit is at its subject number. Otherwise
// it is at the member's index in the list.

func (u *universe) beginMarking() {
	u.marked = buffers.Sized(u.marked, max(u.Blocks(), u.Root.ChunkCount()))
}

// mark records the marked rows of the current block, which has the given index.
func (u *universe) mark(block int, rows expr.Bits) {
	if u.members.chunked {
		block = u.block.Chunk
	}
	u.marked[block] = rows
}

// appendMarked appends the marked members, unless reading them has failed.
func (u *universe) appendMarked(dst []uint32) ([]uint32, error) {
	if err := u.reader.Failure(); err != nil {
		return dst, err
	}
	for i, number := range u.members.numbers() {
		bit := i
		if u.members.chunked {
			bit = int(number)
		}
		if u.marked[bit/expr.BlockSize].Has(bit % expr.BlockSize) {
			dst = append(dst, number)
		}
	}
	return dst, nil
}

// openRanking is openResolved for the reports that a ranking has selected.
func (u *universe) openRanking(c *Condition, numbers []uint32) {
	u.openResolved(c, numbers)
	u.reader.OwnTable().OfRanking = true
}

// openResolved opens a universe of the subjects in numbers at the moment of c, with pieces of that
// list as its blocks. In its own table, the universe sees the reports that c.Filter and c.Dates
// select. It resets what the universe remembers of its previous members and date.
func (u *universe) openResolved(c *Condition, numbers []uint32) {
	u.reader.MoveTo(c.Moment)
	u.reader.SelectOwn(c.Filter, c.Dates)
	u.reader.UseAttributesOf(&c.Subjects)
	u.budget.spare = quickSpare
	u.request = nil
	u.members.narrowed = false
	u.members.groups = nil
	u.members.partitionList(numbers)
	u.derived.forget()
}
