package expr

import (
	"math"
	"slices"
	"strings"
)

// search executes an instruction that compares two texts, or searches for a text in another text or
// in a set. The condition is unknown where either operand is missing.
func (f *frame) search(in *instruction, dst *Truth, n int) {
	b := f.texts[in.args[1]][:n]
	if in.code == codeHas || in.code == codeSetContains {
		f.searchSets(in, b, dst)
		return
	}
	for i, x := range f.texts[in.args[0]][:n] {
		if y := b[i]; x != "" && y != "" {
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

// searchSets executes "has" or "contains" on sets. b holds the text to find in each row.
func (f *frame) searchSets(in *instruction, b []string, dst *Truth) {
	sets := f.sets[in.args[0]]
	for i, y := range b {
		set := sets.Of(i)
		if len(set) == 0 || y == "" {
			continue
		}
		yes := slices.Contains(set, y)
		for j := 0; in.code == codeSetContains && !yes && j < len(set); j++ {
			yes = strings.Contains(set[j], y)
		}
		dst.set(i, yes)
	}
}

// lower converts texts to lower case. Consecutive equal texts, such as the rows of a literal, are
// converted only once.
func (f *frame) lower(in *instruction, n int) {
	from, dst := f.texts[in.args[0]], f.storage.texts[in.dst][:n]
	for i := range dst {
		if i > 0 && from[i] == from[i-1] {
			dst[i] = dst[i-1]
		} else {
			dst[i] = strings.ToLower(from[i])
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
// registers. A negative register stands for a missing value.
func (f *frame) selectValues(in *instruction, n int) {
	condition, yes, no := f.truths[in.args[0]].True, in.args[1], in.args[2]
	switch in.code {
	case codeSelect:
		// A branch that no row takes may not have been computed, so it must not be read.
		if condition == (Bits{}) {
			yes = -1
		} else if without(FirstBits(n), condition) == (Bits{}) {
			no = -1
		}
		f.numbers[in.dst] = f.storage.numbers[in.dst][:n]
		chooseNumbers(f.numbers[in.dst], &condition, f.numbersOf(yes), f.numbersOf(no))
	case codeSelectTruth:
		f.selectTruth(in.dst, condition, yes, no)
	case codeSelectText:
		dst := f.storage.texts[in.dst][:n]
		for i := range dst {
			from := no
			if condition.Has(i) {
				from = yes
			}
			dst[i] = ""
			if from >= 0 {
				dst[i] = f.texts[from][i]
			}
		}
		f.texts[in.dst] = dst
	case codeSelectSet:
		dst := &f.storage.sets[in.dst]
		dst.Reset()
		for i := range n {
			from := no
			if condition.Has(i) {
				from = yes
			}
			if from >= 0 {
				dst.texts = append(dst.texts, f.sets[from].Of(i)...)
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

// numbersOf returns the contents of a number register. A negative register is missing in all rows.
func (f *frame) numbersOf(register int32) []float64 {
	if register < 0 {
		return allMissing[:]
	}
	return f.numbers[register]
}

// chooseNumbers stores yes[i] in dst[i] where the condition is set, and no[i] elsewhere.
func chooseNumbers(dst []float64, condition *Bits, yes, no []float64) {
	yes, no = yes[:len(dst)], no[:len(dst)]
	for i := range dst {
		// A choice between integers compiles to a conditional move, but a choice between floats
		// needs a branch.
		v, other := math.Float64bits(no[i]), math.Float64bits(yes[i])
		if condition.Has(i) {
			v = other
		}
		dst[i] = math.Float64frombits(v)
	}
}

// selectTruth is selectValues for conditions.
func (f *frame) selectTruth(dst int32, condition Bits, yes, no int32) {
	var a, b, to Truth
	if yes >= 0 {
		a = f.truths[yes]
	}
	if no >= 0 {
		b = f.truths[no]
	}
	for i, c := range condition {
		to.True[i] = a.True[i]&c | b.True[i]&^c
		to.False[i] = a.False[i]&c | b.False[i]&^c
	}
	f.truths[dst] = to
}
