package screen

import (
	"fmt"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file rejects queries that would take too much time or memory.
//
// Time is limited through an estimate, the cost. The cost of a screen is the number of names,
// literals, operators and functions in its expressions, times the periods that its functions over
// time read, times its subjects, times its dates. The setting screen_cost in the section [limits]
// is the maximum. Most of the cost is known before the query runs (checkCost), and the rest is
// added while it runs (charge).
//
// Memory is reserved against the query's memory limit before it is allocated. quick.go has the much
// smaller limits of a screen on an event loop.

// budgetTracker applies the limits on cost and memory to a universe. If a method has no error
// result, it fails the query by recording the error in the reader.
type budgetTracker struct {
	service *Service
	view    *View
	reader  *pit.Reader
	members *memberSet
	dates   *sweepSchedule

	// spare is the number of uncached values that a quick screen may still compute (quick.go).
	spare int
	// texts counts the text values that the query has processed one at a time, which is slow; see
	// spendTexts.
	texts int
	// charged is the sum of the costs passed to charge, over all dates of the request.
	charged float64
}

// checkCost rejects a query whose total cost exceeds the limit. unitCost is the cost for one
// subject at one date.
//
// The parameter subjects is an upper bound on the number of subjects, and is cheap to obtain. If
// the cost of that many subjects exceeds the limit, checkCost tries again with the result of
// countSubjects, which is slower but more precise.
func (b *budgetTracker) checkCost(unitCost float64, subjects, dates int, countSubjects func() int) error {
	subjectCost := unitCost * float64(dates)
	if !b.affords(subjectCost, subjects) {
		subjects = min(subjects, countSubjects())
	}
	cost := subjectCost * float64(subjects)
	if cost <= float64(b.service.screenCost) {
		// The scheduler treats costly queries differently, so it needs the estimate too.
		b.reader.Query.Expect(cost)
		return nil
	}
	times := fmt.Sprintf("times %d subjects", subjects)
	if dates > 1 {
		times += fmt.Sprintf(", times %d dates", dates)
	}
	return protocol.Errorf(protocol.CodeBadRequest,
		"the screen costs %.0f (names, literals, operators and functions, times periods, %s), "+
			"at most %d is allowed by [limits] screen_cost; use fewer subjects, periods or dates",
		cost, times, b.service.screenCost)
}

// affords reports whether a screen of so many subjects is within the limit on cost.
func (b *budgetTracker) affords(unitCost float64, subjects int) bool {
	return unitCost*float64(subjects) <= float64(b.service.screenCost)
}

// charge adds a cost that becomes known only while the query runs: the cost of a formula with
// functions of the universe, or of a cross-section. It fails the query if the sum of these costs
// exceeds the limit, which is panel_cost for a panel and screen_cost for other queries.
func (b *budgetTracker) charge(cost float64) {
	b.charged += cost
	isPanel := b.dates.sweep != nil && b.dates.sweep.panel
	if !isPanel {
		b.reader.Fail(b.service.CheckFormulaCost(b.charged))
	} else if b.charged > float64(b.service.panelCost) {
		b.reader.Fail(protocol.Errorf(protocol.CodeBadRequest,
			"the panel's functions of the universe cost more than the %d that [limits] panel_cost "+
				"allows; use fewer subjects or days", b.service.panelCost))
	}
	b.reader.Query.Expect(b.charged)
}

// countReporting returns how many members have a report in the query's table. A shard sees only its
// own members, so it assumes that the same fraction has a report on the other shards.
func (b *budgetTracker) countReporting() int {
	reporting := 0
	table := b.reader.Root.Table(b.reader.Own())
	for _, number := range b.members.numbers() {
		if table.Latest(number).Exists() {
			reporting++
		}
	}
	onAllShards := b.members.size()
	onThisNode := b.members.count()
	return reporting * onAllShards / max(onThisNode, 1)
}

// holdMachine reserves the memory for running a program's machine over the universe. It reserves
// twice the machine's size, because a screen has two programs: one picks the subjects, and one
// computes the columns. On shards it reserves more, because the coordinator collects the arguments
// of the functions of the universe from the members of all shards.
func (b *budgetTracker) holdMachine(m *expr.Machine) error {
	if !b.reader.Query.Limited() {
		return nil
	}
	bytes := 2 * m.Bytes(b.members.blocks()*expr.BlockSize)
	if b.view.Share != nil {
		bytes += m.Bytes(b.members.size())
	}
	return b.reader.Query.Hold(running.Expressions, bytes)
}

// checkSize rejects a result that has too many values, and otherwise reserves the result's memory.
// Call it before the result is allocated.
func (b *budgetTracker) checkSize(rows, columns int) error {
	if err := b.service.checkSize(rows, columns); err != nil {
		return err
	}
	// valueBytes is the size of a string header, or of a number in a slice that grows by doubling.
	const valueBytes = 16
	rowBytes := int(unsafe.Sizeof(protocol.ScreenRow{})) + columns*valueBytes
	return b.reader.Query.Hold(running.Rows, rows*rowBytes)
}
