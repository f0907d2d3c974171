package backtest

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// findWarmUp finds first periods that hold nothing because values are still missing, as before a
// window has its history. A condition that is false is a decision to hold nothing, and no warm-up.
func (r *run) findWarmUp() error {
	weighted := func(h holding) bool { return !protocol.IsMissing(h.weight) }
	empty := slices.IndexFunc(r.periods, func(p period) bool { return slices.ContainsFunc(p.holdings, weighted) })
	if empty < 0 {
		empty = len(r.periods)
	}
	if empty == 0 || !r.q.Notices {
		return nil
	}
	lacking, err := r.lackingValues(empty)
	if i := slices.Index(lacking, ""); i >= 0 {
		lacking = lacking[:i]
	}
	n := len(lacking)
	if n == 0 || err != nil {
		return err
	}
	remedy := "import earlier reports, or use shorter windows"
	if n < len(r.periods) {
		remedy = "begin the backtest on " + dayText(r.periods[n].from) + ", or import earlier reports"
	}
	r.setNotice(protocol.NoticeWarmUp, n, "in the first %d of %d periods nothing is held, because no subject has %s yet, "+
		"and each counts as a return of 0; %s", n, len(r.periods), lacking[n-1], remedy)
	return nil
}

// lackingValues returns what all subjects lack in each of the first periods, or "".
func (r *run) lackingValues(periods int) ([]string, error) {
	q := r.screen()
	q.Dates, q.Notices = q.Dates[:periods], false
	q.Sort, q.TopPer, q.Offset, q.Limit = nil, protocol.TopPer{}, 0, 1
	lacking := make([]string, periods)
	for i := range lacking {
		switch p := &r.periods[i]; {
		case len(p.holdings) > 0:
			lacking[i] = "a weight"
		case p.rows > 0 && len(p.matches) == 0:
			lacking[i] = "the sort key"
		case p.universe == 0 && q.Among == "":
			lacking[i] = "a report"
		}
	}
	if err := r.findUnknown(q, lacking); err != nil {
		return nil, err
	}
	q.Where, q.Among = q.Among, ""
	return lacking, r.findUnknown(q, lacking)
}

// findUnknown completes lacking with the dates at which a part of a condition is unknown for all
// subjects, so that none can match.
func (r *run) findUnknown(q protocol.Backtest, lacking []string) error {
	if q.Where == "" || !slices.Contains(lacking, "") {
		return nil
	}
	params, err := expr.ParseParams(string(q.Params))
	if err != nil {
		return err
	}
	tree, err := expr.Bind(q.Where, params)
	if err != nil {
		return err
	}
	for _, part := range tree.Conjuncts() {
		q.Where = "(" + part + ") is not missing"
		result, date := new(protocol.ScreenResult), 0
		err := r.source.Backtest(&q, result, nil, func() error {
			if lacking[date] == "" && result.Total == 0 && (result.Universe > 0 || q.Among == "") {
				lacking[date] = fmt.Sprintf("the values for %.200s", part)
			}
			date++
			return nil
		})
		// The longer text may exceed a limit of expressions, which must not fail the backtest.
		if err != nil && !errors.Is(err, protocol.ErrBadRequest) {
			return err
		}
	}
	return nil
}
