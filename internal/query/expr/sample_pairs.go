package expr

import "math"

// pairSums accumulates the pairs of one group.
type pairSums struct {
	a, b, ab     sum
	meanA, meanB float64
	// The rounding errors of the means, which matter to a correlation at a high common level.
	errorA, errorB float64
}

func (p *pairSums) reset() {
	p.a.reset()
	p.b.reset()
	p.ab.reset()
}

// ofPairs computes a function of two arguments, over the subjects that have both. residual
// replaces the values of a; the others fill s.results.
func (s *sample) ofPairs(of *aggregate, a, b []float64, groups []int32, count int) {
	fn := of.fn.id
	s.results, s.pairs = sized(s.results, count), sized(s.pairs, count)
	for g := range s.pairs {
		s.pairs[g].reset()
	}
	each := func(do func(p *pairSums, x, y float64)) {
		for i, g := range groups {
			if g >= 0 && a[i] == a[i] && b[i] == b[i] {
				do(&s.pairs[g], a[i], b[i])
			}
		}
	}
	if fn == fnMean {
		each((*pairSums).addWeighted)
	} else {
		each((*pairSums).addValues)
		for g := range s.pairs {
			p := &s.pairs[g]
			p.meanA, p.meanB = p.a.mean(), p.b.mean()
			p.errorA, p.errorB = p.a.meanError(p.meanA), p.b.meanError(p.meanB)
			p.reset()
		}
		each((*pairSums).addDeviations)
	}
	for g := range s.pairs {
		if p := &s.pairs[g]; fn == fnCorr {
			s.results[g] = p.correlation()
		} else { // the weighted mean, or the slope of a on b
			s.results[g] = finite(p.ab.total() / p.b.total())
		}
	}
	if fn != fnResidual {
		return
	}
	for i, g := range groups {
		if g >= 0 {
			a[i] = finite(a[i] - s.pairs[g].meanA - float64(s.results[g]*(b[i]-s.pairs[g].meanB)))
		}
	}
}

func (p *pairSums) addWeighted(x, weight float64) {
	p.ab.add(float64(x * weight))
	p.b.add(weight)
}

func (p *pairSums) addValues(x, y float64) {
	p.a.add(x)
	p.b.add(y)
}

func (p *pairSums) addDeviations(x, y float64) {
	p.a.square(x, p.meanA)
	p.b.square(y, p.meanB)
	p.ab.add(float64((x - p.meanA) * (y - p.meanB)))
}

// correlation follows addDeviations.
func (p *pairSums) correlation() float64 {
	n := float64(p.ab.n)
	return correlation(p.ab.total()-float64(n*p.errorA*p.errorB), p.a.total()-float64(n*p.errorA*p.errorA), p.b.total()-float64(n*p.errorB*p.errorB))
}

// Limits of the square of a correlation.
const (
	// Above perfectSquare, the correlation is within 1e-12 of 1 or -1, and becomes exactly that.
	perfectSquare = 1 - 2e-12
	// Above doubtfulSquare, the rounding of sums in one pass may hide a perfect correlation.
	doubtfulSquare = 1 - 2e-9
)

// correlation returns Pearson's r from the sums of products of deviations; missing if a variance is
// 0. One root of the product gives exactly 1 for equal arguments, but needs more range than two.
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
