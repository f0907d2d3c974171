package expr

// One program serves all values of its constants, so conditions are folded at the start of each run
// and not by the compiler. The run computes its uniform instructions for one row, finds the
// conditions that these decide for all rows, and schedules only what the results still depend on.

// extent is the rows for which a condition is true, or those for which it is false. The order of
// the values makes "and" a minimum and "or" a maximum.
type extent uint8

const (
	noRows extent = iota
	someRows
	allRows
)

// folded is what a run knows of an instruction before it reads any block.
type folded struct {
	yes, no extent // of a condition; noRows for a half that no instruction reads
	absent  bool   // of another value: it is missing in all rows
	live    bool   // all of its rows are read
}

func (f folded) decided() bool { return f.yes != someRows && f.no != someRows }

// truth returns a condition that is decided.
func (f folded) truth() (t Truth) {
	if f.yes == allRows {
		t.True = FirstBits(BlockSize)
	}
	if f.no == allRows {
		t.False = FirstBits(BlockSize)
	}
	return t
}

// uniform computes what is the same for all blocks, and schedules the other instructions.
func (m *Machine) uniform(f *frame, c *code) {
	for i := range c.list {
		in := &c.list[i]
		if in.code == codeInList || in.code == codeInItems {
			f.lists[in.list] = m.itemsOf(f, in)
		}
		if in.uniform {
			m.step(f, in, 0, nil, 1)
			f.folded[i] = f.foldUniform(in)
		} else {
			f.folded[i] = f.fold(in)
		}
	}
	for _, i := range c.results {
		f.folded[i].live = true
	}
	for i := len(c.list) - 1; i >= 0; i-- {
		switch in := &c.list[i]; {
		case !f.folded[i].live:
		case in.uniform:
			f.broadcast(in, f.folded[i])
		case !f.folded[i].decided():
			f.markInputs(in)
		}
	}
	f.schedule = f.schedule[:0]
	for i := range c.list {
		if f.folded[i].live && !c.list[i].uniform {
			f.schedule = append(f.schedule, int32(i))
		}
	}
}

// vary computes what differs between blocks.
func (m *Machine) vary(f *frame, c *code, number int, b *Block) {
	var source TextSource
	if c.texts > 0 {
		source, _ = b.Source.(TextSource)
		clear(f.columns)
		f.handled = 0
	}
	for _, i := range f.schedule {
		switch in := &c.list[i]; {
		case f.folded[i].decided():
			f.truths[in.dst] = f.folded[i].truth() // other instructions share the register
		case source == nil || !in.textual():
			m.step(f, in, number, b, b.Len)
		case !f.stepCached(c, int(i), source):
			m.step(f, in, number, b, b.Len)
			f.handled += b.Len
		}
	}
	if source != nil {
		source.SpendTexts(f.handled)
	}
}

// foldUniform describes an instruction whose first row has been computed.
func (f *frame) foldUniform(in *instruction) folded {
	switch in.bank {
	case bankTruths:
		t := &f.truths[in.dst]
		return folded{yes: allRows * extent(t.True[0]&1), no: allRows * extent(t.False[0]&1)}
	case bankNumbers:
		x := f.numbers[in.dst][0]
		return folded{absent: x != x}
	case bankTexts:
		return folded{absent: f.texts[in.dst][0] == ""}
	}
	return folded{absent: true} // missing is the only literal of a set
}

// fold describes an instruction that is not uniform. Only a condition can be decided.
func (f *frame) fold(in *instruction) folded {
	out := folded{yes: someRows, no: someRows}
	if in.bank != bankTruths {
		return out
	}
	arg := func(i int) folded {
		if in.inputs[i] < 0 {
			return folded{}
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
		out.no = max(arg(0).yes, arg(0).no)
		out.yes = allRows - out.no
	case codeSelectTruth:
		if branch := f.branch(in); branch > 0 {
			out = arg(branch)
		}
	case codeInList:
		if arg(1).absent {
			out.yes, out.no = noRows, allRows
		}
	case codeAtLeast, codeEqual, codeAtLeastText, codeEqualText, codeContains, codeStartsWith, codeEndsWith, codeHas, codeSetContains:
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

// branch returns the argument that a selection takes in all rows, or 0 if the rows differ.
func (f *frame) branch(in *instruction) int {
	switch f.folded[in.inputs[0]].yes {
	case allRows:
		return 1
	case noRows:
		return 2
	}
	return 0
}

// markInputs makes live what a scheduled instruction reads.
func (f *frame) markInputs(in *instruction) {
	inputs, branch := in.inputs, 0
	switch in.code {
	case codeInList, codeInItems:
		inputs = inputs[:1] // frame.lists has the items
	case codeSelect, codeSelectText, codeSelectSet, codeSelectTruth:
		branch = f.branch(in)
	}
	for at, i := range inputs {
		if i >= 0 && (branch == 0 || at == 0 || at == branch) {
			f.folded[i].live = true
		}
	}
}

// broadcast copies the first row of a uniform register to all rows. A set is already empty in all.
func (f *frame) broadcast(in *instruction, known folded) {
	switch in.bank {
	case bankTruths:
		f.truths[in.dst] = known.truth()
	case bankNumbers:
		f.fill(in.dst, f.numbers[in.dst][0])
	case bankTexts:
		dst := f.own.texts[in.dst][:]
		for filled := 1; filled < len(dst); {
			filled += copy(dst[filled:], dst[:filled])
		}
		f.texts[in.dst] = dst
	}
}
