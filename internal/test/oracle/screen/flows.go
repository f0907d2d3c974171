package screen

import (
	"maps"
	"math"
	"slices"
)

// amount is a sum of reported values. It is NaN if one of them is missing.
type amount struct {
	value   float64
	largest float64 // of the values that entered, in magnitude
}

var noAmount = amount{value: math.NaN()}

func (a amount) plus(b amount) amount { return amount{a.value + b.value, max(a.largest, b.largest)} }

func (a amount) minus(b amount) amount { return a.plus(amount{-b.value, b.largest}) }

func (a amount) exists() bool { return number(a.value) != nil }

// settled drops a result that is only the rounding error of its terms.
func (a amount) settled() amount {
	if math.Abs(a.value) < 1e-12*a.largest {
		a.value = 0
	}
	return a
}

// quarters are the reports of one indicator, counted back from step 0 of sq or ttm.
type quarters struct {
	row
	name string
	ytd  bool
}

// flow evaluates sq or ttm at its step 0.
func (r row) flow(t *term) any {
	x := t.args[0]
	q := quarters{r, x.text, r.world.Tables[r.table][x.text] == "ytd"}
	switch {
	case r.tooOld(x):
		return nil
	case t.what == "sq":
		return r.singleQuarter(x.text)
	}
	return q.ttm()
}

func (q quarters) ttm() any {
	year := q.trailing()
	if !year.exists() && !q.ytd {
		year = q.fromHalves()
	}
	return number(year.settled().value)
}

// chain is a run of consecutive reports.
type chain struct {
	ends    []int // how many quarters back each report ends
	hasHalf bool
}

// chains returns all runs of consecutive reports that end k quarters back, by how many quarters
// back they begin.
func (q quarters) chains(k int) map[int]chain {
	all := map[int]chain{k: {}}
	for k <= 6 {
		report := q.before(span{k, "q"})
		if report == nil || report.Months%3 != 0 {
			break
		}
		all[k+report.Months/3] = chain{append(slices.Clone(all[k].ends), k), all[k].hasHalf || report.Months == 6}
		k += report.Months / 3
	}
	return all
}

// fromHalves returns ttm by the rule for half years.
func (q quarters) fromHalves() amount {
	now, yearAgo := q.chains(0), q.chains(4)
	for _, start := range slices.Sorted(maps.Keys(now)) {
		if excess, ok := yearAgo[start]; ok {
			if !now[start].hasHalf && !excess.hasHalf {
				break
			}
			return q.difference(now[start], excess)
		}
	}
	return noAmount
}

// difference takes the reports of both chains newest first. The order determines the rounding, and
// results are compared bit for bit.
func (q quarters) difference(added, subtracted chain) (total amount) {
	for _, k := range slices.Sorted(slices.Values(slices.Concat(added.ends, subtracted.ends))) {
		if slices.Contains(added.ends, k) {
			total = total.plus(q.filed(k, 0, 0))
		} else {
			total = total.minus(q.filed(k, 0, 0))
		}
	}
	return total
}

// inside returns the row from which a function over time starts.
func (r row) inside(t *term) row {
	months := t.step().months()
	r.onlyQuarters = false
	r.wholeYears = t.what == "fy" || r.wholeYears && !t.last && months > 0 && months%12 == 0
	if t.what == "fy" || t.what == "yoy" || t.what == "cagr" {
		r.quarterKinds = nil
	}
	if own := r.world.quarterKinds(t); len(own) > len(r.quarterKinds) {
		r.quarterKinds = own
	}
	return r
}

// atSecondHalf reports whether the row's report spans the last 6 months of a fiscal year.
func (r row) atSecondHalf() bool {
	return r.cadence() == Quarterly && r.report.Months == 6 && r.report.Quarter == 4
}

// filed returns the value k quarters back, if its report is that quarter of its fiscal year and
// spans so many months; 0 accepts any.
func (q quarters) filed(k, quarter, months int) amount {
	report := q.before(span{k, "q"})
	x, ok := indicator(report, q.name).(float64)
	if !ok || months != 0 && report.Months != months || quarter != 0 && report.Quarter != quarter && q.mistake != "quarters need not be consecutive" {
		return noAmount
	}
	return amount{x, math.Abs(x)}
}

// single returns sq as of k quarters back.
func (q quarters) single(k int) amount {
	report := q.before(span{k, "q"})
	switch {
	case report == nil:
		return noAmount
	case q.ytd && report.Quarter == 1 && q.mistake != "sq of Q1 subtracts the quarter before", !q.ytd && report.Months == 3:
		return q.filed(k, 0, 0)
	case q.ytd:
		return q.filed(k, 0, 0).minus(q.filed(k+1, report.Quarter-1, 0))
	}
	return q.filed(k, 0, 12).minus(q.filed(k+1, 0, 3)).minus(q.filed(k+2, 0, 3)).minus(q.filed(k+3, 0, 3))
}

// toDate returns the fiscal year to date as of k quarters back, which must be that quarter.
func (q quarters) toDate(k, quarter int) amount {
	if q.ytd {
		return q.filed(k, quarter, 0)
	}
	if whole := q.filed(k, quarter, 3*quarter); whole.exists() || quarter == 1 {
		return whole
	}
	return q.filed(k, quarter, 3).plus(q.toDate(k+1, quarter-1))
}

// trailing returns ttm.
func (q quarters) trailing() amount {
	quarter, annual := q.report.Quarter, 12
	if q.ytd && quarter == 4 || !q.ytd && q.report.Months == 12 {
		return q.filed(0, 0, 0)
	}
	if q.ytd {
		annual = 0
	}
	rolled, lastYear := q.toDate(0, quarter), q.filed(quarter, 4, annual)
	if q.mistake == "ttm takes the year before for Q4" {
		lastYear = q.filed(4, 0, 0)
	}
	if quarter != 4 {
		rolled = rolled.plus(lastYear).minus(q.toDate(4, quarter))
	}
	four := q.single(0).plus(q.single(1)).plus(q.single(2)).plus(q.single(3))
	if q.ytd && rolled.exists() || !q.ytd && !four.exists() && q.mistake != "ttm needs four quarters" {
		return rolled
	}
	return four
}
