package expr

import (
	"encoding/binary"
	"math"
	"slices"
	"sort"
	"strings"
)

// packedList is the value of a list parameter as one text, so that lists of any length share a
// program, and caches tell them apart as they do other constants. It has the offset of each item
// and of the end, and then the sorted items. An empty list is "", which is missing.
type packedList string

const offsetBytes = 4

func packList(items []string) packedList {
	if len(items) == 0 {
		return ""
	}
	slices.Sort(items)
	end := offsetBytes * (len(items) + 1)
	offsets := binary.LittleEndian.AppendUint32(nil, uint32(end))
	for _, item := range items {
		end += len(item)
		offsets = binary.LittleEndian.AppendUint32(offsets, uint32(end))
	}
	return packedList(string(offsets) + strings.Join(items, ""))
}

// numberKey returns a number or a date as an item.
func numberKey(x float64) (key [8]byte) {
	if x != 0 { // -0 equals 0
		binary.LittleEndian.PutUint64(key[:], math.Float64bits(x))
	}
	return key
}

func (p packedList) offset(i int) int {
	return int(binary.LittleEndian.Uint32([]byte(p[i*offsetBytes:][:offsetBytes])))
}

func (p packedList) has(item string) bool {
	_, found := sort.Find(p.offset(0)/offsetBytes-1, func(i int) int { return strings.Compare(item, string(p[p.offset(i):p.offset(i+1)])) })
	return found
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
	for i, text := range f.texts[in.args[1]][:n] {
		switch list := packedList(text); {
		case list == "":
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
}
