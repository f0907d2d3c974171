package expr

import (
	"encoding/binary"
	"math"
	"slices"
	"unsafe"
)

// This file defines the instructions of a program, and the lists that hold them. An instruction
// computes one register, which holds a value for each row of a block. For example, pe < 30 is
// compiled as not (pe >= 30):
//
//	0: codeColumn    pe
//	1: codeConstant  the first constant of the run
//	2: codeAtLeast   registers 0 and 1
//	3: codeNot       register 2
//
// A condition can be true, false or unknown, so its register is a Truth: one bitmap of the true
// rows and one of the false rows. These two bitmaps are called the halves of the condition.

// opcode identifies the operation of an instruction. The order of the opcodes matters:
// Machine.execute and the methods below test for ranges of them.
type opcode uint8

const (
	// These instructions load a register. A constant is supplied with each run, whereas an
	// immediate is part of the program. The operand of codeConstant and codeConstantText is the
	// index of the constant.
	codeConstant opcode = iota
	codeImmediate
	codeImmediateText
	codeConstantText
	// codeColumn loads the indicator whose column is the operand.
	codeColumn
	// codeValue and codeText load the Attribute that is the operand.
	codeValue
	codeText
	// codeSet loads the tags whose kind is instruction.text, or the topics if the text is empty.
	codeSet
	// codePosition loads the position of a report in its series.
	codePosition
	// codeWindow computes a function over time. The operand is an index into
	// instructionList.windows.
	codeWindow
	// codeUniverse loads the result of an aggregate. The operand is an index into
	// Program.aggregates.
	codeUniverse
	// codeSection and codeDerived load a Section or a derived column. The operand is its index in
	// the program, and instruction.text is its id.
	codeSection
	codeDerived

	// These instructions compute numbers from numbers. The operand of codeRound is the number of
	// decimals.
	codeAdd
	codeSubtract
	codeMultiply
	codeDivide
	codePower
	codeNegate
	codeAbs
	codeScalar
	codeRound
	codeMin
	codeMax

	// These instructions compute conditions.
	codeAtLeast
	codeEqual
	codeAtLeastText
	codeEqualText
	codeContains
	codeStartsWith
	codeEndsWith
	codeHas
	codeSetContains
	// codeInList looks up args[0] in the packedList args[1]. The operand is the Type of args[0].
	codeInList
	// codeInItems is like codeInList, but each argument after args[0] is one uniform item of the
	// list.
	codeInItems
	codeAnd
	codeOr
	codeNot
	codeMissing
	codeMissingText
	codeMissingSet
	codeMissingTruth

	// These instructions take args[1] in the rows where args[0] is true, and args[2] in all other
	// rows. Either of the two may be missingRegister.
	codeSelect
	codeSelectText
	codeSelectSet
	codeSelectTruth

	// codeLower converts a text or a set to lower case.
	codeLower
	// codeFirstText takes the first text of a set in byte order.
	codeFirstText
	// codePack replaces a text or a set by a number that stands for it (see textInterner), and
	// codeUnpack reverses that. The operand of codePack is the Type.
	codePack
	codeUnpack
	// codeDate reads the texts of a set as dates, and takes the earliest.
	codeDate
)

// loadsLiteral reports whether the opcode loads a constant or an immediate.
func (o opcode) loadsLiteral() bool { return o <= codeConstantText }

// loadsRegister reports whether the opcode fills its register from something other than registers.
func (o opcode) loadsRegister() bool { return o <= codeDerived }

// missingRegister, as a branch of a select instruction, stands for a value that is missing in all
// rows. It is the only negative register.
const missingRegister = -1

// registerBank identifies a group of registers that hold one kind of data. Each bank numbers its
// registers from 0.
type registerBank uint8

const (
	bankNumbers registerBank = iota
	bankTruths
	bankTexts
	bankSets
	bankCount
)

// bankOf returns the bank that holds the values of a type.
func bankOf(t Type) registerBank {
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

// instruction computes one register from other registers, for all rows of a block.
type instruction struct {
	code opcode
	// bank is the bank of the result.
	bank registerBank
	// uniform is true if the result is the same for all rows of a run.
	uniform bool
	// needs says which halves of a condition are read.
	needs truthNeed
	// dst is the register of the result, and args are the registers of the arguments.
	dst  int32
	args []int32
	// inputs holds, for each argument, the position in the list of the instruction that computes
	// it. Registers are reused, so args alone does not tell. assignRegisters sets this field.
	inputs []int32
	// itemSet is the index into frame.itemSets for codeInList and codeInItems.
	itemSet int32
	// The meaning of place, operand, number and text depends on the opcode.
	place   Place
	operand int
	number  float64
	text    string
	// window is set for codeWindow. text then holds the identity of the window.
	window *window
	// fn is set for codeScalar. text then holds the name of the function.
	fn *function
	// section is set for codeSection.
	section *Section
}

// appendKey appends bytes that are equal for two instructions only if they compute the same result.
func (i *instruction) appendKey(dst []byte) []byte {
	dst = append(dst, byte(i.code), byte(i.bank), i.place.Within.Unit, byte(i.place.Flow))
	dst = append(dst, byte(bit(i.place.Other)), byte(bit(i.place.SameSpan)), byte(bit(i.place.Exists)))
	dst = append(dst, byte(bit(i.place.Age.Limited)))
	for _, n := range []int{i.place.Table, i.place.Age.Own, i.place.Within.N, i.place.Earlier, i.operand, len(i.text), len(i.args)} {
		dst = binary.AppendVarint(dst, int64(n))
	}
	dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(i.number))
	dst = append(dst, i.text...)
	for _, arg := range i.args {
		dst = binary.AppendVarint(dst, int64(arg))
	}
	return dst
}

// truthNeed says which halves of a condition are read: the rows where it is true, the rows where it
// is false, or both. The condition of a screen needs only the true rows, which halves the work of
// each comparison.
type truthNeed uint8

const (
	needTrue truthNeed = 1 << iota
	needFalse
	needBoth = needTrue | needFalse
)

// negated swaps needTrue and needFalse. The true rows of "not x" are the false rows of x, and vice
// versa.
func (t truthNeed) negated() truthNeed { return t>>1 | t<<1&needBoth }

// instructionList is a sequence of instructions that runs once for each block. While the list is
// being built, the register of an instruction equals its position. assignRegisters then replaces
// the positions by reusable registers.
type instructionList struct {
	instructions []instruction
	// index maps the key of each instruction to its position, so that common subexpressions are
	// emitted once.
	index map[string]int32
	// scratch is a reusable buffer for the key of an instruction.
	scratch []byte
	// outputs holds the registers that are read after the list has run on a block.
	outputs []int32
	// outputNeeds says which halves of each output are read. Outputs beyond its length are read in
	// full.
	outputNeeds []truthNeed
	// outputPositions holds the positions of the instructions that compute the outputs.
	// assignRegisters sets it and all following fields.
	outputPositions []int32
	// itemSetCount is the length of frame.itemSets.
	itemSetCount int32
	// textualCount is the number of instructions for which instruction.textual is true.
	textualCount int
	// registerCounts holds the number of registers that the list needs in each bank.
	registerCounts [bankCount]int32
	// windows holds the windows of the codeWindow instructions.
	windows []*window
}

// emit appends an instruction and returns its register. If the list already has an equal
// instruction, emit returns the register of that instruction instead.
func (il *instructionList) emit(in instruction) int32 {
	il.scratch = in.appendKey(il.scratch[:0])
	if existing, ok := il.index[string(il.scratch)]; ok {
		return existing
	}
	// Constants and immediates are uniform, and so is any computation whose arguments are all
	// uniform.
	in.uniform = in.code.loadsLiteral()
	if !in.code.loadsRegister() && len(in.args) > 0 {
		in.uniform = true
		for _, arg := range in.args {
			in.uniform = in.uniform && (arg == missingRegister || il.instructions[arg].uniform)
		}
	}
	in.dst = int32(len(il.instructions))
	il.instructions = append(il.instructions, in)
	if il.index == nil {
		il.index = map[string]int32{}
	}
	il.index[string(il.scratch)] = in.dst
	return in.dst
}

// eachInstruction calls f with all instructions, including those of the arguments and keys of
// windows.
func (il *instructionList) eachInstruction(f func(in *instruction)) {
	for i := range il.instructions {
		in := &il.instructions[i]
		f(in)
		if in.window != nil {
			in.window.eachInstruction(f)
		}
	}
}

// eachInstruction calls f with all instructions of the window's key and arguments.
func (w *window) eachInstruction(f func(in *instruction)) {
	if w.key != nil {
		w.key.args.eachInstruction(f)
	}
	w.args.eachInstruction(f)
}

// bytes estimates the memory of the instructions.
func (il *instructionList) bytes() int {
	n := cap(il.instructions) * int(unsafe.Sizeof(instruction{}))
	for i := range il.instructions {
		in := &il.instructions[i]
		// The slices args and inputs have the same size.
		argsBytes := max(cap(in.args)*int(unsafe.Sizeof(int32(0))), minAllocBytes)
		n += 2*argsBytes + len(in.text)
		if w := in.window; w != nil {
			n += int(unsafe.Sizeof(*w)+unsafe.Sizeof(*w.args)) + w.args.bytes()
			if w.key != nil {
				n += int(unsafe.Sizeof(*w.key)+unsafe.Sizeof(*w.args)) + w.key.args.bytes()
			}
		}
	}
	return n
}

// minAllocBytes is the size of the smallest heap allocation.
const minAllocBytes = 8

// One uncached aggregate counts as slowAggregate slow instructions (see Program.Slow).
const slowAggregate = 8

// A window counts as one slow instruction, plus one for every stepsPerSlow of its Walk.Cost.
const stepsPerSlow = 8

// textual reports whether an instruction processes texts row by row, which a cached TextColumn can
// avoid.
func (i *instruction) textual() bool {
	switch i.code {
	case codeText, codeSet, codeLower, codeFirstText, codeDate, codeMissingText, codeMissingSet, codeAtLeastText, codeEqualText,
		codeContains, codeStartsWith, codeEndsWith, codeHas, codeSetContains, codeInList, codeInItems:
		return !i.uniform
	}
	return false
}

// slowCount returns the number of slow instructions. See Program.Slow.
func (il *instructionList) slowCount() (n int) {
	for i := range il.instructions {
		in := &il.instructions[i]
		switch in.code {
		case codeColumn:
			looksUpReport := in.place.Earlier != 0 || in.place.Other || in.place.Flow != AsFiled
			n += int(bit(looksUpReport))
		case codeValue:
			n += int(bit(Attribute(in.operand) == ListingDate))
		case codeScalar:
			n += int(bit(in.fn.slow))
		case codeWindow:
			n += 1 + int(in.window.walk.Cost)/stepsPerSlow
		case codePosition:
			// The test for an overdue report reads a cached column of report days.
			n += int(bit(!in.place.Age.Limited))
		case codePower:
			n++
		}
	}
	return n
}

// propagateNeeds determines which halves of each condition are read. One backward pass suffices,
// because an instruction always follows the instructions that it reads.
func (il *instructionList) propagateNeeds() {
	for i, output := range il.outputs {
		needs := needBoth
		if i < len(il.outputNeeds) {
			needs = il.outputNeeds[i]
		}
		il.instructions[output].needs |= needs
	}
	for i := len(il.instructions) - 1; i >= 0; i-- {
		in := &il.instructions[i]
		for argIndex, arg := range in.args {
			if arg == missingRegister {
				continue
			}
			needs := needBoth
			switch in.code {
			case codeAnd, codeOr:
				needs = in.needs
			case codeNot:
				needs = in.needs.negated()
			case codeSelect, codeSelectText, codeSelectSet, codeSelectTruth:
				// A select treats a false and an unknown condition alike.
				if argIndex == 0 {
					needs = needTrue
				}
			}
			il.instructions[arg].needs |= needs
		}
	}
}

// recordInputs saves the data flow between the instructions before register reuse obscures it.
// Constant folding needs the data flow (fold.go). recordInputs also counts the textual
// instructions, and numbers the item sets.
func (il *instructionList) recordInputs() {
	il.outputPositions = slices.Clone(il.outputs)
	for i := range il.instructions {
		in := &il.instructions[i]
		il.textualCount += int(bit(in.textual()))
		in.inputs = slices.Clone(in.args)
		if in.code == codeInList || in.code == codeInItems {
			in.itemSet = il.itemSetCount
			il.itemSetCount++
		}
	}
}

// assignRegisters allocates the registers, and numbers the windows. A register is reused after its
// last read, so that the working set of a long expression stays in the L1 cache. Outputs keep their
// registers to the end of the list. A uniform instruction runs only once for all blocks, so it
// shares its register with no other instruction.
func (il *instructionList) assignRegisters() {
	il.propagateNeeds()
	il.recordInputs()
	// lastUse holds, for each instruction, the position of the last instruction that reads its
	// result. A position beyond the list means that the register is never freed.
	lastUse := make([]int, len(il.instructions))
	for i := range il.instructions {
		for _, arg := range il.instructions[i].args {
			if arg != missingRegister {
				lastUse[arg] = i
			}
		}
	}
	for i := range il.instructions {
		if il.instructions[i].uniform {
			lastUse[i] = len(il.instructions)
		}
	}
	for _, output := range il.outputs {
		lastUse[output] = len(il.instructions)
	}
	// registerOf maps the position of an instruction to its register.
	registerOf := make([]int32, len(il.instructions))
	var free [bankCount][]int32
	for i := range il.instructions {
		in := &il.instructions[i]
		if reusable := free[in.bank]; len(reusable) > 0 && !in.uniform {
			registerOf[i] = reusable[len(reusable)-1]
			free[in.bank] = reusable[:len(reusable)-1]
		} else {
			registerOf[i] = il.registerCounts[in.bank]
			il.registerCounts[in.bank]++
		}
		in.dst = registerOf[i]
		if in.window != nil {
			in.operand = len(il.windows)
			il.windows = append(il.windows, in.window)
		}
		for argIndex, arg := range in.args {
			if arg == missingRegister {
				continue
			}
			in.args[argIndex] = registerOf[arg]
			if lastUse[arg] == i {
				lastUse[arg] = -1 // Free the register only once, even if this instruction reads it twice.
				bank := il.instructions[arg].bank
				free[bank] = append(free[bank], registerOf[arg])
			}
		}
	}
	for i, output := range il.outputs {
		il.outputs[i] = registerOf[output]
	}
	il.index, il.scratch = nil, nil
}
