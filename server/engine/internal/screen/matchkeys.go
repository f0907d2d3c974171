package screen

import (
	"math/bits"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// matchKeys collects the first sort key of all matches while a screen picks its page, so that a
// backtest needs no second run to get these keys.
type matchKeys struct {
	// ordinals is the result of ordinalsOf.
	ordinals []uint32
	matches  []matchEntry
	frame    [1]protocol.ScreenValues
	out      batchWriter
}

// matchKeyBytes estimates the memory that matchKeys needs for each subject of the universe.
const matchKeyBytes = 8 * valueBytes

// begin starts a new date, whose universe has the given number of blocks.
func (m *matchKeys) begin(key candidateKey, blocks int) {
	m.matches = m.matches[:0]
	prepareColumn(&m.frame[0], "", key.typ, blocks*expr.BlockSize)
}

// add adds the matches of a block.
func (m *matchKeys) add(key candidateKey, block int, passed expr.Bits, s *subjectBlock, results *expr.Results) {
	fillBlock(&m.frame[0], block, results, key.item)
	for word, left := range passed {
		for ; left != 0; left &= left - 1 {
			i := word*64 + bits.TrailingZeros64(left)
			m.matches = append(m.matches, matchOf(m.ordinals[s.Number(i)], block*expr.BlockSize+i))
		}
	}
}

// finish fills the batch with the matches of a date.
func (m *matchKeys) finish(at int64) {
	slices.Sort(m.matches)
	m.out.clearRows()
	m.out.batch.Columns[0].Type = m.frame[0].Type
	m.out.appendValues(m.frame[:], m.matches)
	m.out.addSubjects(m.matches, at)
}
