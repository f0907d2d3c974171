package expr

import "math"

// A kernel is the loop that executes one instruction for the rows of a block. This file has the
// kernels for arithmetic and for conditions. compare.go has the ordered comparisons, and
// kernels_text.go has the kernels for texts and selects. The choice of the operation is made
// outside the loops over the rows. An operand is resliced to len(dst) before a loop, so that the Go
// compiler can omit its bounds checks.

// finite returns x, or NaN if x is infinite, because a result that overflows is missing. It also
// turns a negative zero into zero. The expression x - x is 0 for a finite x and otherwise NaN, so
// no branch is needed.
func finite(x float64) float64 { return x + (x - x) }

// arithmetic executes an instruction that computes numbers from numbers. NaN stands for a missing
// value, and propagates by itself through every operation except a power.
func (f *frame) arithmetic(in *instruction, dst []float64) {
	a := f.numbers[in.args[0]][:len(dst)]
	if len(in.args) == 1 {
		applyUnary(in, dst, a)
		return
	}
	b := f.numbers[in.args[1]][:len(dst)]
	// Vector instructions handle as many leading rows as they can, and the loops handle the rest.
	done := arithmeticVectors(in, dst, a, b)
	dst = dst[done:]
	a, b = a[done:][:len(dst)], b[done:][:len(dst)]
	switch in.code {
	case codeAdd:
		for i := range dst {
			dst[i] = finite(a[i] + b[i])
		}
	case codeSubtract:
		for i := range dst {
			dst[i] = finite(a[i] - b[i])
		}
	case codeMultiply:
		for i := range dst {
			// The conversion keeps the product from being fused with the addition in finite.
			dst[i] = finite(float64(a[i] * b[i]))
		}
	case codeDivide:
		divide(dst, a, b)
	case codeMin:
		for i := range dst {
			dst[i] = finite(min(a[i], b[i]))
		}
	case codeMax:
		for i := range dst {
			dst[i] = finite(max(a[i], b[i]))
		}
	case codePower:
		for i := range dst {
			dst[i] = power(a[i], b[i])
		}
	}
}

// power is math.Pow, except that a missing argument always gives a missing result. math.Pow(NaN, 0)
// would be 1.
func power(a, b float64) float64 {
	if a != a || b != b {
		return missing
	}
	return finite(math.Pow(a, b))
}

// applyUnary executes an instruction that computes a function of one number.
func applyUnary(in *instruction, dst, a []float64) {
	switch in.code {
	case codeNegate:
		for i := range dst {
			// Unlike -a[i], the subtraction does not produce a negative zero.
			dst[i] = 0 - a[i]
		}
	case codeAbs:
		for i := range dst {
			dst[i] = math.Abs(a[i])
		}
	case codeRound:
		for i := range dst {
			dst[i] = round(a[i], in.operand)
		}
	default:
		scalar := in.fn.scalar
		for i := range dst {
			dst[i] = finite(scalar(a[i]))
		}
	}
}

// sign returns 1 or -1 for a positive or negative number. It returns 0 and NaN unchanged.
func sign(x float64) float64 {
	switch {
	case x > 0:
		return 1
	case x < 0:
		return -1
	}
	return x
}

// bit returns 1 for true and 0 for false. It compiles to code without a branch.
func bit(b bool) uint64 {
	var x uint64
	if b {
		x = 1
	}
	return x
}

// condition executes an instruction that computes a condition for n rows. dst must be zero on
// entry, which means unknown in all rows.
func (f *frame) condition(in *instruction, dst *Truth, n int) {
	switch in.code {
	case codeAnd, codeOr, codeNot, codeMissingTruth:
		f.logic(in, dst, n)
	case codeAtLeast:
		atLeast(f.numbers[in.args[0]][:n], f.numbers[in.args[1]][:n], dst, in.needs)
	case codeEqual:
		equalNumbers(f.numbers[in.args[0]][:n], f.numbers[in.args[1]][:n], dst, in.needs)
	case codeMissing:
		dst.False = Present(f.numbers[in.args[0]][:n])
		dst.True = without(FirstBits(n), dst.False)
	case codeMissingText:
		for i, x := range f.texts[in.args[0]][:n] {
			dst.True[i/64] |= bit(x == "") << (i % 64)
		}
		dst.False = without(FirstBits(n), dst.True)
	case codeMissingSet:
		for i := range n {
			dst.True[i/64] |= bit(len(f.sets[in.args[0]].Of(i)) == 0) << (i % 64)
		}
		dst.False = without(FirstBits(n), dst.True)
	case codeInList, codeInItems:
		f.inList(in, dst, n)
	default:
		f.search(in, dst, n)
	}
}

// without returns the bits of a that b does not have.
func without(a, b Bits) Bits {
	for i := range a {
		a[i] &^= b[i]
	}
	return a
}

// logic executes a logical operator in three-valued logic, as SQL does. An unknown operand gives an
// unknown result, unless the other operand decides the result.
func (f *frame) logic(in *instruction, dst *Truth, n int) {
	a := &f.truths[in.args[0]]
	// For an operator with one operand, b is the same as a, and is not used.
	b := &f.truths[in.args[len(in.args)-1]]
	for i := range dst.True {
		switch in.code {
		case codeAnd:
			dst.True[i], dst.False[i] = a.True[i]&b.True[i], a.False[i]|b.False[i]
		case codeOr:
			dst.True[i], dst.False[i] = a.True[i]|b.True[i], a.False[i]&b.False[i]
		case codeNot:
			dst.True[i], dst.False[i] = a.False[i], a.True[i]
		case codeMissingTruth:
			trueOrFalse := a.True[i] | a.False[i]
			dst.True[i], dst.False[i] = FirstBits(n)[i]&^trueOrFalse, trueOrFalse
		}
	}
}

// equalNumbers computes the rows in which a == b is true, the rows in which it is false, or both,
// as the parameter needs selects. A row in which either value is missing is neither true nor false.
func equalNumbers(a, b []float64, dst *Truth, needs truthNeed) {
	for word := 0; word*64 < len(a); word++ {
		x := a[word*64 : min(word*64+64, len(a))]
		y := b[word*64:][:len(x)]
		if needs&needTrue != 0 {
			yes := uint64(0)
			for i := range x {
				yes |= bit(x[i] == y[i]) << (i & 63)
			}
			dst.True[word] = yes
		}
		if needs&needFalse != 0 {
			no := uint64(0)
			for i := range x {
				// x[i] != y[i] would also be true for a missing value.
				no |= (bit(x[i] < y[i]) | bit(x[i] > y[i])) << (i & 63)
			}
			dst.False[word] = no
		}
	}
}
