package expr

import "math"

// pairSums accumulates the pairs of one group.
type pairSums struct {
	a, b, ab     sum
	meanA, meanB float64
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
			p.reset()
		}
		each((*pairSums).addDeviations)
	}
	for g := range s.pairs {
		if p := &s.pairs[g]; fn == fnCorr {
			s.results[g] = correlation(p.ab.total(), p.a.total(), p.b.total())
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

// correlation returns Pearson's r from the sums of products of deviations; missing if a variance is
// 0. One root of the product gives exactly 1 for equal arguments, but needs more range than two.
func correlation(xy, xx, yy float64) float64 {
	scale := math.Sqrt(xx * yy)
	if !(scale > minScale && scale < maxScale) {
		scale = math.Sqrt(xx) * math.Sqrt(yy)
	}
	r := finite(xy / scale)
	if r*r > 1 {
		return math.Copysign(1, r)
	}
	return r
}

// Between these limits, the square of a correlation's scale neither underflows nor overflows.
const minScale, maxScale = 1e-150, 1e150
