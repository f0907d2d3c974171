package backtest

import (
	"iter"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ranker relates the sort keys of a period's matches to their returns. It keeps its memory from
// one period to the next.
type ranker struct {
	sorter expr.Sorter
	order  []uint32
	keys   []float64
	// Of the matches that have a return, by ascending key.
	returns, keyRanks []float64
}

// rank returns the mean return of each of n buckets, and Spearman's correlation of keys and
// returns, which is missing if either is constant.
//
// The buckets are those of the function ntile. Subjects are assigned before it is known which have
// a price. A bucket without returns is missing.
func (r *ranker) rank(matches []match, n int) (quantiles []float64, ic float64) {
	r.keys, r.returns, r.keyRanks = slices.Grow(r.keys[:0], len(matches)), r.returns[:0], r.keyRanks[:0]
	for _, m := range matches {
		r.keys = append(r.keys, m.key)
	}
	quantiles, counts, bucket := make([]float64, n), make([]int, n), 0
	for smaller, tied := range ties(r.keys, r.sort(r.keys)) {
		for bucket < n-1 && n*smaller >= (bucket+1)*max(len(matches)-1, 1) {
			bucket++
		}
		first := len(r.returns)
		for _, i := range tied {
			if earned := matches[i].earned; !math.IsNaN(earned) {
				quantiles[bucket] += earned
				r.returns = append(r.returns, earned)
			}
		}
		counts[bucket] += len(r.returns) - first
		for range len(r.returns) - first {
			r.keyRanks = append(r.keyRanks, meanRank(first, len(r.returns)))
		}
	}
	for i := range quantiles {
		if quantiles[i] /= float64(counts[i]); counts[i] == 0 {
			quantiles[i] = protocol.Missing
		}
	}
	return quantiles, r.correlation()
}

// sort returns the ascending order of values, which is valid until the next call.
func (r *ranker) sort(values []float64) []uint32 {
	r.order = r.sorter.AppendOrder(r.order[:0], values)
	return r.order
}

func (r *ranker) correlation() float64 {
	var xx, yy, xy float64
	middle := meanRank(0, len(r.returns))
	for smaller, tied := range ties(r.returns, r.sort(r.returns)) {
		y := meanRank(smaller, smaller+len(tied)) - middle
		for _, i := range tied {
			x := r.keyRanks[i] - middle
			xx, yy, xy = xx+x*x, yy+y*y, xy+x*y
		}
	}
	if xx == 0 || yy == 0 {
		return protocol.Missing
	}
	return xy / math.Sqrt(xx*yy)
}

// meanRank returns the mean of the ranks from first up to, but not including, end.
func meanRank(first, end int) float64 { return float64(first+end-1) / 2 }

// ties splits the ascending order of values into runs of equal ones. It yields each run with the
// number of smaller values.
func ties(values []float64, order []uint32) iter.Seq2[int, []uint32] {
	return func(yield func(int, []uint32) bool) {
		for first, end := 0, 1; first < len(order); first, end = end, end+1 {
			for end < len(order) && values[order[end]] == values[order[first]] {
				end++
			}
			if !yield(first, order[first:end]) {
				return
			}
		}
	}
}
