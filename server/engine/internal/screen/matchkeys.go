package screen

import (
	"math/bits"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// matchKeys collects the first sort key of all matches while a screen picks its page, so that a
// backtest needs no second run to get these values. It delivers them as a panel with one column,
// and so uses the types of panel.go. See Plan.ListMatches.
type matchKeys struct {
	// ordinals maps a subject's number to its position in the order of subject keys.
	ordinals []uint32
	// matches lists the matches of the current date, each with its row in the field frame.
	matches []matchEntry
	// frame holds the first sort key for every row of every block, whether it matches or not.
	frame [1]protocol.ScreenValues
	// out writes the result into a panel's batch. Unlike in a panel, the batch is never sent.
	out batchWriter
}

// matchKeyBytes estimates the memory that matchKeys needs for each subject of the universe.
const matchKeyBytes = 8 * valueBytes

// begin starts a new date, whose universe has the given number of blocks.
func (m *matchKeys) begin(key candidateKey, blocks int) {
	m.matches = m.matches[:0]
	prepareColumn(&m.frame[0], "", key.typ, blocks*expr.BlockSize)
}

// add records the matches of the block with the given index. The set passed holds the matching
// rows.
func (m *matchKeys) add(key candidateKey, block int, passed expr.Bits, s *subjectBlock, results *expr.Results) {
	fillBlock(&m.frame[0], block, results, key.item)
	// Visit each set bit of passed.
	for word, remaining := range passed {
		for ; remaining != 0; remaining &= remaining - 1 {
			i := word*64 + bits.TrailingZeros64(remaining)
			m.matches = append(m.matches, matchOf(m.ordinals[s.Number(i)], block*expr.BlockSize+i))
		}
	}
}

// finish replaces the rows of the batch with the matches of the current date, in the order of their
// subject keys. The parameter at is that date in UTC seconds.
func (m *matchKeys) finish(at int64) {
	slices.Sort(m.matches)
	m.out.clearRows()
	m.out.batch.Columns[0].Type = m.frame[0].Type
	m.out.appendValues(m.frame[:], m.matches)
	m.out.addSubjects(m.matches, at)
}
