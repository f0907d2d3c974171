package screen

import (
	"math"
	"math/big"
	"slices"
)

// exactSum adds finite values without rounding: the precision covers all exponents of a float64.
func exactSum(values []float64) *big.Float {
	sum, x := new(big.Float).SetPrec(2200), new(big.Float)
	for _, v := range values {
		sum.Add(sum, x.SetFloat64(v))
	}
	return sum
}

// total returns the sum, rounded once; NaN if a value is not finite.
func total(values []float64) float64 {
	if slices.ContainsFunc(values, func(x float64) bool { return math.IsNaN(x) || math.IsInf(x, 0) }) {
		return math.NaN()
	}
	sum, _ := exactSum(values).Float64()
	return sum
}

// mean returns the mean, rounded once.
func mean(values []float64) float64 {
	sum := exactSum(values)
	m, _ := sum.Quo(sum, big.NewFloat(float64(len(values)))).Float64()
	return m
}

// comoment returns the sum of the products of the distances from the means.
func comoment(xs, ys []float64) float64 {
	products, mx, my := make([]float64, len(xs)), mean(xs), mean(ys)
	for i := range xs {
		products[i] = (xs[i] - mx) * (ys[i] - my)
	}
	return total(products)
}

// deviation returns the root of the squared distances from the mean divided by n.
func deviation(values []float64, n int) float64 {
	return math.Sqrt(comoment(values, values) / float64(n))
}

// statistic returns an aggregate of at least one value. With exact, its sums
// are rounded once; otherwise they may slide.
func (r row) statistic(name string, values []any, exact bool) any {
	s := sampleOf(values)
	xs, n := slices.Sorted(slices.Values(s.values)), len(values)
	rounded := func(x, gain float64) any {
		if exact && s.margin == 0 {
			return number(x)
		}
		return s.near(x, gain)
	}
	switch name {
	case "sum":
		if !exact && s.constant() {
			return rounding(total(xs), 0)
		}
		return rounded(total(xs), float64(n))
	case "mean":
		return rounded(mean(xs), 1)
	case "stdev":
		if r.mistake == "stdev divides by n" {
			n++
		}
		return rounded(deviation(xs, n-1), 2)
	case "stdevp":
		return rounded(deviation(xs, n), 2)
	case "avedev":
		return s.near(mean(sampleOf(distances(values, mean(xs))).values), 2)
	case "mad":
		return r.statistic("median", distances(values, r.statistic("median", values, exact)), exact)
	case "min":
		return near(xs[0], s.margin)
	case "max":
		return near(xs[n-1], s.margin)
	}
	if n%2 == 1 || r.mistake == "median of an even count is the lower" {
		return near(xs[(n-1)/2], s.margin)
	}
	return near((xs[(n-1)/2]+xs[n/2])/2, s.margin)
}

func distances(values []any, center any) (all []any) {
	for _, x := range values {
		a, b := nearOf(x), nearOf(center)
		all = append(all, Near{math.Abs(a.Value - b.Value), a.Margin + b.Margin})
	}
	return all
}

// product multiplies without overflow on the way.
func (r row) product(values []any) any {
	all, largest := big.NewFloat(1), big.NewFloat(1)
	for _, v := range values {
		x := nearOf(v)
		all.Mul(all, big.NewFloat(x.Value))
		largest.Mul(largest, big.NewFloat(math.Abs(x.Value)+x.Margin))
	}
	x, _ := all.Float64()
	limit, _ := largest.Float64()
	if limit > 1e100 && !math.IsInf(x, 0) || limit < 1e-100 && largest.Sign() > 0 { // its moments would be out of range
		r.world.doubt()
	}
	return rounding(x, limit-math.Abs(x))
}

// quantile interpolates linearly between the sorted values.
func quantile(values []any, p float64) any {
	s := sampleOf(values)
	xs, position := slices.Sorted(slices.Values(s.values)), p*float64(len(values)-1)
	below, above := xs[int(math.Floor(position))], xs[int(math.Ceil(position))]
	if unrounded := p*1024 == math.Floor(p*1024); unrounded && below == above {
		return near(below, s.margin)
	}
	return s.near(below+(above-below)*(position-math.Floor(position)), 1)
}

// spread returns the sample deviation of at least two values, and doubts one that may be zero.
func (r row) spread(s sample) float64 {
	d := deviation(s.values, len(s.values)-1)
	if !s.constant() && d <= 100*s.blur() {
		r.world.doubt()
	}
	return d
}

// paired returns corr, cov or beta of the first values against the second.
func (r row) paired(name string, first, second []any) any {
	y, x := sampleOf(first), sampleOf(second)
	switch {
	case len(first) < 2, x.constant() && name != "cov", y.constant() && name == "corr":
		return nil
	case x.constant() || y.constant():
		if name == "beta" {
			r.spread(x)
		}
		return 0.0
	}
	n := len(first) - 1
	cov, dx, dy := comoment(x.values, y.values)/float64(n), deviation(x.values, n), deviation(y.values, n)
	margin := 2 * (x.blur()*dy + y.blur()*dx + x.blur()*y.blur())
	switch name {
	case "corr":
		corr := cov / r.spread(x) / r.spread(y)
		if math.Abs(math.Abs(corr)-1) < noise && x.margin+y.margin == 0 { // rule 44
			return math.Round(corr)
		}
		return rounding(corr, 2*margin/dx/dy)
	case "beta":
		return rounding(cov/r.spread(x)/dx, 2*margin/dx/dx)
	}
	return rounding(cov, margin)
}

// zscore returns the distance of one value from the mean, in population deviations.
func (r row) zscore(values []any, own int) any {
	s, n := sampleOf(values), len(values)
	if r.mistake == "zscore divides by n-1" {
		n--
	}
	z := (s.values[own] - mean(s.values)) / deviation(s.values, n)
	if s.margin == 0 || len(values) < 2 {
		return number(z)
	}
	return rounding(z, 4*(1+math.Abs(z))*s.blur()/r.spread(s))
}

// residual returns how far one of ys is from the least-squares line over xs.
func (r row) residual(ys, xs []any, own int) any {
	y, x := sampleOf(ys), sampleOf(xs)
	slope := r.paired("beta", ys, xs)
	if slope == nil {
		return nil
	}
	b, dx := nearOf(slope), x.values[own]-mean(x.values)
	return rounding(y.values[own]-mean(y.values)-b.Value*dx, 2*y.blur()+2*math.Abs(b.Value)*x.blur()+b.Margin*math.Abs(dx))
}

func (r row) weightedMean(values, weights []any) any {
	products := make([]any, len(values))
	for i := range values {
		if products[i] = r.arithmetic("*", values[i], weights[i]); products[i] == nil {
			return nil
		}
	}
	s := sampleOf(products)
	return r.arithmetic("/", rounding(total(s.values), float64(len(values))*s.blur()), r.statistic("sum", weights, true))
}
