package expr

import "math"

// This file computes the functions of the universe that have two arguments, a and b: the weighted
// mean, corr and residual. A weighted mean needs one pass over the sample. corr and residual need
// two passes: the first finds the means, and the second sums the squares and products of the
// deviations from those means. All sums are exact, so no result depends on the order of the
// subjects.

// pairSums accumulates the pairs of values (a, b) in one group.
type pairSums struct {
	// In the first pass, a and b sum the two arguments. In the second pass, they sum the squared
	// deviations from meanA and meanB, and ab sums the products of the deviations. For a weighted
	// mean, ab sums value times weight, and b sums the weights.
	a, b, ab     exactSum
	meanA, meanB float64
	// errorA and errorB are the rounding errors of the means. They matter to a correlation if the
	// values have a large common offset.
	errorA, errorB float64
}

// reset empties the sums, but keeps the means and their errors for the second pass.
func (p *pairSums) reset() {
	p.a.reset()
	p.b.reset()
	p.ab.reset()
}

// pairStatistics computes a weighted mean, corr or residual, over the subjects that have both
// arguments. groups holds the group of each subject, and is negative for a subject that takes no
// part. The function residual overwrites the slice a with its results. The other functions store
// one result for each group in s.results.
func (s *sampleState) pairStatistics(agg *aggregate, a, b []float64, groups []int32, groupCount int) {
	fn := agg.fn.id
	s.results, s.pairs = resized(s.results, groupCount), resized(s.pairs, groupCount)
	for g := range s.pairs {
		s.pairs[g].reset()
	}
	forEachPair := func(do func(p *pairSums, x, y float64)) {
		for i, g := range groups {
			if g >= 0 && a[i] == a[i] && b[i] == b[i] {
				do(&s.pairs[g], a[i], b[i])
			}
		}
	}
	if fn == fnMean {
		forEachPair((*pairSums).addWeighted)
	} else {
		forEachPair((*pairSums).addValues)
		for g := range s.pairs {
			p := &s.pairs[g]
			p.meanA, p.meanB = p.a.mean(), p.b.mean()
			p.errorA, p.errorB = p.a.meanError(p.meanA), p.b.meanError(p.meanB)
			p.reset()
		}
		forEachPair((*pairSums).addDeviations)
	}
	for g := range s.pairs {
		if p := &s.pairs[g]; fn == fnCorr {
			s.results[g] = p.correlation()
		} else {
			// This is the weighted mean or, for residual, the slope of the regression of a on b.
			s.results[g] = finite(p.ab.total() / p.b.total())
		}
	}
	if fn != fnResidual {
		return
	}
	for i, g := range groups {
		if g >= 0 {
			// The residual is the distance of a from the regression line, which passes through both
			// means.
			a[i] = finite(a[i] - s.pairs[g].meanA - float64(s.results[g]*(b[i]-s.pairs[g].meanB)))
		}
	}
}

// addWeighted accumulates the numerator of a weighted mean in ab, and the denominator in b.
func (p *pairSums) addWeighted(x, weight float64) {
	p.ab.add(float64(x * weight))
	p.b.add(weight)
}

// addValues is the first pass, which accumulates the sums for the means.
func (p *pairSums) addValues(x, y float64) {
	p.a.add(x)
	p.b.add(y)
}

// addDeviations is the second pass, which accumulates the squares and products of the deviations
// from the means.
func (p *pairSums) addDeviations(x, y float64) {
	p.a.addSquaredDistance(x, p.meanA)
	p.b.addSquaredDistance(y, p.meanB)
	p.ab.add(float64((x - p.meanA) * (y - p.meanB)))
}

// correlation returns the correlation of the group. addDeviations must have been called for all
// pairs.
func (p *pairSums) correlation() float64 {
	n := float64(p.ab.n)
	// The deviations were measured from rounded means, so remove the effect of that rounding.
	ab := p.ab.total() - float64(n*p.errorA*p.errorB)
	aa := p.a.total() - float64(n*p.errorA*p.errorA)
	bb := p.b.total() - float64(n*p.errorB*p.errorB)
	return correlation(ab, aa, bb)
}

// These are thresholds for the square of a correlation.
const (
	// Above perfectSquare, the correlation is within 1e-12 of 1 or -1, and is rounded to that
	// value.
	perfectSquare = 1 - 2e-12
	// Above doubtfulSquare, the rounding of sums in one pass may hide a perfect correlation.
	doubtfulSquare = 1 - 2e-9
)

// correlation returns Pearson's r, which is xy / sqrt(xx * yy). xx and yy are the sums of the
// squared deviations of the two arguments, and xy is the sum of the products of their deviations.
// The result is missing if xx or yy is 0. Taking one root of xx * yy gives exactly 1 for equal
// arguments. Two separate roots are the fallback if that product would overflow or underflow.
func correlation(xy, xx, yy float64) float64 {
	scale := math.Sqrt(xx * yy)
	if !(scale > minScale && scale < maxScale) {
		scale = math.Sqrt(xx) * math.Sqrt(yy)
	}
	r := finite(xy / scale)
	if r*r > perfectSquare {
		return math.Copysign(1, r)
	}
	return r
}

// Between these limits, the square of a correlation's scale neither underflows nor overflows.
const minScale, maxScale = 1e-150, 1e150
