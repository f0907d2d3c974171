package screen

import "errors"

// A quick screen is a screen that runs on an event loop. A screen of 5,000 subjects whose columns
// are cached takes about 20 µs, which is less than handing it to a worker and back. An event loop
// therefore tries every screen, and gives up with ErrExpensive if too much has to be computed. A
// worker then runs the screen, and later screens find the results cached.
const (
	// maxQuickSlow is the maximum number of subjects times the instructions that look up each
	// subject separately (expr.Program.Slow). Such a lookup takes about 30 ns.
	maxQuickSlow = 2_000
	// maxQuickTexts is the maximum number of instructions on texts that a universe of chunks is
	// charged for as they run, by spendTexts. A program with more is charged for them in advance.
	maxQuickTexts = 32
	// maxQuickList is the maximum size of a universe that is not read by chunks, and so has no
	// cached columns.
	maxQuickList = 256
	// quickSpare is the number of uncached values that a quick screen may compute. It covers the
	// values that a few writes have changed.
	quickSpare = 128
	// copySpare is the charge, in values, for copying one column out of the rows of a chunk.
	copySpare = 16
)

// checkQuick returns ErrExpensive if the screen is on an event loop and its program is too
// expensive to start there.
func (b *budgetTracker) checkQuick(p *screenProgram) error {
	if !b.view.Quick {
		return nil
	}
	if b.view.Share != nil && (p.reads().HasOthers() || len(p.reads().Ends) > 0) {
		// Other shards would have to supply series, or the last days of tables.
		return ErrExpensive
	}
	slow := p.picks.Slow()
	texts := p.picks.Texts()
	if p.shows.AcrossUniverse() {
		slow = slow + p.shows.Slow()
		texts = texts + p.shows.Texts()
	}
	if !b.members.chunked || texts > maxQuickTexts {
		slow += texts
	}
	if slow*b.members.size() > maxQuickSlow || !b.members.chunked && b.members.size() > maxQuickList {
		return ErrExpensive
	}
	return nil
}

// Spend charges a quick screen for computing uncached values. If the budget is exhausted, it fails
// the reader with ErrExpensive and returns false.
func (b *budgetTracker) Spend(values int) bool {
	if !b.view.Quick {
		return true
	}
	b.spare -= values
	if b.spare < 0 {
		b.reader.Fail(ErrExpensive)
		return false
	}
	return true
}

// spendTexts charges for n texts of a chunk that were processed one at a time.
func (b *budgetTracker) spendTexts(n int) {
	b.texts += n
	if b.view.Quick && b.texts > maxQuickSlow {
		b.reader.Fail(ErrExpensive)
	}
}

// ErrExpensive means that a quick screen would block its event loop for too long.
var ErrExpensive = errors.New("engine: the screen is too expensive for an event loop")
