package expr

import (
	"encoding/binary"
	"math"
	"slices"
)

// This file implements "x in list" by a lookup in a hash set. The list is either a parameter, as in
// category in $wanted (codeInList), or at least minLookup literals in the text (codeInItems). Both
// are constants, so the set is built at the start of a run. A shorter list compiles to a series of
// comparisons instead. In this file, an item is an element of a list, and not an expression of a
// query.

// packedList encodes a list parameter as one text constant. Lists of any length can therefore share
// a program, and caches distinguish lists as they distinguish other constants. Each item is
// preceded by its length. An empty list is "", which is the missing text.
type packedList string

// lengthBytes is the size of the length that precedes each item of a packedList.
const lengthBytes = 4

// packList encodes a list. It sorts items in place, so that equal sets have the same encoding and
// share cached columns.
func packList(items []string) packedList {
	slices.Sort(items)
	var list []byte
	for _, item := range items {
		list = appendItem(list, item)
	}
	return packedList(list)
}

// appendItem appends one item, preceded by its length, to the bytes of a packedList.
func appendItem(list []byte, item string) []byte {
	return append(binary.LittleEndian.AppendUint32(list, uint32(len(item))), item...)
}

// numberKey encodes a number or a date as an item of a list.
func numberKey(x float64) (key [8]byte) {
	// A negative zero must have the same key as zero.
	if x != 0 {
		binary.LittleEndian.PutUint64(key[:], math.Float64bits(x))
	}
	return key
}

// itemSet holds the items of a list in a hash set. A missing item is "".
type itemSet struct {
	// list is the encoding from which the set was built.
	list  packedList
	items map[string]bool
	// run is the Machine.runCount of the last run that used the set.
	run uint64
}

// has reports whether the list contains an item.
func (i *itemSet) has(item string) bool { return i.items[item] }

// containsMissing reports whether any item of the list is missing.
func (i *itemSet) containsMissing() bool { return i.has("") }

// hasNoItems reports whether the list is empty.
func (i *itemSet) hasNoItems() bool { return i.list == "" }

// itemsOf returns the itemSet for the list of an instruction. Equal lists share a set within a run
// and across consecutive runs.
func (m *Machine) itemsOf(f *frame, in *instruction) *itemSet {
	m.scratch = f.appendList(m.scratch[:0], in)
	index := slices.IndexFunc(m.itemSets, func(s *itemSet) bool { return string(s.list) == string(m.scratch) })
	if index < 0 {
		// Drop the sets that neither this run nor the previous run has used.
		m.itemSets = slices.DeleteFunc(m.itemSets, func(s *itemSet) bool { return s.run+1 < m.runCount })
		index = len(m.itemSets)
		m.itemSets = append(m.itemSets, newItemSet(packedList(m.scratch)))
	}
	m.itemSets[index].run = m.runCount
	return m.itemSets[index]
}

// newItemSet decodes a list into a hash set.
func newItemSet(list packedList) *itemSet {
	s := &itemSet{list: list, items: map[string]bool{}}
	for rest := string(list); rest != ""; {
		end := lengthBytes + int(binary.LittleEndian.Uint32([]byte(rest[:lengthBytes])))
		s.items[rest[lengthBytes:end]] = true
		rest = rest[end:]
	}
	return s
}

// appendList appends the items of an instruction as a packedList. The items are uniform, so row 0
// of each register holds the value.
func (f *frame) appendList(list []byte, in *instruction) []byte {
	if in.code == codeInList {
		return append(list, f.texts[in.args[1]][0]...)
	}
	for _, arg := range in.args[1:] {
		if Type(in.operand).elementType() == Text {
			list = appendItem(list, f.texts[arg][0])
		} else if x := f.numbers[arg][0]; !math.IsNaN(x) {
			key := numberKey(x)
			list = appendItem(list, string(key[:]))
		} else {
			list = appendItem(list, "")
		}
	}
	return list
}

// minLookup is the number of items from which a hash lookup is faster than a comparison with each
// item.
const minLookup = 12

// isLongList reports whether there are at least minLookup items after "in", and all are literals or
// parameters.
func isLongList(items []*node) bool {
	return len(items) >= minLookup && !slices.ContainsFunc(items, func(n *node) bool {
		if n.op == opNegate {
			n = n.args[0]
		}
		return n.op != opNumber && n.op != opText && n.op != opDate && n.op != opMissing
	})
}

// compileInItems compiles "x in (a, b, ...)" for a long list.
func (c *compiler) compileInItems(left compiledValue, items []*node, ctx evalContext) (compiledValue, error) {
	in := instruction{code: codeInItems, bank: bankOf(Condition), operand: int(left.typ), args: []int32{left.id}}
	for _, item := range items {
		v, err := c.compileOperand(item, ctx, left.typ.elementType())
		if err != nil {
			return v, err
		}
		in.args = append(in.args, v.id)
	}
	return compiledValue{typ: Condition, varies: left.varies, id: c.emitInstruction(ctx, in)}, nil
}

// compileInList compiles "x in $list".
func (c *compiler) compileInList(n *node, ctx evalContext) (compiledValue, error) {
	list := n.args[1]
	left, err := c.compileNode(n.args[0], ctx)
	if n.args[0].op == opMissing {
		left = c.missingValue(list.fromParameter.typ, ctx)
	}
	if err != nil {
		return left, err
	}
	// The name of the node holds the packedList. An empty list fits a value of any type.
	hasItems := list.name != ""
	if left.typ == Condition || hasItems && list.fromParameter.typ != left.typ.elementType() {
		return left, c.fail(list, ErrType,
			"found %s in the list $%s, expected %s", list.fromParameter.typ, list.fromParameter.name, left.typ.elementType())
	}
	in := instruction{
		code:    codeInList,
		bank:    bankOf(Condition),
		operand: int(left.typ),
		args:    []int32{left.id, c.compileLiteral(list, ctx).id},
	}
	return compiledValue{typ: Condition, varies: left.varies, id: c.emitInstruction(ctx, in)}, nil
}

// elementType returns the type with which a value is compared: Text for a Set, and otherwise the
// type itself.
func (t Type) elementType() Type {
	if t == Set {
		return Text
	}
	return t
}

// inList executes codeInList and codeInItems. For an empty list the condition is false, even if the
// value is missing.
func (f *frame) inList(in *instruction, dst *Truth, n int) {
	list := f.itemSets[in.itemSet]
	for i := range n {
		switch {
		case list.hasNoItems():
			dst.set(i, false)
		case Type(in.operand) == Set:
			if set := f.sets[in.args[0]].Of(i); len(set) > 0 {
				dst.set(i, slices.ContainsFunc(set, list.has))
			}
		case Type(in.operand) == Text:
			if x := f.texts[in.args[0]][i]; x != "" {
				dst.set(i, list.has(x))
			}
		default:
			if x := f.numbers[in.args[0]][i]; x == x {
				key := numberKey(x)
				dst.set(i, list.has(string(key[:])))
			}
		}
	}
	// A missing item might equal any value, so the condition is then never false.
	if list.containsMissing() {
		dst.False = Bits{}
	}
}
