package check

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Tolerances, as factors around the exact ratio.
const (
	scaleTolerance = 1.5
	splitTolerance = 1.05
	// Real moves of a third or a half are more common than larger ones.
	threeForTwoTolerance = 1.02
	// The widest daily price limit of the exchanges of China is 30 %.
	maxDayMove = 1 / 0.7
)

// track identifies the reports of a subject whose values are comparable.
type track struct {
	series string
	month  time.Month // for year-to-date values, which grow during the year; otherwise 0
}

// observation is the latest value of a track that is neither missing nor 0.
type observation struct {
	date   int64
	value  float64 // 0 = none yet
	months int     // the span of a flow; otherwise 1
	power  int     // of 1,000, if the value was listed as a jump
}

// checkJumps compares each value of a report with the previous comparable one.
func (c *Checker) checkJumps(r *Report) error {
	for column, v := range r.Values {
		if v == 0 || math.IsNaN(v) || column == c.splits {
			continue
		}
		key, now := track{series: c.seriesOf(r)}, observation{date: r.ReportDate, value: v, months: 1}
		switch c.indicators[column].Kind {
		case protocol.MeasureFlow:
			now.months = c.series.Months(r.Type)
		case protocol.MeasureYTD:
			_, key.month = nearestMonthEnd(r.ReportDate)
		case protocol.MeasureUnknown: // it may be a flow
			key.series = r.Type
		}
		last := c.last[key]
		if last == nil {
			last = make([]observation, len(r.Values))
			c.last[key] = last
		}
		if err := c.checkJump(r, column, &last[column], &now); err != nil {
			return err
		}
		last[column] = now
	}
	return nil
}

func (c *Checker) checkJump(r *Report, column int, before, now *observation) error {
	if before.value == 0 {
		return nil
	}
	ratio := now.value / before.value * float64(before.months) / float64(now.months)
	if ratio <= 0 || math.IsInf(ratio, 0) {
		return nil
	}
	price, recorded := slices.Contains(c.prices, column), 1.0
	if in := &c.indicators[column]; c.o.Recorded != nil && (price && splitOf(ratio) != "" || (in.PerShare || in.Shares) && powerOf(ratio) != 0) {
		var err error
		recorded, err = c.recorded(r.Subject, before.date, now.date)
		if err != nil || c.unread != nil {
			return err
		}
		if in.Shares {
			ratio /= recorded
		} else {
			ratio *= recorded
		}
	}
	switch power := powerOf(ratio); {
	case power != 0 && c.o.Applies(RuleScale):
		if power != -before.power { // the return from a single wrong value is not listed again
			now.power = power
			c.flag(r, column, RuleScale, scaleReason(power, before, now))
		}
	case price && c.o.Applies(RuleSplit) && splitOf(ratio) != "" && !c.exchangeExplains(r, before, now):
		reason := fmt.Sprintf("moved from %s on %s, like an unrecorded %s split", number(before.value), times.Format(before.date), splitOf(ratio))
		if recorded != 1 {
			reason += " besides the recorded ratio " + number(recorded)
		}
		c.flag(r, column, RuleSplit, reason)
	}
	return nil
}

// recorded calls Options.Recorded. If the user may not read the ratios, it sets c.unread, so that
// the other rules can finish. That is an error only if the user has named the rules.
func (c *Checker) recorded(subject string, from, to int64) (float64, error) {
	if c.unread != nil {
		return 1, nil
	}
	ratio, err := c.o.Recorded(subject, from, to)
	if errors.Is(err, protocol.ErrForbidden) && len(c.o.Rules) == 0 {
		c.unread = err
		return 1, nil
	}
	return ratio, err
}

// exchangeExplains reports whether the previous close of a bar allows for a split since the last
// price. The exchanges of China record splits in this way.
func (c *Checker) exchangeExplains(r *Report, before, now *observation) bool {
	if c.previousClose < 0 {
		return false
	}
	previous := r.Values[c.previousClose]
	return previous > 0 && !near(previous, before.value, splitTolerance) && near(now.value, previous, maxDayMove)
}

func scaleReason(power int, before, now *observation) string {
	direction := "larger"
	if power < 0 {
		power, direction = -power, "smaller"
	}
	if before.months != now.months {
		direction += " per month"
	}
	return fmt.Sprintf("about %s times %s than %s on %s", number(math.Pow10(3*power)), direction, number(before.value), times.Format(before.date))
}

// powerOf returns n if a positive ratio is about 1,000 to the power of n, and otherwise 0.
func powerOf(ratio float64) int {
	if n := int(math.Round(math.Log10(ratio) / 3)); near(ratio, math.Pow10(3*n), scaleTolerance) {
		return n
	}
	return 0
}

// splitOf returns the split that multiplies a price by about ratio, such as "2-for-1", or "".
func splitOf(ratio float64) string {
	factor := max(ratio, 1/ratio)
	n := math.Round(factor)
	switch {
	case near(1/ratio, 1.5, threeForTwoTolerance):
		return "3-for-2"
	case n < 2 || !near(factor, n, splitTolerance):
		return ""
	case ratio < 1:
		return number(n) + "-for-1"
	}
	return "1-for-" + number(n)
}

func near(x, want, tolerance float64) bool { return x >= want/tolerance && x <= want*tolerance }
