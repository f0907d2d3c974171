package screen

// This file applies the limits of age to values (docs/reference/as-of.md, Overdue values).

// overdue reports whether the current report of the row there, at which r enters a table, is too
// old.
func (r row) overdue(there row) bool {
	if there.table == "" || r.anyAge || r.world.FirstTimely == nil {
		return false
	}
	if r.world.HoldsEstimates != nil && r.world.HoldsEstimates(there.table) {
		return false
	}
	from := r.day
	switch {
	case r.atStep:
	case r.stepped:
		from = r.world.AgesFrom(there.table, nil)
	default:
		from = r.world.AgesFrom(there.table, r.subject)
	}
	return there.report.Day < r.world.FirstTimely(there.table, from, there.history)
}

// readsOverdue reports whether a name of an indicator is missing because its report, that of the
// row there, is overdue. The function whose clock the table is has tested its step 0 instead.
func (r row) readsOverdue(name *term, there row) bool {
	if name.span.n > 0 && r.mistake != "within does not lift the limit" || r.mistake == "overdue values are read" {
		return false
	}
	return there.table != r.table && r.overdue(there)
}

// startsOverdue reports whether a function over time is missing because its step 0, zero, is
// overdue.
func (r row) startsOverdue(t *term, zero row) bool {
	if t.last || zero.report == nil || zero.table == r.table || r.mistake == "an overdue step 0 is read" {
		return false
	}
	lifts := func(name *term) bool {
		return name.what == "name" && name.span.n > 0 && r.world.table(name.table) == zero.table
	}
	return !r.world.has(t, lifts) && r.overdue(zero)
}

// countsReports reports whether a span counts the reports of the stepped table, and not calendar
// time.
func (r row) countsReports(s span) bool {
	ofEvents := r.world.HoldsEvents != nil && r.cadence() == Daily && r.world.HoldsEvents(r.table)
	return s.unit == "d" && (!ofEvents || r.mistake == "d counts events")
}

// markEvents makes each window without every over a table of events a window with last, except for
// the exponential means and for the function last with days. Inner windows come first, because they
// decide the clocks of those around them.
func (w *World) markEvents(t *term) {
	for _, arg := range t.args {
		w.markEvents(arg)
	}
	isCalendar := t.isWindow() && t.every.n == 0 && t.what != "ema" && t.what != "rma" && (t.what != "last" || t.span.unit != "d")
	if isCalendar && w.HoldsEvents != nil && w.HoldsEvents(w.finest(t)) {
		t.last = true
	}
}

// UsesUniverse reports whether an expression has a function of the universe.
func (w *World) UsesUniverse(e *Expression) bool { return w.usesUniverse(e.root) }
