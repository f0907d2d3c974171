package expr

import (
	"encoding/binary"
	"math"
	"slices"
)

// packedList is the value of a list parameter as one text, so that lists of any length share a
// program, and caches tell them apart as they do other constants. Each item follows its length. An
// empty list is "", which is missing.
type packedList string

const lengthBytes = 4

func packList(items []string) packedList {
	slices.Sort(items) // equal sets share cached columns
	var list []byte
	for _, item := range items {
		list = appendItem(list, item)
	}
	return packedList(list)
}

func appendItem(list []byte, item string) []byte {
	return append(binary.LittleEndian.AppendUint32(list, uint32(len(item))), item...)
}

// numberKey returns a number or a date as an item.
func numberKey(x float64) (key [8]byte) {
	if x != 0 { // -0 equals 0
		binary.LittleEndian.PutUint64(key[:], math.Float64bits(x))
	}
	return key
}

// itemSet is a list as a hash set. A missing item is "".
type itemSet struct {
	list  packedList
	items map[string]bool
	run   uint64 // that used it last
}

func (i *itemSet) has(item string) bool { return i.items[item] }

// itemsOf returns the list of an instruction. Equal lists of one run, and of consecutive runs,
// share a set.
func (m *Machine) itemsOf(f *frame, in *instruction) *itemSet {
	m.scratch = f.appendList(m.scratch[:0], in)
	at := slices.IndexFunc(m.lists, func(s *itemSet) bool { return string(s.list) == string(m.scratch) })
	if at < 0 {
		m.lists = slices.DeleteFunc(m.lists, func(s *itemSet) bool { return s.run+1 < m.runs })
		at, m.lists = len(m.lists), append(m.lists, newItemSet(packedList(m.scratch)))
	}
	m.lists[at].run = m.runs
	return m.lists[at]
}

func newItemSet(list packedList) *itemSet {
	s := &itemSet{list: list, items: map[string]bool{}}
	for rest := string(list); rest != ""; {
		end := lengthBytes + int(binary.LittleEndian.Uint32([]byte(rest[:lengthBytes])))
		s.items[rest[lengthBytes:end]], rest = true, rest[end:]
	}
	return s
}

// appendList appends the items of an instruction as a packedList.
func (f *frame) appendList(list []byte, in *instruction) []byte {
	if in.code == codeInList {
		return append(list, f.texts[in.args[1]][0]...)
	}
	for _, arg := range in.args[1:] {
		if Type(in.operand).item() == Text {
			list = appendItem(list, f.texts[arg][0])
		} else if x := f.numbers[arg][0]; x == x {
			key := numberKey(x)
			list = appendItem(list, string(key[:]))
		} else {
			list = appendItem(list, "")
		}
	}
	return list
}

// minLookup is the number of items from which a lookup is faster than a comparison with each.
const minLookup = 12

// isLongList reports whether the items after "in" are many, and are all literals or parameters.
func isLongList(items []*node) bool {
	return len(items) >= minLookup && !slices.ContainsFunc(items, func(n *node) bool {
		if n.op == opNegate {
			n = n.args[0]
		}
		return n.op != opNumber && n.op != opText && n.op != opDate && n.op != opMissing
	})
}

// inItems compiles "x in (a, b, ...)" for a long list.
func (c *compiler) inItems(left value, items []*node, at context) (value, error) {
	in := instruction{code: codeInItems, bank: bankOf(Condition), operand: int(left.typ), args: []int32{left.id}}
	for _, item := range items {
		v, err := c.operand(item, at, left.typ.item())
		if err != nil {
			return v, err
		}
		in.args = append(in.args, v.id)
	}
	return value{typ: Condition, varies: left.varies, id: c.add(at, in)}, nil
}

// inList compiles "x in $list".
func (c *compiler) inList(n *node, at context) (value, error) {
	list := n.args[1]
	left, err := c.node(n.args[0], at)
	if n.args[0].op == opMissing {
		left = c.nothing(list.bound.typ, at)
	}
	if err != nil {
		return left, err
	}
	if left.typ == Condition || list.name != "" && list.bound.typ != left.typ.item() {
		return left, c.fail(list, ErrType, "found %s in the list $%s, expected %s", list.bound.typ, list.bound.name, left.typ.item())
	}
	in := instruction{code: codeInList, bank: bankOf(Condition), operand: int(left.typ), args: []int32{left.id, c.literal(list, at).id}}
	return value{typ: Condition, varies: left.varies, id: c.add(at, in)}, nil
}

// item returns the type with which a value is compared.
func (t Type) item() Type {
	if t == Set {
		return Text
	}
	return t
}

// inList looks values up in a list. Nothing is in an empty one, not even a missing value.
func (f *frame) inList(in *instruction, dst *Truth, n int) {
	list := f.lists[in.list]
	for i := range n {
		switch {
		case list.list == "":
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
	if list.has("") { // the missing item might equal any value
		dst.False = Bits{}
	}
}
