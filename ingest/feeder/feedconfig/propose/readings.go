package propose

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
)

// Sources write the ratio of a split in several ways. The prices around the ex-dates show which.

// reading is one way in which a quotient gives the new shares for each old share.
type reading struct {
	inverts bool
	per     float64 // The quotient counts additional shares for this many held. With 0, it counts all shares.
	meaning string
}

var readings = []reading{
	{false, 0, "2 means that one share becomes two"},
	{true, 0, "0.5 means that one share becomes two"},
	{false, 1, "0.1 means one more share for ten"},
	{true, 1, "10 means one more share for ten"},
	{false, 10, "1 means one more share for ten"},
	{false, 100, "10 means one more share for ten, in percent"},
}

func (r reading) ratio(quotient float64) float64 {
	if r.inverts {
		quotient = 1 / quotient
	}
	if r.per == 0 {
		return quotient
	}
	return 1 + quotient/r.per
}

func (r reading) sql(t *terms) query.Expr {
	e := t.quotient
	if r.inverts {
		e = t.inverse
	}
	switch r.per {
	case 0:
		return e
	case 1:
		return query.Format("1 + %s", e)
	}
	return query.Format("1 + %s / %s.0", e, query.Expr{SQL: fmt.Sprint(r.per)})
}

// event is an action, and the factor by which the price has fallen on its ex-date.
type event struct{ quotient, fall float64 }

const (
	// maxEvents bounds the actions of one kind whose prices are read.
	maxEvents = 100
	// maxMove is the logarithm of the largest ordinary move on an ex-date.
	maxMove = 0.15
	// maxBonus is the largest plausible ratio of a bonus issue.
	maxBonus = 11
)

// quotients returns the distinct quotients of some rows, except 0.
func (r *reports) quotients(rows *query.Query, t *terms) (found []float64) {
	for _, text := range r.probes.Values(rows, t.quotient).Texts {
		if v, err := strconv.ParseFloat(text, 64); err == nil && v > 0 {
			found = append(found, v)
		}
	}
	return found
}

// pastEvents returns the latest of some actions that have prices on both sides of their ex-dates.
// The latest quote stands in for a bar that has not arrived. bars may be nil.
func (r *reports) pastEvents(rows *query.Query, t *terms, bars *section) (found []event) {
	if bars == nil {
		return nil
	}
	actions := rows.Select(r.outputOf("subject"), query.Day(r.date.Expr), t.quotient)
	actions.Where = append(actions.Where, query.Format("%s > 0", t.quotient))
	closes := bars.q.Select(bars.outputOf("subject"), query.Day(bars.outputOf("date")), query.Number(bars.q.Base.Column(closeOf(bars.table()))))
	nearest := func(side, order string) string {
		return fmt.Sprintf("(SELECT c3 FROM (%s) bar WHERE bar.c1 = act.c1 AND bar.c2 %s act.c2 AND c3 > 0 ORDER BY bar.c2 %s LIMIT 1)", closes, side, order)
	}
	after := nearest(">=", "ASC")
	if q := bars.quotes; q != nil {
		quotes := q.q.Select(q.outputOf("subject"), query.Number(q.q.Base.Column(lastOf(q.table()))))
		after = fmt.Sprintf("coalesce(%s, (SELECT max(c2) FROM (%s) latest WHERE latest.c1 = act.c1))", after, quotes)
	}
	if r.date.isTyped() {
		actions.Where = append(actions.Where, query.Format("%s <= current_date + INTERVAL '1' DAY", r.date.Expr))
	}
	// The fall of a day with several ratios says nothing about either.
	all := r.q.Select(r.outputOf("subject"), query.Day(r.date.Expr))
	all.Where = append(all.Where, query.Format("%s > 0 AND %s IS NOT NULL", t.quotient, r.date.Expr))
	shared := fmt.Sprintf("SELECT c1, c2 FROM (%s) ratios GROUP BY c1, c2 HAVING count(*) > 1", all)
	cells, _ := r.probes.Query(fmt.Sprintf("SELECT act.c3, %s, %s FROM (%s ORDER BY 2 DESC LIMIT %d) act WHERE (c1, c2) NOT IN (%s)",
		nearest("<", "DESC"), after, actions, maxEvents, shared))
	for _, row := range cells {
		var v [3]float64
		for i := range v {
			v[i], _ = strconv.ParseFloat(row[i], 64) // NULL is 0.
		}
		if v[1] > 0 && v[2] > 0 {
			found = append(found, event{v[0], v[1] / v[2]})
		}
	}
	return found
}

// explains returns the only reading that explains the fall of an event. If the event may not be a
// split at all, or the prices may be adjusted, the fall must also be far closer to the ratio than
// to no change.
func (e event) explains(candidates []reading, mayBeFlat bool) (best reading, found bool) {
	miss := func(r reading) float64 { return math.Abs(math.Log(e.fall / r.ratio(e.quotient))) }
	best = candidates[0]
	for _, r := range candidates {
		if miss(r) < miss(best) {
			best = r
		}
	}
	rivals := slices.ContainsFunc(candidates, func(r reading) bool {
		return r.ratio(e.quotient) != best.ratio(e.quotient) && miss(r) < 2*miss(best)+0.02
	})
	flat := (mayBeFlat || best.per > 1) && 3*miss(best) >= math.Abs(math.Log(best.ratio(e.quotient)))
	return best, miss(best) < maxMove && !rivals && !flat
}

// elect returns the reading that explains at least half of the events, and nearly all that any
// reading explains.
func elect(candidates []reading, events []event, mayBeFlat bool) (reading, bool) {
	votes, total := map[reading]int{}, 0
	for _, e := range events {
		best, found := e.explains(candidates, mayBeFlat)
		if !found {
			continue
		}
		total++
		for _, r := range candidates { // Two readings agree on one more share for each share.
			if r.ratio(e.quotient) == best.ratio(e.quotient) {
				votes[r]++
			}
		}
	}
	winner := slices.MaxFunc(candidates, func(a, b reading) int { return votes[a] - votes[b] })
	n := votes[winner]
	return winner, n > 0 && 2*n >= len(events) && 10*n >= 9*total
}

// possibleReadings returns those that give a plausible ratio for each quotient.
func possibleReadings(t *terms, e effect, quotients []float64) []reading {
	return roles.Keep(readings, func(r reading) bool {
		return (r.per <= 1 || t.isSingle()) && !slices.ContainsFunc(quotients, func(q float64) bool {
			return r.per > 1 && q < 1 || e == addsShares && (r.ratio(q) <= 1 || r.ratio(q) > maxBonus)
		})
	})
}

// decide returns the reading that the prices show, or else the only one that the names allow.
func decide(t *terms, e effect, possible []reading, events []event) (reading, bool) {
	if len(possible) == 0 {
		return reading{}, false
	}
	if e == splitsShares { // A ratio of 10 must not compete with one of 11.
		if r, found := elect(readings[:2], events, true); found {
			return r, true
		}
	}
	if r, found := elect(possible, events, e != addsShares); found || e == unknownEffect {
		return r, found
	}
	named := roles.Keep(possible, func(r reading) bool { return (!t.directed || !r.inverts) && (e == addsShares || r.per == 0) })
	if len(named) != 1 {
		return reading{}, false
	}
	return named[0], true
}

// ratioOf returns the new shares for each old share of some actions, or the placeholder of a
// question. kind names these actions.
func (r *reports) ratioOf(kind string, e effect, rows *query.Query, t *terms, bars *section) query.Expr {
	if e == mergesShares {
		return query.Format("least(%s, %s)", t.quotient, t.inverse)
	}
	possible := possibleReadings(t, e, r.quotients(rows, t))
	if found, decided := decide(t, e, possible, r.pastEvents(rows, t, bars)); decided {
		return found.sql(t)
	}
	var answers []answer
	for _, one := range possible {
		answers = append(answers, answer{one.sql(t), one.meaning})
	}
	question := fmt.Sprintf("the prices do not show how to read %s for the kind %q. How many shares does one share become?", t.name, kind)
	return r.askNumber(kind, question, "these rows are not splits", answers...)
}
