package screen

import (
	"fmt"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// budgetTracker applies the limits on cost and memory to a universe. Methods that return no error
// record it in the reader.
type budgetTracker struct {
	service *Service
	view    *View
	reader  *pit.Reader
	members *memberSet
	dates   *sweepSchedule

	// spare is the number of uncached values that a quick screen may still compute (quick.go).
	spare int
	// texts counts the texts that were processed one at a time; see spendTexts.
	texts int
	// charged is the sum of the costs passed to charge, over all dates of the request.
	charged float64
}

// checkCost rejects a query whose total cost exceeds the limit. each is the cost for one subject at
// one date, and subjects is an upper bound on their number. Only if that bound exceeds the limit
// does checkCost call count, which is slower but more precise.
func (b *budgetTracker) checkCost(each float64, subjects, dates int, count func() int) error {
	each *= float64(dates)
	if each*float64(subjects) > float64(b.service.screenCost) {
		subjects = min(subjects, count())
	}
	cost := each * float64(subjects)
	if cost <= float64(b.service.screenCost) {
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

// charge adds a cost that is known only while the query runs: that of a formula of the universe or
// of a cross-section. It fails the query if the sum exceeds the limit.
func (b *budgetTracker) charge(cost float64) {
	b.charged += cost
	if b.dates.sweep == nil || !b.dates.sweep.panel {
		b.reader.Fail(b.service.CheckFormulaCost(b.charged))
	} else if b.charged > float64(b.service.panelCost) {
		b.reader.Fail(protocol.Errorf(protocol.CodeBadRequest,
			"the panel's functions of the universe cost more than the %d that [limits] panel_cost "+
				"allows; use fewer subjects or days", b.service.panelCost))
	}
	b.reader.Query.Expect(b.charged)
}

// countReporting returns how many members have a report in the query's table. A shard estimates the
// total from the fraction of its own members that have a report.
func (b *budgetTracker) countReporting() (n int) {
	table := b.reader.Root.Table(b.reader.Own)
	for _, number := range b.members.numbers() {
		if table.Latest(number).Exists() {
			n++
		}
	}
	return n * b.members.size() / max(b.members.count(), 1)
}

// holdMachine reserves the memory for running a machine over the universe. It reserves twice the
// machine's size, because a screen has two programs. On shards it adds memory for the samples that
// the coordinator joins.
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

// checkSize rejects a result that exceeds the limit on values or on memory, before the result is
// allocated.
func (b *budgetTracker) checkSize(rows, columns int) error {
	if err := b.service.checkSize(rows, columns); err != nil {
		return err
	}
	// valueBytes is the size of a string header, or of a number in a slice that grows by doubling.
	const valueBytes = 16
	return b.reader.Query.Hold(running.Rows, rows*(int(unsafe.Sizeof(protocol.ScreenRow{}))+columns*valueBytes))
}
