package expr

import (
	"crypto/sha256"
	"fmt"
	"math/bits"
)

// CachingUniverse is a Universe that caches what functions of the universe come to. A Universe need
// not be one.
type CachingUniverse interface {
	// Aggregate fills in what a function came to for each subject, BlockSize for each block. It
	// reports whether that is cached.
	Aggregate(id string, inputs *Inputs, values []float64) bool
	// StoreAggregate takes what a function has come to.
	StoreAggregate(id string, inputs *Inputs, values []float64)
}

// identify gives the functions of the universe their ids.
func (c *compiler) identify() {
	for k := range c.program.aggregates {
		a := &c.program.aggregates[k]
		text, ok := c.textOf(c.program.passes[a.pass])
		if !ok {
			continue
		}
		for _, arg := range []int32{a.arg, a.second, a.key} {
			if arg >= 0 {
				arg = c.program.passes[a.pass].kept[arg]
			}
			text = fmt.Appendf(text, "%d ", arg)
		}
		text = fmt.Appendf(text, "%s %v %t %d %q", a.fn.Name, a.param, a.order, a.by.By, a.by.Kind)
		sum := sha256.Sum256(fmt.Appendf(text, " %t", a.by.All))
		a.id, a.inputs = string(sum[:]), c.inputsOf(c.program.passes[a.pass])
	}
}

// inputsOf returns what a pass reads, also through derived columns and through the functions of
// earlier passes, which have their inputs.
func (c *compiler) inputsOf(pass *code) *Inputs {
	var all derived
	all.addInputs(pass)
	pass.each(func(in *instruction) {
		switch in.code {
		case codeDerived:
			all.include(&c.program.derived[in.operand])
		case codeUniverse:
			all.include(&derived{inputs: *c.program.aggregates[in.operand].inputs})
		}
	})
	return new(all.inputs)
}

// textOf returns what tells the instructions of a pass from others; ok is false if some have
// constants.
func (c *compiler) textOf(pass *code) (text []byte, ok bool) {
	for i := range pass.list {
		in := &pass.list[i]
		text = in.key(text)
		switch in.code {
		case codeConstant, codeConstantText:
			return nil, false
		case codeWindow:
			constants := false
			in.window.each(func(in *instruction) { constants = constants || in.code == codeConstant || in.code == codeConstantText })
			if constants {
				return nil, false
			}
		case codeDerived:
			if len(c.program.derived[in.operand].constants) > 0 {
				return nil, false
			}
		case codeUniverse: // of an earlier pass, and so before this one
			of := c.program.aggregates[in.operand].id
			if of == "" {
				return nil, false
			}
			text = append(text, of...)
		}
	}
	return text, true
}

// cached fills in the results of a pass from a cache, if it has all of them.
//
// While nothing is written pct by industry costs a screen of 5,000 subjects hardly more than a
// column with that. Before, it took twice as long as all the rest (row P14 of bench compare).
func (m *Machine) cached(u CachingUniverse, pass int) bool {
	for k := range m.program.aggregates {
		if a := &m.program.aggregates[k]; a.pass == pass && !u.Aggregate(a.id, a.inputs, m.results[k]) {
			return false
		}
	}
	return true
}

// keep stores what an aggregate reads of a block: the values of its arguments and the groups, of
// members only.
func (m *Machine) keep(k, number int, b *Block) {
	a := &m.program.aggregates[k]
	from, end := number*BlockSize, number*BlockSize+b.Len
	values, groups := m.results[k][from:end], m.groups[k][from:end]
	if a.arg >= 0 {
		copy(values, m.frames[a.pass].numbers[m.program.passes[a.pass].kept[a.arg]])
	} else {
		for i := range values {
			values[i] = 1
		}
	}
	if a.second >= 0 {
		copy(m.seconds[k][from:end], m.frames[a.pass].numbers[m.program.passes[a.pass].kept[a.second]])
	}
	copy(groups, b.Groups(a.by, groups))
	for word, left := range without(FirstBits(b.Len), b.Members) {
		for ; left != 0; left &= left - 1 {
			groups[word*64+bits.TrailingZeros64(left)] = -1
		}
	}
	if a.key >= 0 {
		var texts *packed
		if a.textKey {
			texts = &m.packed
		}
		for i, key := range m.frames[a.pass].numbers[m.program.passes[a.pass].kept[a.key]][:b.Len] {
			if groups[i] >= 0 {
				groups[i] = m.keys[k].of(key, texts)
			}
		}
	}
	for i := end; i < (number+1)*BlockSize; i++ {
		m.groups[k][i] = -1
	}
}
