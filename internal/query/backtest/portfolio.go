package backtest

import "math"

// outcome is what the portfolio did in one period.
type outcome struct {
	held       int     // holdings that were bought
	weight     float64 // the sum of their weights
	cost       float64 // as a fraction of the equity at its start
	gross, net float64 // returns before and after costs
	turnover   float64 // at its start
}

// weight is the share of a subject in the portfolio.
type weight struct {
	subject int32
	share   float64
}

// outcomes holds each period's subjects in proportion to their weights. cost is the fraction of
// each purchase and sale that is lost.
func outcomes(periods []period, subjects int, cost float64) []outcome {
	all := make([]outcome, len(periods))
	change := make([]float64, subjects) // by subject; all 0 between periods
	var drifted []weight                // at the end of the previous period
	for i := range periods {
		o := &all[i]
		var grown []weight
		for _, h := range periods[i].holdings {
			if h.note != NotBought {
				grown, change[h.subject] = append(grown, weight{h.subject, h.weight * (1 + h.earned())}), h.weight
				o.weight, o.gross = o.weight+h.weight, o.gross+h.weight*h.earned()
			}
		}
		o.held = len(grown)
		for _, w := range grown {
			change[w.subject] /= o.weight
		}
		for _, w := range drifted {
			change[w.subject] -= w.share
		}
		traded := 0.0
		for _, w := range append(drifted, grown...) {
			traded, change[w.subject] = traded+math.Abs(change[w.subject]), 0
		}
		for k := range grown {
			if value := o.weight + o.gross; value > 0 { // else all was lost
				grown[k].share /= value
			}
		}
		if o.cost = cost * traded; o.held > 0 {
			o.gross /= o.weight
		}
		o.net, o.turnover, drifted = max(o.gross-o.cost, -1), traded/2, grown
	}
	return all
}
