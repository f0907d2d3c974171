package expr

import (
	"crypto/sha256"
	"fmt"
	"math/bits"
)

// CachingUniverse is an optional interface of a Universe that caches the results of functions of
// the universe.
type CachingUniverse interface {
	// Aggregate copies the cached result for each subject into values, which has BlockSize elements
	// for each block. It reports whether the results were cached.
	Aggregate(id string, inputs *Inputs, values []float64) bool
	// StoreAggregate offers the results of a function to the cache.
	StoreAggregate(id string, inputs *Inputs, values []float64)
}

// identifyAggregates sets the id and the inputs of each aggregate that can be cached.
func (c *compiler) identifyAggregates() {
	for k := range c.program.aggregates {
		a := &c.program.aggregates[k]
		text, ok := c.describePass(c.program.passes[a.pass])
		if !ok {
			continue
		}
		for _, arg := range []int32{a.arg, a.second, a.key} {
			if arg >= 0 {
				arg = c.program.passes[a.pass].outputs[arg]
			}
			text = fmt.Appendf(text, "%d ", arg)
		}
		text = fmt.Appendf(text, "%s %v %t %d %q", a.fn.Name, a.param, a.ascending, a.by.By, a.by.Kind)
		sum := sha256.Sum256(fmt.Appendf(text, " %t", a.by.All))
		a.id = string(sum[:])
		a.inputs = c.inputsOf(c.program.passes[a.pass])
	}
}

// inputsOf returns what a pass reads, including through derived columns and through the aggregates
// of earlier passes. The inputs of those aggregates must already be set.
func (c *compiler) inputsOf(pass *instructionList) *Inputs {
	var all derivedColumn
	all.addInputs(pass)
	pass.eachInstruction(func(in *instruction) {
		switch in.code {
		case codeDerived:
			all.include(&c.program.derived[in.operand])
		case codeUniverse:
			all.include(&derivedColumn{inputs: *c.program.aggregates[in.operand].inputs})
		}
	})
	return new(all.inputs)
}

// describePass returns a description of the instructions of a pass, from which an id is hashed. ok
// is false if the pass depends on constants.
func (c *compiler) describePass(pass *instructionList) (text []byte, ok bool) {
	for i := range pass.instructions {
		in := &pass.instructions[i]
		text = in.appendKey(text)
		switch in.code {
		case codeConstant, codeConstantText:
			return nil, false
		case codeWindow:
			constants := false
			in.window.eachInstruction(func(in *instruction) {
				constants = constants || in.code == codeConstant || in.code == codeConstantText
			})
			if constants {
				return nil, false
			}
		case codeDerived:
			if len(c.program.derived[in.operand].constants) > 0 {
				return nil, false
			}
		case codeUniverse:
			// The aggregate belongs to an earlier pass, so it has already been identified.
			id := c.program.aggregates[in.operand].id
			if id == "" {
				return nil, false
			}
			text = append(text, id...)
		}
	}
	return text, true
}

// restoreAggregates copies the results of a stage from the cache. It reports whether the cache had
// all of them.
func (m *Machine) restoreAggregates(u CachingUniverse, pass int) bool {
	for k := range m.program.aggregates {
		if a := &m.program.aggregates[k]; a.pass == pass && !u.Aggregate(a.id, a.inputs, m.results[k]) {
			return false
		}
	}
	return true
}

// collectBlock copies the arguments and the groups of aggregate k from one block into its sample.
// Rows that are not members of the universe get the group -1.
func (m *Machine) collectBlock(k, blockIndex int, b *Block) {
	a := &m.program.aggregates[k]
	registers := m.frames[a.pass].numbers
	outputs := m.program.passes[a.pass].outputs
	from, end := blockIndex*BlockSize, blockIndex*BlockSize+b.Len
	values, groups := m.results[k][from:end], m.groups[k][from:end]
	if a.arg >= 0 {
		copy(values, registers[outputs[a.arg]])
	} else {
		for i := range values {
			values[i] = 1
		}
	}
	if a.second >= 0 {
		copy(m.secondArgs[k][from:end], registers[outputs[a.second]])
	}
	copy(groups, b.Groups(a.by, groups))
	for word, left := range without(FirstBits(b.Len), b.Members) {
		for ; left != 0; left &= left - 1 {
			groups[word*64+bits.TrailingZeros64(left)] = -1
		}
	}
	if a.key >= 0 {
		var texts *textInterner
		if a.textKey {
			texts = &m.interner
		}
		for i, key := range registers[outputs[a.key]][:b.Len] {
			if groups[i] >= 0 {
				groups[i] = m.keys[k].groupOf(key, texts)
			}
		}
	}
	for i := end; i < (blockIndex+1)*BlockSize; i++ {
		m.groups[k][i] = -1
	}
}
