package jsonrows

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// report is the latest known value of each concept for one period and span.
type report struct {
	values   map[string]*fact
	changed  bool                   // since its last declaration
	declared map[string]json.Number // the latest values that its declarations have given
}

// isNew reports whether a declaration that inherits its other values must give a value.
//
// A value that a later filing repeats has not been restated for any split in between, so it keeps
// its first date. A difference of share counts is never given, since a split may lie between the
// filings of the two totals.
func (r *report) isNew(v *fact) bool {
	if v.derived && v.unit == unitShares {
		return false
	}
	before, err := r.declared[v.name].Float64()
	if err != nil {
		return r.declared[v.name] != v.Value
	}
	now, err := v.Value.Float64()
	return err != nil || now != before
}

// appendDeclaration appends the entries of the report's next declaration.
func (r *report) appendDeclaration(rows []entry, s span, filed string, inherits bool) []entry {
	r.changed = false
	for _, name := range slices.Sorted(maps.Keys(r.values)) {
		e := entry{fact: r.values[name], span: s, filed: filed}
		if !inherits || r.isNew(e.fact) {
			e.value, r.declared[name] = e.fact.Value, e.fact.Value
		}
		rows = append(rows, e)
	}
	return rows
}

// entry is one value of a declaration.
type entry struct {
	fact  *fact
	span  span
	filed string
	value json.Number // "" = the declaration leaves it out
}

// declare applies the facts that were filed on one day, and returns a declaration of each report
// that they change. Unless a declaration inherits, it has the unchanged values too.
//
// Of the reports of one date, a screen takes the one that was declared last, and of those the last
// type in byte order. So the main report is declared again with any other report of its period.
func declare(facts []*fact, inherits bool) (rows []entry) {
	touched := map[int64]*period{}
	for _, v := range facts {
		p := v.period
		p.set(p.report(v.span), v)
		if r := p.reports[p.report(v.span)]; inherits && r.isNew(v) {
			r.changed = true // also if it equals a difference that was left out
		}
		touched[p.end] = p
		if p.after != nil { // its derived quarter depends on this period
			touched[p.after.end] = p.after
		}
	}
	for _, end := range slices.Sorted(maps.Keys(touched)) {
		p := touched[end]
		p.deriveQuarter()
		changed := false
		for _, r := range p.reports {
			changed = changed || r.changed
		}
		for _, s := range slices.Sorted(maps.Keys(p.reports)) {
			if r := p.reports[s]; r.changed || changed && s == p.main {
				rows = r.appendDeclaration(rows, s, facts[0].Filed, inherits)
			}
		}
	}
	return rows
}

func (p *period) set(s span, v *fact) {
	r := p.reports[s]
	if r == nil {
		r = &report{values: map[string]*fact{}, declared: map[string]json.Number{}}
		p.reports[s] = r
	}
	if old := r.values[v.name]; old == nil || old.Value != v.Value {
		r.changed = true
	}
	r.values[v.name] = v
}

// value returns the latest value of a concept in a report; nil = there is none.
func (p *period) value(s span, name string) *fact {
	if r := p.reports[s]; r != nil {
		return r.values[name]
	}
	return nil
}

// deriveQuarter computes the second or third quarter of the flows that are reported only for the
// year to date, as cash flows are, by subtracting the year to date of the previous period.
// Values per share are not subtracted, since the two totals may count different shares.
func (p *period) deriveQuarter() {
	if p.main != quarter || p.before == nil {
		return
	}
	for _, step := range [][2]span{{halfYear, quarter}, {nineMonths, halfYear}} {
		if p.reports[step[0]] == nil {
			continue
		}
		for name, total := range p.reports[step[0]].values {
			if own := p.value(quarter, name); own != nil && !own.derived || total.kind() != protocol.MeasureFlow || total.perShare() {
				continue
			}
			const slack = 7 // days by which filers differ on the start of one year
			earlier := p.before.value(step[1], name)
			if earlier == nil || earlier.span != step[1] || max(earlier.start-total.start, total.start-earlier.start) > slack {
				continue
			}
			if value, ok := difference(total.Value, earlier.Value); ok {
				v := *total
				v.Value, v.Start, v.derived = value, string(protocol.AppendDay(nil, (earlier.end+1)*protocol.SecondsPerDay)), true
				p.set(quarter, &v)
			}
		}
	}
}

// difference returns a - b, rounded to the decimals that they have.
func difference(a, b json.Number) (json.Number, bool) {
	x, errA := a.Float64()
	y, errB := b.Float64()
	if errA != nil || errB != nil {
		return "", false // the import rejects the fact itself
	}
	decimals := 0
	for _, v := range []float64{x, y} {
		_, fraction, _ := strings.Cut(strconv.FormatFloat(v, 'f', -1, 64), ".")
		decimals = max(decimals, len(fraction))
	}
	return json.Number(strconv.FormatFloat(x-y, 'f', decimals, 64)), true
}
