package screen

import "strings"

// memo has the values of the functions over time within one evaluation for one subject. Nested
// windows meet the same call at the same row many times, and would otherwise take time exponential
// in their depth. The key is the call and the whole row, so the memo relies on no rule of the
// language.
type memo map[callAtRow]any

type callAtRow struct {
	call *term
	row  rowKey
}

// rowKey is a row in a form that == can compare.
type rowKey struct {
	place
	newest       *Report // With reports, and the table and cut of place, it identifies the history.
	reports      int
	quarterKinds string
	origin       any // This is the rowKey of the origin, or nil.
}

func (r row) asKey() rowKey {
	key := rowKey{place: r.place, reports: len(r.history), quarterKinds: strings.Join(r.quarterKinds, " ")}
	if len(r.history) > 0 {
		key.newest = r.history[0]
	}
	if r.origin != nil {
		key.origin = r.origin.asKey()
	}
	return key
}

// overTimeOnce is overTime, which it calls once for each call and row.
func (r row) overTimeOnce(t *term) any {
	if !r.atStep { // Only the steps of an enclosing function repeat a call.
		return r.overTime(t)
	}
	key := callAtRow{t, r.asKey()}
	value, ok := r.memo[key]
	if !ok {
		value = r.overTime(t)
		r.memo[key] = value
	}
	return value
}
