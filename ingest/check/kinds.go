package check

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A year is read both as flows and as totals to date. It supports the kind under which its four
// single quarters are even, measured as the largest divided by the smallest.
const (
	maxUnevenTotal = 4
	maxUnevenFlow  = 2.5 // totals that are misread as flows give about 4
	minContrast    = 1.5 // between the two readings
	veryEven       = 1.6
	// Erratic items fit the wrong kind by chance, so a finding needs this many years, or fewer
	// years that are very even.
	minYears, minEvenYears = 8, 2
	// Only about half of the years of real profits fit either kind, so this many need no majority.
	manyYears = 20
	// kindMargin completes the years that a range touches; in days.
	kindMargin = 3 * 366
)

// quarter is the report of one series that ends a quarter.
type quarter struct {
	row   int
	month int // the nearest end of a month, counted from the year 0
	span  int // in quarters
}

// yearVerdict is the verdict on four consecutive quarters.
type yearVerdict struct {
	values [4]float64
	row    int              // of the last quarter
	kind   protocol.Measure // MeasureUnknown = it fits neither kind, or both
	uneven float64
}

type kindTally struct {
	tally
	even, supporting int
}

// kinds applies RuleKind.
func (i *inquiry) kinds(ctx context.Context) (found []Finding, err error) {
	flows, ids := i.indicators(func(in *protocol.Indicator) bool {
		return in.Kind == protocol.MeasureFlow || in.Kind == protocol.MeasureYTD
	})
	if !i.applies(RuleKind) || i.table.Cadence.Monthly() || len(ids) == 0 {
		return nil, nil
	}
	tallies, err := i.tallyKinds(ctx, flows, ids)
	if err != nil {
		return nil, err
	}
	for column, in := range flows {
		if t := &tallies[column]; t.convincing() {
			found = append(found, i.kindFinding(in, &t.tally))
		}
	}
	return found, nil
}

// tallyKinds counts for some indicators the years that support or contradict their kinds.
func (i *inquiry) tallyKinds(ctx context.Context, flows []*protocol.Indicator, ids []string) ([]kindTally, error) {
	series, err := protocol.ParseSeries(i.table.Series)
	if err != nil {
		return nil, err
	}
	q, tallies := i.query(ids), make([]kindTally, len(ids))
	if i.sample != nil {
		q.Range = widened(q.Range, kindMargin)
	}
	err = i.scan(ctx, q, pick{}, func(h *history) error {
		for _, quarters := range quartersOf(h, series) {
			for column, in := range flows {
				tallies[column].add(h, in.Kind, yearsOf(h, column, quarters))
			}
		}
		return nil
	})
	return tallies, err
}

func (i *inquiry) kindFinding(in *protocol.Indicator, t *tally) Finding {
	behaviour, meaning, kind := "rises through the year and then resets", "year to date", "ytd"
	if in.Kind == protocol.MeasureYTD {
		behaviour, meaning, kind = "does not accumulate", "single quarters", "flow"
	}
	return t.finding(RuleKind, in.ID, setKind(i.table, in.ID, kind),
		fmt.Sprintf("%s.%s has the kind %s, but %s in %s (%s up to %s: %s). If its values are %s, ttm and sq are wrong until you run",
			i.table.Name, in.ID, in.Kind, behaviour, i.share(t, "years"), t.example.Subject, times.Format(t.example.ReportDate), t.detail, meaning))
}

func (k *kindTally) convincing() bool {
	most := k.mostlyAgainst() && (k.against >= minYears || k.even >= minEvenYears)
	return k.against >= 4*k.supporting && (most || k.against >= manyYears && 4*k.against >= k.judged)
}

func (k *kindTally) add(h *history, claimed protocol.Measure, years []yearVerdict) {
	for _, y := range years {
		k.judged++
		switch v := y.values; y.kind {
		case protocol.MeasureUnknown:
		case claimed:
			k.supporting++
		default:
			if y.uneven <= veryEven {
				k.even++
			}
			if k.contradict(h, y.row, v[3]) {
				k.detail = fmt.Sprintf("%s, %s, %s, %s", shortNumber(v[0]), shortNumber(v[1]), shortNumber(v[2]), shortNumber(v[3]))
			}
		}
	}
}

// quartersOf divides a history into its series. Of two reports that end together, such as a fourth
// quarter and its year, the longer one counts.
func quartersOf(h *history, series protocol.Series) (all [][]quarter) {
	places := map[string]int{}
	for row := range h.len {
		head := h.head(row)
		name := head.Type
		if series.Has(name) {
			name = ""
		}
		at, known := places[name]
		if !known {
			at, all = len(all), append(all, nil)
			places[name] = at
		}
		year, month := nearestMonthEnd(head.ReportDate)
		q := quarter{row: row, month: 12*year + int(month), span: series.Months(head.Type) / 3}
		if n := len(all[at]); n == 0 || all[at][n-1].month != q.month {
			all[at] = append(all[at], q)
		} else if q.span >= all[at][n-1].span {
			all[at][n-1] = q
		}
	}
	return all
}

// yearsOf judges the fiscal years of a series. The stored end of the fiscal year may be absent or
// wrong, so it takes the month for which most years accumulate, or else most years are complete.
func yearsOf(h *history, column int, quarters []quarter) []yearVerdict {
	var byEnd [12][]yearVerdict
	var totals [12]int
	best := 0
	for first := 0; first+4 <= len(quarters); first++ {
		y, ok := judgeYear(h, column, quarters, first)
		if !ok {
			continue
		}
		end := (quarters[first+3].month%12 + 12) % 12
		if byEnd[end] = append(byEnd[end], y); y.kind == protocol.MeasureYTD {
			totals[end]++
		}
		if totals[end] > totals[best] || totals[end] == totals[best] && len(byEnd[end]) > len(byEnd[best]) {
			best = end
		}
	}
	return byEnd[best]
}

// follows allows for quarters of 12 or 16 weeks.
func (q quarter) follows(earlier quarter) bool {
	return q.month-earlier.month >= 2 && q.month-earlier.month <= 4
}

// judgeYear judges four quarters. ok is false if they cannot be a whole year, or if their signs
// differ: a total that mixes profits and losses can have any shape.
func judgeYear(h *history, column int, quarters []quarter, first int) (y yearVerdict, ok bool) {
	sign := math.Copysign(1, h.value(quarters[first].row, column))
	size := func(n int) float64 { return sign * h.value(quarters[first+n].row, column) }
	var asFlow, asTotal [4]float64 // the single quarters
	for n, q := range quarters[first : first+4] {
		v := size(n)
		if v <= 0 || protocol.IsMissing(v) || q.span < 1 || q.span > n+1 || n > 0 && !q.follows(quarters[first+n-1]) {
			return y, false
		}
		y.values[n], y.row, asFlow[n], asTotal[n] = sign*v, q.row, v, v
		for _, included := range asFlow[n+1-q.span : n] {
			asFlow[n] -= included
		}
		if n > 0 {
			asTotal[n] -= size(n - 1)
		}
	}
	// A fast-growing flow rises without a reset. The total of a rare payment stands still.
	keepsRising := first > 0 && size(-1) > 0 && size(-1) <= size(0) || first+4 < len(quarters) && size(4) >= size(3)
	standsStill := slices.Min(asTotal[:]) == 0 && quarters[first+3].span == 1
	switch flow, total := unevenness(asFlow), unevenness(asTotal); {
	case total <= maxUnevenTotal && total*minContrast <= flow && !keepsRising:
		y.kind, y.uneven = protocol.MeasureYTD, total
	case flow <= maxUnevenFlow && flow*minContrast <= total && !standsStill:
		y.kind, y.uneven = protocol.MeasureFlow, flow
	}
	return y, true
}

func unevenness(quarters [4]float64) float64 {
	return slices.Max(quarters[:]) / max(slices.Min(quarters[:]), 0)
}
