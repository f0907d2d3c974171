package backtest

import (
	"errors"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// checkWeight rejects a weight that does not compile or that looks ahead, which a column may do.
// It runs the weight as the sort key of a screen without subjects.
func (r *run) checkWeight() error {
	if r.q.Weight == "" {
		return nil
	}
	q := r.screen()
	q.Dates = q.Dates[:1]
	q.Screen = protocol.Screen{Table: q.Table, Columns: q.Columns, Params: q.Params, KnownAt: q.KnownAt, Subjects: []string{noSubject},
		Sort: []protocol.ScreenKey{{Of: r.q.Weight}}}
	err := r.source.Backtest(&q, new(protocol.ScreenResult), nil, func() error { return nil })
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		if cause, ok := strings.CutPrefix(e.Message, "sort key 1: "); ok {
			return e.WithMessage("weight: " + strings.TrimSuffix(cause, ", a text or a date"))
		}
	}
	return err
}

// setWeights gives the holdings of a period their weights, which are the last column of the result.
func (p *period) setWeights(result *protocol.ScreenResult) error {
	weights := &result.Columns[len(result.Columns)-1]
	if weights.Type != protocol.ValueNumber {
		return badRequest("weight: found a text or a date, expected a number")
	}
	for i, w := range weights.Numbers {
		p.holdings[i].weight = w
	}
	return nil
}

// settleWeights removes the holdings without a weight, and scales the others to at most 1, so that
// their sum cannot overflow.
func (r *run) settleWeights() error {
	for i := range r.periods {
		p, largest := &r.periods[i], 0.0
		if p.lacks == "" && len(p.holdings) > 0 && !slices.ContainsFunc(p.holdings, func(h holding) bool { return !protocol.IsMissing(h.weight) }) {
			p.lacks = "no holding has a weight"
		}
		for _, h := range p.holdings {
			if h.weight < 0 {
				return badRequest("weight: found %.6g for %.80q on %s, expected 0 or more; a backtest has no short sales, so use max(.., 0)",
					h.weight, r.subjects[h.subject].key, dayText(p.from))
			}
			if h.weight > largest {
				largest = h.weight
			}
		}
		kept := p.holdings[:0]
		for _, h := range p.holdings {
			if h.weight /= largest; h.weight > 0 {
				kept = append(kept, h)
			}
		}
		p.holdings = kept
	}
	return nil
}
