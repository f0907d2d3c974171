package expr

// One program serves all values of its constants, so constant folding happens at the start of each
// run instead of in the compiler. In "$limit is missing or pe < $limit", a run without a limit
// knows that the condition is true in all rows, and need not read pe at all.
//
// runUniform computes the uniform instructions for one row, and finds the conditions that they
// decide for all rows. It then works back from the outputs to find the live instructions, on which
// the results still depend. runBlock executes only those.

// rowExtent says in how many rows a condition is true, or in how many rows it is false. The values
// are ordered so that "and" is a minimum and "or" is a maximum.
type rowExtent uint8

const (
	noRows rowExtent = iota
	someRows
	allRows
)

// foldResult is what a run knows about an instruction before it reads any block.
type foldResult struct {
	// The field yes says in how many rows a condition is true, and the field no says in how many
	// rows it is false. A field whose rows nothing reads (see truthNeed) is noRows, so that it
	// cannot keep the condition from being decided.
	yes, no rowExtent
	// absent is true if a value that is not a condition is missing in all rows.
	absent bool
	// live is true if the results depend on the register, which must then be filled for all rows.
	live bool
}

// decided reports whether a condition is the same in all rows.
func (f foldResult) decided() bool { return f.yes != someRows && f.no != someRows }

// truth returns the bitmaps of a decided condition.
func (f foldResult) truth() (t Truth) {
	if f.yes == allRows {
		t.True = FirstBits(BlockSize)
	}
	if f.no == allRows {
		t.False = FirstBits(BlockSize)
	}
	return t
}

// runUniform starts a run of an instruction list. It computes the uniform instructions, and fills
// f.schedule with the instructions that runBlock must execute.
func (m *Machine) runUniform(f *frame, il *instructionList) {
	for i := range il.instructions {
		in := &il.instructions[i]
		if in.code == codeInList || in.code == codeInItems {
			f.itemSets[in.itemSet] = m.itemsOf(f, in)
		}
		if in.uniform {
			m.execute(f, in, 0, nil, 1)
			f.folded[i] = f.foldUniform(in)
		} else {
			f.folded[i] = f.fold(in)
		}
	}
	// Propagate liveness backwards from the outputs.
	for _, i := range il.outputPositions {
		f.folded[i].live = true
	}
	for i := len(il.instructions) - 1; i >= 0; i-- {
		if !f.folded[i].live {
			continue
		}
		// Neither a uniform nor a decided instruction reads its inputs for each block.
		in := &il.instructions[i]
		if in.uniform {
			f.broadcast(in, f.folded[i])
		} else if !f.folded[i].decided() {
			f.markInputs(in)
		}
	}
	f.schedule = f.schedule[:0]
	for i := range il.instructions {
		if f.folded[i].live && !il.instructions[i].uniform {
			f.schedule = append(f.schedule, int32(i))
		}
	}
}

// runBlock executes the scheduled instructions on one block. If the Source caches texts
// (TextSource), an instruction that processes texts first tries that cache.
func (m *Machine) runBlock(f *frame, il *instructionList, blockIndex int, b *Block) {
	if f.ofPass {
		m.beginBlock()
	}
	var source TextSource
	if il.textualCount > 0 {
		source, _ = b.Source.(TextSource)
		clear(f.columns)
		f.textsHandled = 0
	}
	for _, i := range f.schedule {
		in := &il.instructions[i]
		switch {
		case f.folded[i].decided():
			// The register is refilled for each block, because other instructions reuse it.
			f.truths[in.dst] = f.folded[i].truth()
		case source == nil || !in.textual():
			m.execute(f, in, blockIndex, b, b.Len)
		default:
			cached := f.executeCached(il, int(i), source)
			if !cached {
				m.execute(f, in, blockIndex, b, b.Len)
				f.textsHandled += b.Len
			}
		}
	}
	if source != nil {
		source.SpendTexts(f.textsHandled)
	}
}

// foldUniform returns the foldResult of a uniform instruction whose first row has been computed.
func (f *frame) foldUniform(in *instruction) foldResult {
	switch in.bank {
	case bankTruths:
		t := &f.truths[in.dst]
		return foldResult{yes: extentOfFirstRow(&t.True), no: extentOfFirstRow(&t.False)}
	case bankNumbers:
		x := f.numbers[in.dst][0]
		return foldResult{absent: x != x}
	case bankTexts:
		return foldResult{absent: f.texts[in.dst][0] == ""}
	}
	// A uniform set is always missing, because sets have no other literal.
	return foldResult{absent: true}
}

// extentOfFirstRow returns the extent of the true rows or the false rows of a uniform condition.
// Only its first row has been computed, and stands for all rows.
func extentOfFirstRow(rows *Bits) rowExtent {
	if rows.Has(0) {
		return allRows
	}
	return noRows
}

// fold returns the foldResult of an instruction that is not uniform. Only a condition can be
// decided.
func (f *frame) fold(in *instruction) foldResult {
	out := foldResult{yes: someRows, no: someRows}
	if in.bank != bankTruths {
		return out
	}
	arg := func(i int) foldResult {
		if in.inputs[i] == missingRegister {
			// A missing condition is neither true nor false in any row.
			return foldResult{}
		}
		return f.folded[in.inputs[i]]
	}
	switch in.code {
	case codeAnd:
		out.yes, out.no = min(arg(0).yes, arg(1).yes), max(arg(0).no, arg(1).no)
	case codeOr:
		out.yes, out.no = max(arg(0).yes, arg(1).yes), min(arg(0).no, arg(1).no)
	case codeNot:
		out.yes, out.no = arg(0).no, arg(0).yes
	case codeMissingTruth:
		// "is missing" is false wherever its argument is true or false.
		out.no = max(arg(0).yes, arg(0).no)
		out.yes = allRows - out.no // The subtraction swaps allRows and noRows.
	case codeSelectTruth:
		if branch := f.decidedBranch(in); branch != undecidedBranch {
			out = arg(branch)
		}
	case codeInList:
		if arg(1).absent {
			// Nothing is in an empty list.
			out.yes, out.no = noRows, allRows
		}
	case codeAtLeast, codeEqual, codeAtLeastText, codeEqualText, codeContains, codeStartsWith, codeEndsWith, codeHas, codeSetContains:
		// A comparison with a missing value is unknown.
		if arg(0).absent || arg(1).absent {
			out.yes, out.no = noRows, noRows
		}
	}
	if in.needs&needTrue == 0 {
		out.yes = noRows
	}
	if in.needs&needFalse == 0 {
		out.no = noRows
	}
	return out
}

// undecidedBranch means that a select instruction may take different branches in different rows.
const undecidedBranch = 0

// decidedBranch returns the index of the argument that a select instruction takes in all rows,
// which is 1 or 2. It returns undecidedBranch if the rows may differ.
func (f *frame) decidedBranch(in *instruction) int {
	switch f.folded[in.inputs[0]].yes {
	case allRows:
		return 1
	case noRows:
		return 2
	}
	return undecidedBranch
}

// markInputs marks the instructions that a scheduled instruction reads as live.
func (f *frame) markInputs(in *instruction) {
	inputs := in.inputs
	branch := undecidedBranch
	switch in.code {
	case codeInList, codeInItems:
		inputs = inputs[:1] // The items are read from frame.itemSets instead.
	case codeSelect, codeSelectText, codeSelectSet, codeSelectTruth:
		branch = f.decidedBranch(in)
	}
	for argIndex, i := range inputs {
		// A decided select reads only its condition, which is argument 0, and one branch.
		isRead := branch == undecidedBranch || argIndex == 0 || argIndex == branch
		if isRead && i != missingRegister {
			f.folded[i].live = true
		}
	}
}

// broadcast copies the first row of a uniform register to all rows. A uniform set needs no copy,
// because it is empty.
func (f *frame) broadcast(in *instruction, folded foldResult) {
	switch in.bank {
	case bankTruths:
		f.truths[in.dst] = folded.truth()
	case bankNumbers:
		f.fill(in.dst, f.numbers[in.dst][0])
	case bankTexts:
		dst := f.storage.texts[in.dst][:]
		// Each copy doubles the number of filled rows.
		for filled := 1; filled < len(dst); {
			filled += copy(dst[filled:], dst[:filled])
		}
		f.texts[in.dst] = dst
	}
}
