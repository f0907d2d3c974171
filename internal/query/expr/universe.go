package expr

import (
	"crypto/sha256"
	"fmt"
	"math/bits"
)

// This file has two parts of the work on aggregates, the compiled functions of the universe (see
// stages.go). It gives each aggregate an id, under which a CachingUniverse keeps the results for
// later queries. And it collects the arguments of an aggregate, block by block.
//
// An aggregate gets an id only if its whole pass is free of constants. For example, rank(pe) can be
// cached, but rank(pe * 2) cannot, because the same program also serves rank(pe * 3).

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
		// Describe each argument by its register. An absent argument keeps its negative index.
		for _, output := range []int32{a.arg, a.second, a.key} {
			register := output
			if output >= 0 {
				register = c.program.passes[a.pass].outputs[output]
			}
			text = fmt.Appendf(text, "%d ", register)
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
	// An empty derived column serves to accumulate the inputs.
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
			readsConstant := false
			in.window.eachInstruction(func(in *instruction) {
				readsConstant = readsConstant || in.code == codeConstant || in.code == codeConstantText
			})
			if readsConstant {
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
		a := &m.program.aggregates[k]
		if a.pass != pass {
			continue
		}
		restored := u.Aggregate(a.id, a.inputs, m.aggregateValues[k])
		if !restored {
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
	values, groups := m.aggregateValues[k][from:end], m.groups[k][from:end]
	if a.arg >= 0 {
		copy(values, registers[outputs[a.arg]])
	} else {
		// The function has no argument, as in count(), so every subject gets a value.
		for i := range values {
			values[i] = 1
		}
	}
	if a.second >= 0 {
		copy(m.secondArgs[k][from:end], registers[outputs[a.second]])
	}
	copy(groups, b.Groups(a.by, groups))
	// Take the rows that are not members out of their groups. Each iteration of the inner loop
	// handles the lowest set bit, and then clears it.
	for word, nonMembers := range without(FirstBits(b.Len), b.Members) {
		for ; nonMembers != 0; nonMembers &= nonMembers - 1 {
			groups[word*64+bits.TrailingZeros64(nonMembers)] = -1
		}
	}
	// For "by = expression", the value of the expression determines the group.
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
	// A sample has BlockSize elements for each block, so exclude those beyond the end of a short
	// block.
	for i := end; i < (blockIndex+1)*BlockSize; i++ {
		m.groups[k][i] = -1
	}
}
