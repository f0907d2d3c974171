package screen

import "errors"

// A screen of 5,000 subjects whose columns are cached takes 20 us, and less than it would take to
// hand it to a worker and its answer back. So an event loop tries each one, and gives up when it
// finds that much is to be computed: then a worker does that, and the next screens find it cached.
const (
	// maxQuickSlow bounds the subjects, times the instructions that look up each by itself
	// (expr.Program.Slow), of about 30 ns.
	maxQuickSlow = 2_000
	// maxQuickTexts bounds the instructions on texts that chunks pay for only as they run them.
	maxQuickTexts = 32
	// maxQuickList bounds the subjects that are no part of a chunk, whose columns are not cached.
	maxQuickList = 256
	// quickSpare is how many values may be computed anew: those that a few writes have changed.
	quickSpare = 128
	// copySpare is what a column of a chunk counts that is copied from its rows.
	copySpare = 16
)

// checkQuick returns ErrExpensive where an event loop must not begin with a screen.
func (b *budgetTracker) checkQuick(p *screenProgram) error {
	if !b.view.Quick {
		return nil
	}
	if b.view.Share != nil && (p.reads().HasOthers() || len(p.reads().Ends) > 0) {
		return ErrExpensive // series or ends of tables must come from other shards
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

// Spend notes that values are computed which were not cached. It reports whether that may go on.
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

// spendTexts notes that texts of a chunk were handled one by one.
func (b *budgetTracker) spendTexts(n int) {
	b.texts += n
	if b.view.Quick && b.texts > maxQuickSlow {
		b.reader.Fail(ErrExpensive)
	}
}

// ErrExpensive means that a quick screen would hold up an event loop.
var ErrExpensive = errors.New("engine: the screen is too expensive for an event loop")
