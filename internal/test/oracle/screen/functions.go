package screen

import (
	"cmp"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

var unary = map[string]func(float64) float64{"abs": math.Abs, "sqrt": math.Sqrt, "ln": math.Log, "log": math.Log, "log10": math.Log10, "exp": math.Exp,
	"floor": math.Floor, "ceil": math.Ceil, "negate": func(x float64) float64 { return -x },
	"sign": func(x float64) float64 { return float64(cmp.Compare(x, 0)) }}

// function evaluates a scalar function. It is missing if an argument is.
func (r row) function(t *term) any {
	var values []any
	for _, arg := range t.args {
		if v := r.eval(arg); v != nil {
			values = append(values, v)
		} else if r.mistake != "min ignores what is missing" || t.what != "min" {
			return nil
		}
	}
	if len(values) == 0 {
		return nil
	}
	switch t.what {
	case "min":
		return r.apply(slices.Min, values...)
	case "max":
		return r.apply(slices.Max, values...)
	case "clip":
		return r.apply(clip, values...)
	case "round":
		decimals := 0
		if t.count != nil {
			decimals = *t.count
		}
		return r.apply(func(v []float64) float64 { return rounded(v[0], decimals, r.mistake == "round half to even") }, values...)
	case "score":
		return countTrue(values)
	case "days":
		return float64(values[1].(Day) - values[0].(Day))
	case "lower":
		return strings.ToLower(values[0].(string))
	}
	return r.apply(func(v []float64) float64 { return unary[t.what](v[0]) }, values...)
}

func clip(v []float64) float64 { return min(max(v[0], v[1]), v[2]) }

func countTrue(conditions []any) (n float64) {
	for _, c := range conditions {
		if c == true {
			n++
		}
	}
	return n
}

// rounded rounds x as it is printed, half away from zero.
func rounded(x float64, decimals int, toEven bool) float64 {
	exact, _ := new(big.Rat).SetString(strconv.FormatFloat(math.Abs(x), 'g', -1, 64))
	unit := new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(decimals, -decimals))), nil))
	if decimals > 0 {
		unit.Inv(unit)
	}
	exact.Quo(exact, unit)
	doubled := new(big.Int).Quo(new(big.Int).Lsh(exact.Num(), 1), exact.Denom())
	whole := new(big.Int).Rsh(new(big.Int).Add(doubled, big.NewInt(1)), 1)
	half := new(big.Rat).Sub(new(big.Rat).SetInt(whole), exact).Cmp(big.NewRat(1, 2)) == 0
	if toEven && half && whole.Bit(0) == 1 {
		whole.Sub(whole, big.NewInt(1))
	}
	result, _ := new(big.Rat).Mul(new(big.Rat).SetInt(whole), unit).Float64()
	return math.Copysign(result, x)
}
