package expr

import (
	"math/bits"
	"slices"
	"strings"
)

// This file has the kernels (see kernels.go) for texts and sets, and for the select instructions,
// which implement if and coalesce for all types. A missing text is "", and a missing set is empty.

// search executes an instruction that compares two texts, or searches for a text in another text or
// in a set. The condition is unknown where either operand is missing.
func (f *frame) search(in *instruction, dst *Truth, n int) {
	sought := f.texts[in.args[1]][:n]
	if in.code == codeHas || in.code == codeSetContains {
		f.searchSets(in, sought, dst)
		return
	}
	for i, x := range f.texts[in.args[0]][:n] {
		if y := sought[i]; x != "" && y != "" {
			dst.set(i, textsMatch(in.code, x, y))
		}
	}
}

// textsMatch applies a comparison or a search to two texts that are not missing.
func textsMatch(code opcode, x, y string) bool {
	switch code {
	case codeAtLeastText:
		return x >= y
	case codeContains, codeSetContains:
		return strings.Contains(x, y)
	case codeStartsWith:
		return strings.HasPrefix(x, y)
	case codeEndsWith:
		return strings.HasSuffix(x, y)
	}
	return x == y
}

// searchSets executes "has" or "contains" on sets. "has" needs an element that equals the text, and
// "contains" needs an element that has the text as a substring. sought holds the text for each row.
func (f *frame) searchSets(in *instruction, sought []string, dst *Truth) {
	sets := f.sets[in.args[0]]
	for i, text := range sought {
		set := sets.Of(i)
		if len(set) == 0 || text == "" {
			continue
		}
		found := slices.Contains(set, text)
		if in.code == codeSetContains {
			for j := 0; !found && j < len(set); j++ {
				found = strings.Contains(set[j], text)
			}
		}
		dst.set(i, found)
	}
}

// lower converts texts to lower case. Consecutive equal texts, such as the rows of a literal, are
// converted only once.
func (f *frame) lower(in *instruction, n int) {
	texts := f.texts[in.args[0]]
	dst := f.storage.texts[in.dst][:n]
	for i := range dst {
		if i > 0 && texts[i] == texts[i-1] {
			dst[i] = dst[i-1]
		} else {
			dst[i] = strings.ToLower(texts[i])
		}
	}
	f.texts[in.dst] = dst
}

// lower fills dst with the first n sets in lower case.
func (s *Sets) lower(dst *Sets, n int) *Sets {
	dst.Reset()
	for i := range n {
		for _, text := range s.Of(i) {
			dst.texts = append(dst.texts, strings.ToLower(text))
		}
		dst.End()
	}
	return dst
}

// firsts fills dst with the first text of each set, in byte order.
func (s *Sets) firsts(dst []string) []string {
	clear(dst)
	for i := range dst {
		if set := s.Of(i); len(set) > 0 {
			dst[i] = slices.Min(set)
		}
	}
	return dst
}

// set records that the condition is true or false in row i.
func (t *Truth) set(i int, yes bool) {
	t.True[i/64] |= bit(yes) << (i % 64)
	t.False[i/64] |= bit(!yes) << (i % 64)
}

// selectValues executes a select instruction, which takes the value of each row from one of two
// registers. The rows in which the condition is false or unknown both take the second. Either
// register may be missingRegister.
func (f *frame) selectValues(in *instruction, n int) {
	condition := f.truths[in.args[0]].True
	ifTrue, otherwise := in.args[1], in.args[2]
	switch in.code {
	case codeSelect:
		// A branch that no row takes may not have been computed (fold.go), so it must not be read.
		if condition == (Bits{}) {
			ifTrue = missingRegister
		} else if without(FirstBits(n), condition) == (Bits{}) {
			otherwise = missingRegister
		}
		f.numbers[in.dst] = f.storage.numbers[in.dst][:n]
		chooseNumbers(f.numbers[in.dst], &condition, f.numbersOf(ifTrue), f.numbersOf(otherwise))
	case codeSelectTruth:
		f.selectTruth(in.dst, condition, ifTrue, otherwise)
	case codeSelectText:
		dst := f.storage.texts[in.dst][:n]
		for i := range dst {
			branch := otherwise
			if condition.Has(i) {
				branch = ifTrue
			}
			dst[i] = ""
			if branch != missingRegister {
				dst[i] = f.texts[branch][i]
			}
		}
		f.texts[in.dst] = dst
	case codeSelectSet:
		dst := &f.storage.sets[in.dst]
		dst.Reset()
		for i := range n {
			branch := otherwise
			if condition.Has(i) {
				branch = ifTrue
			}
			if branch != missingRegister {
				dst.texts = append(dst.texts, f.sets[branch].Of(i)...)
			}
			dst.End()
		}
		f.sets[in.dst] = dst
	}
}

// allMissing is a block of missing numbers. It must not be modified.
var allMissing = func() (all [BlockSize]float64) {
	for i := range all {
		all[i] = missing
	}
	return all
}()

// numbersOf returns the contents of a number register, which may be missingRegister.
func (f *frame) numbersOf(register int32) []float64 {
	if register == missingRegister {
		return allMissing[:]
	}
	return f.numbers[register]
}

// chooseNumbers sets dst[i] to ifTrue[i] if bit i of the condition is set, and to otherwise[i] if
// it is not. dst may be one of the operands.
//
// Most conditions are nearly constant, as that of coalesce is. It therefore copies the operand that
// most rows take, and then replaces the other rows.
func chooseNumbers(dst []float64, condition *Bits, ifTrue, otherwise []float64) {
	if len(dst) == 0 {
		return
	}
	all := FirstBits(len(dst))
	replaced, set := all.And(*condition), 0
	for _, word := range replaced {
		set += bits.OnesCount64(word)
	}
	usual, other := otherwise, ifTrue
	if &dst[0] == &ifTrue[0] || 2*set > len(dst) && &dst[0] != &otherwise[0] {
		usual, other, replaced = ifTrue, otherwise, all.AndNot(replaced)
	}
	copy(dst, usual[:len(dst)])
	for word, rows := range replaced {
		for ; rows != 0; rows &= rows - 1 {
			i := word*64 + bits.TrailingZeros64(rows)
			dst[i] = other[i]
		}
	}
}

// selectTruth is selectValues for conditions.
func (f *frame) selectTruth(dst int32, condition Bits, ifTrue, otherwise int32) {
	// The zero Truth is unknown in all rows, which is what missingRegister stands for.
	var a, b, result Truth
	if ifTrue != missingRegister {
		a = f.truths[ifTrue]
	}
	if otherwise != missingRegister {
		b = f.truths[otherwise]
	}
	for i, c := range condition {
		result.True[i] = a.True[i]&c | b.True[i]&^c
		result.False[i] = a.False[i]&c | b.False[i]&^c
	}
	f.truths[dst] = result
}
