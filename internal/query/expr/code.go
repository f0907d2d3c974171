package expr

import (
	"encoding/binary"
	"math"
	"slices"
	"unsafe"
)

// opcode is what an instruction does with blocks.
type opcode uint8

const (
	codeConstant opcode = iota // operand: number of the constant
	codeImmediate
	codeImmediateText
	codeConstantText
	codeColumn // operand: column
	codeValue  // operand: attribute
	codeText   // operand: attribute
	codeSet
	codePosition
	codeWindow   // operand: number among the windows of the list
	codeUniverse // operand: number of the aggregate
	codeSection  // operand: number of the section; text: its id
	codeDerived  // operand: number of the derived column; text: its id

	codeAdd
	codeSubtract
	codeMultiply
	codeDivide
	codePower
	codeNegate
	codeAbs
	codeScalar
	codeRound // operand: decimals
	codeMin
	codeMax

	codeAtLeast
	codeEqual
	codeAtLeastText
	codeEqualText
	codeContains
	codeStartsWith
	codeEndsWith
	codeHas
	codeSetContains
	codeInList  // operand: the type of args[0]; args[1] is a packedList
	codeInItems // the same, but each further argument is a uniform item
	codeAnd
	codeOr
	codeNot
	codeMissing // of a number
	codeMissingText
	codeMissingSet
	codeMissingTruth

	codeSelect // where args[0] is true args[1], else args[2]; a negative one is missing
	codeSelectText
	codeSelectSet
	codeSelectTruth

	codeLower
	codeLeast // text of a set
	codePack  // a text or set as a number; operand: the type
	codeUnpack
	codeDate // the earliest day of a set
)

// bank is the kind of a register.
type bank uint8

const (
	bankNumbers bank = iota
	bankTruths
	bankTexts
	bankSets
	banks
)

// bankOf returns where values of a type are.
func bankOf(t Type) bank {
	switch t {
	case Text:
		return bankTexts
	case Set:
		return bankSets
	case Condition:
		return bankTruths
	}
	return bankNumbers
}

// instruction computes one register from others, for all subjects of a block.
type instruction struct {
	code    opcode
	bank    bank
	uniform bool // the same for all blocks of a run
	needs   need // of a condition: what of it is read
	dst     int32
	args    []int32
	inputs  []int32 // the positions of the instructions that compute args, once registers are assigned
	list    int32   // of codeInList and codeInItems: the index in frame.lists
	place   Place
	operand int
	number  float64
	text    string
	window  *window   // text is its identity
	fn      *function // of codeScalar; text is its name
	section *Section
}

// key appends what tells an instruction from others.
func (i *instruction) key(dst []byte) []byte {
	dst = append(dst, byte(i.code), byte(i.bank), i.place.Within.Unit, byte(i.place.Flow))
	dst = append(dst, byte(bit(i.place.Other)), byte(bit(i.place.SameSpan)), byte(bit(i.place.Exists)))
	for _, n := range []int{i.place.Table, i.place.Within.N, i.place.Earlier, i.operand, len(i.text), len(i.args)} {
		dst = binary.AppendVarint(dst, int64(n))
	}
	dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(i.number))
	dst = append(dst, i.text...)
	for _, arg := range i.args {
		dst = binary.AppendVarint(dst, int64(arg))
	}
	return dst
}

// need says what of a condition is read: of which subjects it is true, of which it is false, or
// both. The condition of a screen needs the former only, and so computes half of each comparison.
type need uint8

const (
	needTrue need = 1 << iota
	needFalse
	needBoth = needTrue | needFalse
)

// negated returns what is read of the condition whose negation is read so.
func (n need) negated() need { return n>>1 | n<<1&needBoth }

// code is a list of instructions that is run once over all blocks. While it is built, registers are
// numbered as the instructions are.
type code struct {
	list    []instruction
	index   map[string]int32 // instructions that are there, so that none is done twice
	scratch []byte
	kept    []int32 // registers that are read when a block is done
	keeps   []need  // what is read of them; those behind its end are read whole
	results []int32 // the positions of the instructions that compute kept, once registers are assigned
	lists   int32   // the length of frame.lists
	texts   int     // the number of textual instructions
	size    [banks]int32
	windows []*window // of its instructions, once registers are assigned
}

// emit adds an instruction, unless it is there, and returns its register.
func (c *code) emit(in instruction) int32 {
	c.scratch = in.key(c.scratch[:0])
	if have, ok := c.index[string(c.scratch)]; ok {
		return have
	}
	in.uniform = in.code <= codeConstantText
	if in.code > codeDerived && len(in.args) > 0 {
		in.uniform = true
		for _, arg := range in.args {
			in.uniform = in.uniform && (arg < 0 || c.list[arg].uniform)
		}
	}
	in.dst = int32(len(c.list))
	c.list = append(c.list, in)
	if c.index == nil {
		c.index = map[string]int32{}
	}
	c.index[string(c.scratch)] = in.dst
	return in.dst
}

// each calls f with all instructions, including those of the arguments and keys of windows.
func (c *code) each(f func(in *instruction)) {
	for i := range c.list {
		in := &c.list[i]
		if f(in); in.window != nil {
			in.window.each(f)
		}
	}
}

// each calls f with all instructions of the window's key and arguments.
func (w *window) each(f func(in *instruction)) {
	if w.key != nil {
		w.key.args.each(f)
	}
	w.args.each(f)
}

// bytes returns the memory that the instructions take.
func (c *code) bytes() int {
	n := cap(c.list) * int(unsafe.Sizeof(instruction{}))
	for i := range c.list {
		n += 2*max(cap(c.list[i].args)*int(unsafe.Sizeof(int32(0))), leastBytes) + len(c.list[i].text)
		if w := c.list[i].window; w != nil {
			n += int(unsafe.Sizeof(*w)+unsafe.Sizeof(*w.args)) + w.args.bytes()
			if w.key != nil {
				n += int(unsafe.Sizeof(*w.key)+unsafe.Sizeof(*w.args)) + w.key.args.bytes()
			}
		}
	}
	return n
}

// leastBytes is what the smallest object on the heap takes.
const leastBytes = 8

// slowAggregate is how many slow instructions a function of the universe counts for.
const slowAggregate = 8

// stepsPerSlow is the cost of a window that counts for one slow instruction.
const stepsPerSlow = 8

// textual reports whether an instruction handles the rows one by one, unless a TextColumn has them.
func (i *instruction) textual() bool {
	switch i.code {
	case codeText, codeSet, codeLower, codeLeast, codeDate, codeMissingText, codeMissingSet, codeAtLeastText, codeEqualText,
		codeContains, codeStartsWith, codeEndsWith, codeHas, codeSetContains, codeInList, codeInItems:
		return !i.uniform
	}
	return false
}

// slow returns how many instructions are slow (Program.Slow).
func (c *code) slow() (n int) {
	for i := range c.list {
		switch in := &c.list[i]; in.code {
		case codeColumn:
			n += int(bit(in.place.Earlier != 0 || in.place.Other || in.place.Flow != AsFiled))
		case codeValue:
			n += int(bit(Attribute(in.operand) == ListingDate))
		case codeScalar:
			n += int(bit(in.fn.slow))
		case codeWindow:
			n += 1 + int(in.window.walk.Cost)/stepsPerSlow
		case codePosition, codePower:
			n++
		}
	}
	return n
}

// look finds out what is read of each condition. Instructions stand behind those that they read.
func (c *code) look() {
	for i, kept := range c.kept {
		of := needBoth
		if i < len(c.keeps) {
			of = c.keeps[i]
		}
		c.list[kept].needs |= of
	}
	for i := len(c.list) - 1; i >= 0; i-- {
		in := &c.list[i]
		for at, arg := range in.args {
			if arg < 0 {
				continue
			}
			of := needBoth
			switch in.code {
			case codeAnd, codeOr:
				of = in.needs
			case codeNot:
				of = in.needs.negated()
			case codeSelect, codeSelectText, codeSelectSet, codeSelectTruth:
				if at == 0 {
					of = needTrue
				}
			}
			c.list[arg].needs |= of
		}
	}
}

// link records what folding needs to know of a list whose registers are about to be shared.
func (c *code) link() {
	c.results = slices.Clone(c.kept)
	for i := range c.list {
		in := &c.list[i]
		c.texts += int(bit(in.textual()))
		in.inputs = slices.Clone(in.args)
		if in.code == codeInList || in.code == codeInItems {
			in.list = c.lists
			c.lists++
		}
	}
}

// assign gives the instructions registers that are used again as soon as nobody reads them any
// more, so that the blocks which a long expression works on stay in the processor's nearest cache.
// Uniform ones keep theirs.
func (c *code) assign() {
	c.look()
	c.link()
	last := make([]int, len(c.list))
	for i := range c.list {
		for _, arg := range c.list[i].args {
			if arg >= 0 {
				last[arg] = i
			}
		}
	}
	for i := range c.list {
		if c.list[i].uniform {
			last[i] = len(c.list)
		}
	}
	for _, kept := range c.kept {
		last[kept] = len(c.list)
	}
	register := make([]int32, len(c.list))
	var free [banks][]int32
	for i := range c.list {
		in := &c.list[i]
		if f := free[in.bank]; len(f) > 0 && !in.uniform {
			register[i], free[in.bank] = f[len(f)-1], f[:len(f)-1]
		} else {
			register[i] = c.size[in.bank]
			c.size[in.bank]++
		}
		in.dst = register[i]
		if in.window != nil {
			in.operand, c.windows = len(c.windows), append(c.windows, in.window)
		}
		for at, arg := range in.args {
			if arg < 0 {
				continue
			}
			in.args[at] = register[arg]
			if last[arg] == i {
				last[arg] = -1 // once, where it is read twice
				free[c.list[arg].bank] = append(free[c.list[arg].bank], register[arg])
			}
		}
	}
	for i, kept := range c.kept {
		c.kept[i] = register[kept]
	}
	c.index, c.scratch = nil, nil
}
