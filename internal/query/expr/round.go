package expr

import (
	"math"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// powersOfTen holds powers of ten that float64 represents exactly.
var powersOfTen = [syntax.MaxDecimals + 1]float64{
	1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15,
}

// round rounds x to the given number of decimals, with halves away from zero. It rounds the decimal
// form in which x prints: 2.675 becomes 2.68, although the nearest float64 is slightly smaller.
// Negative decimals round to tens, hundreds and so on.
func round(x float64, decimals int) float64 {
	if decimals == 0 {
		return finite(math.Round(x))
	}
	if x != x {
		return x
	}
	scaled := x
	if decimals > 0 {
		scaled *= powersOfTen[decimals]
	} else {
		scaled /= powersOfTen[-decimals]
	}
	// Below maxFastSize, the rounding error of scaling is less than maxScalingError. That error can
	// change the result only if the fraction is close to a half, which is left to the slow path.
	const maxFastSize, maxScalingError = 1 << 40, 1e-3
	if size := math.Abs(scaled); size < maxFastSize {
		fraction := size - math.Floor(size)
		if math.Abs(fraction-0.5) > maxScalingError {
			return finite(unscale(math.Copysign(math.Round(size), x), decimals))
		}
	}
	return roundDecimal(x, decimals)
}

// unscale divides a whole number by 10^decimals.
func unscale(whole float64, decimals int) float64 {
	if decimals > 0 {
		return whole / powersOfTen[decimals]
	}
	return whole * powersOfTen[-decimals]
}

// roundDecimal is the slow path of round. It rounds the shortest decimal representation of x.
func roundDecimal(x float64, decimals int) float64 {
	var text [32]byte
	// Format x as d.ddde±dd, and then remove the exponent and the decimal point.
	digits := strconv.AppendFloat(text[:0], math.Abs(x), 'e', -1, 64)
	end := 0
	for digits[end] != 'e' {
		end++
	}
	exponent, _ := strconv.Atoi(string(digits[end+1:])) // AppendFloat writes a valid exponent.
	if end > 1 {
		copy(digits[1:], digits[2:end])
		end--
	}
	digits = digits[:end]
	// keep is the number of digits before the digit that decides the rounding. For 2.675 and 2
	// decimals, digits is "2675" and keep is 3.
	keep := exponent + 1 + decimals
	if keep >= len(digits) {
		return finite(x)
	}
	if keep < 0 {
		return 0
	}
	up := digits[keep] >= '5'
	whole, _ := strconv.ParseUint("0"+string(digits[:keep]), 10, 64) // At most 17 digits cannot overflow.
	if up {
		whole++
	}
	rounded, err := strconv.ParseFloat(strconv.FormatUint(whole, 10)+"e"+strconv.Itoa(-decimals), 64)
	if err != nil {
		return missing // Rounding up has overflowed.
	}
	return finite(math.Copysign(rounded, x))
}
