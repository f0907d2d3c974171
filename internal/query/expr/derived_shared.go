package expr

// Formulas often share parts: P/E and market cap both read the last price, the number of shares and
// an exchange rate. Where no cache has such a part, as at a past date, each formula would compute
// it again. A derived column that several instruction lists read is therefore called shared, and a
// machine keeps its values for as long as it works on the same block.

// sharedValues holds the values of a shared column for one block.
type sharedValues struct {
	// block is the Machine.blockNumber for which the values were computed.
	block  uint64
	values [BlockSize]float64
}

// notShared is derivedColumn.shared for a column that only one list reads.
const notShared = -1

// findSharedColumns numbers the shared columns of a program.
func (p *Program) findSharedColumns() {
	readers := make([]int, len(p.derived))
	for _, list := range p.outerLists() {
		for i := range list.instructions {
			if in := &list.instructions[i]; in.code == codeDerived {
				readers[in.operand]++
			}
		}
	}
	for k := range p.derived {
		p.derived[k].shared = notShared
		if readers[k] > 1 {
			p.derived[k].shared = p.sharedColumns
			p.sharedColumns++
		}
	}
}

// beginBlock makes the kept values of shared columns invalid. It returns the number of the previous
// block, which the caller may restore if it returns to that block.
func (m *Machine) beginBlock() (previous uint64) {
	previous = m.blockNumber
	m.blocksBegun++
	m.blockNumber = m.blocksBegun
	return previous
}

// readShared is readDerived, but computes a shared column only once for each block.
func (m *Machine) readShared(k, blockIndex int, b *Block, dst []float64) []float64 {
	shared := m.program.derived[k].shared
	if shared == notShared {
		return m.readDerived(k, blockIndex, b, dst)
	}
	kept := &m.sharedValues[shared]
	if kept.block == m.blockNumber {
		copy(dst, kept.values[:])
		return dst
	}
	values := m.readDerived(k, blockIndex, b, dst)
	// Values outside dst belong to the cache, which can supply them again at less cost than a copy.
	if len(dst) > 0 && &values[0] == &dst[0] {
		kept.block = m.blockNumber
		copy(kept.values[:], values)
	}
	return values
}
