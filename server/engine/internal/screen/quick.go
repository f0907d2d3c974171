package screen

import "errors"

// A quick screen is a screen that runs on an event loop. A screen of 5,000 subjects whose columns
// are cached takes about 20 µs, which is less than handing it to a worker and back. An event loop
// therefore tries every screen, and gives up with ErrExpensive if too much has to be computed. A
// worker then runs the screen, and later screens find the results cached.
//
// Two checks detect too much work. checkQuick rejects a program before it runs. While the program
// runs, Spend counts the values that were not cached against a small allowance,
// budgetTracker.spare. Other work is converted to that unit.

const (
	// maxQuickSlow is the maximum number of slow operations: the number of subjects times the
	// number of instructions that look up each subject separately (expr.Program.Slow). One such
	// lookup takes about 30 ns.
	maxQuickSlow = 2_000
	// maxQuickTexts is the maximum number of instructions on texts that are assumed to be fast.
	// Such an instruction is slow only if its column is not cached, which is not known until it
	// runs, and spendTexts charges for it then. If a program has more of them, or its universe is
	// not read by chunks, all of them count as slow in advance.
	maxQuickTexts = 32
	// maxQuickList is the maximum size of a universe that is not read by chunks, and so has no
	// cached columns.
	maxQuickList = 256
	// quickSpare is the number of uncached values that a quick screen may compute. It covers the
	// values that a few writes have changed.
	quickSpare = 128
	// exceedsQuickSpare is a charge that no quick screen can pay. It marks work that must never run
	// on an event loop.
	exceedsQuickSpare = quickSpare + 1
	// copySpare is the charge, in values, for copying one column out of the rows of a chunk.
	copySpare = 16
)

// checkQuick returns ErrExpensive if the screen is on an event loop and its program is too
// expensive to start there.
func (b *budgetTracker) checkQuick(p *screenProgram) error {
	if !b.view.Quick {
		return nil
	}
	onShards := b.view.Share != nil
	if onShards && (p.reads().HasOthers() || len(p.reads().Ends) > 0) {
		// Other shards would have to supply series, or the last days of tables.
		return ErrExpensive
	}
	slow := p.picks.Slow()
	texts := p.picks.Texts()
	// The output columns are computed only for the page, which is cheap, unless they contain a
	// function of the universe.
	if p.shows.AcrossUniverse() {
		slow += p.shows.Slow()
		texts += p.shows.Texts()
	}
	if !b.members.chunked || texts > maxQuickTexts {
		slow += texts
	}
	tooSlow := slow*b.members.size() > maxQuickSlow
	longList := !b.members.chunked && b.members.size() > maxQuickList
	if tooSlow || longList {
		return ErrExpensive
	}
	return nil
}

// Spend charges a quick screen for computing a number of uncached values, and reports whether the
// screen may continue. If the allowance is exhausted, Spend records ErrExpensive in the reader.
// Screens that are not quick may always continue.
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

// spendTexts charges for n texts of a chunk that were processed one at a time, each of which counts
// as a slow operation. If a quick screen has too many, it records ErrExpensive in the reader.
func (b *budgetTracker) spendTexts(n int) {
	b.texts += n
	if b.view.Quick && b.texts > maxQuickSlow {
		b.reader.Fail(ErrExpensive)
	}
}

// ErrExpensive means that a quick screen would block its event loop for too long.
var ErrExpensive = errors.New("engine: the screen is too expensive for an event loop")
