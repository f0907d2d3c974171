package screen

import "slices"

// key returns the computed key of a call to of(), or nil.
func (t *term) key() *term {
	if t.what == "of" && len(t.args) == 2 {
		return t.args[0]
	}
	return nil
}

// withoutKey returns a term without its computed key.
func (t *term) withoutKey() *term {
	if t.key() == nil {
		return t
	}
	return &term{what: t.what, args: t.args[1:]}
}

// suitsAsKey reports whether a term is a text or a set that does not come from a field of a report.
func (w *World) suitsAsKey(t *term) bool {
	if column := w.column(t, ""); column != nil {
		return w.suitsAsKey(column)
	}
	texts := t.withoutKey().args
	if t.what == "if" {
		texts = texts[1:]
	}
	return slices.Contains([]string{"", "text", "set"}, w.typ(t)) && !slices.Contains(reportFields, w.attribute(t)) &&
		!slices.ContainsFunc(texts, func(text *term) bool { return !w.suitsAsKey(text) })
}

// subjectOf returns the subject that a call to of() reads from a row, or nil.
func (r row) subjectOf(t *term) *Subject {
	if t.key() == nil {
		return r.world.Find(t.text)
	}
	switch key := r.eval(t.key()).(type) {
	case string:
		return r.world.Find(key)
	case []string:
		return r.world.Find(slices.Min(key))
	}
	return nil
}
