package screen

import (
	"fmt"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// budgetTracker applies the limits of cost and memory to a universe. Errors that it does not return
// go to the reader.
type budgetTracker struct {
	service *Service
	view    *View
	reader  *pit.Reader
	members *memberSet
	dates   *sweepSchedule

	spare   int     // values that a quick screen may still compute (quick.go)
	texts   int     // see spendTexts
	charged float64 // see charge; the sum over all dates of the request
}

// checkCost rejects a query that costs so much for each subject and date. subjects is an upper
// bound. Only if that is too many does it call count, which takes longer.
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
	return protocol.Errorf(protocol.CodeBadRequest, "the screen costs %.0f (names, literals, operators and functions, times periods, "+
		"%s), at most %d is allowed by [limits] screen_cost; use fewer subjects, periods or dates", cost, times, b.service.screenCost)
}

// charge adds the cost of a formula of the universe or of a cross-section, which is known only as
// the query runs, and fails the query if that is too much.
func (b *budgetTracker) charge(cost float64) {
	b.charged += cost
	if b.dates.sweep == nil || !b.dates.sweep.panel {
		b.reader.Fail(b.service.CheckFormulaCost(b.charged))
	} else if b.charged > float64(b.service.panelCost) {
		b.reader.Fail(protocol.Errorf(protocol.CodeBadRequest, "the panel's functions of the universe cost more than the %d that [limits] panel_cost "+
			"allows; use fewer subjects or days", b.service.panelCost))
	}
	b.reader.Query.Expect(b.charged)
}

// countReporting returns how many subjects of the universe have reports in its table. A shard
// scales up the share of its own subjects that do.
func (b *budgetTracker) countReporting() (n int) {
	table := b.reader.Root.Table(b.reader.Own)
	for _, number := range b.members.numbers() {
		if table.Latest(number).Exists() {
			n++
		}
	}
	return n * b.members.size() / max(b.members.count(), 1)
}

// holdMachine reserves the memory of a run over the universe. It counts twice, because a screen has
// two programs, and on shards once more, for the samples that the coordinator joins.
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

// checkSize rejects a result over a limit before its memory is allocated.
func (b *budgetTracker) checkSize(rows, columns int) error {
	if err := b.service.checkSize(rows, columns); err != nil {
		return err
	}
	const valueBytes = 16 // of a text, or of a number in a column that grows
	return b.reader.Query.Hold(running.Rows, rows*(int(unsafe.Sizeof(protocol.ScreenRow{}))+columns*valueBytes))
}
