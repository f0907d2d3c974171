package propose

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// prove comments the section out unless every row has a date, and no two rows share an identity.
func (r *reports) prove() {
	if colkind.Names("period-part").Has(r.date.name) && r.date.Class == schema.Integer && (r.get("report-type") != "" && !r.annual ||
		len(r.matching(func(f field) bool { return colkind.Names("period-part").Has(f.name) })) > 0) {
		r.ask("%s is only a part of a period's name. On which day does each period end?", r.date.name)
	}
	r.provePresent(r.date)
	if !r.enabled() {
		return
	}
	// The subject and the date are present by now. NULL in any other column escapes a unique index.
	dateAt := slices.IndexFunc(r.identity, func(e query.Expr) bool { return e.SQL == r.date.SQL })
	present := slices.Clone(r.identity[:dateAt+1])
	for _, e := range r.identity[dateAt+1:] {
		if !r.q.IsUnique(present) && r.probes.Nulls(r.q, e).RuledOut() {
			present = append(present, e)
		}
	}
	if r.q.IsUnique(present) || r.q.IsUnique(append(present, r.keepLatestRevision()...)) {
		return
	}
	identity, others := roles.Join(r.identity, ", ", func(e query.Expr) string { return e.Column.Name }), r.otherKeyFields()
	switch finding := r.probes.Duplicates(r.q, r.identity...); {
	case finding.Found && others != "":
		r.ask("rows of %s share %s, and its key also has %s. Which of these rows should be fed?", r.table().Name, identity, others)
	case finding.Found:
		r.ask("rows of %s share %s. Which of these rows should be fed?", r.table().Name, identity)
	case finding.Doubt != "":
		r.ask("no key of %s covers %s, and the data cannot tell (%s). Is there at most one row for these?", r.table().Name, identity, finding.Doubt)
	case others != "":
		r.check("no rows share %s now, but the key also has %s. Rows that do will make the feed degraded.", identity, others)
	default:
		r.note("No rows share %s now. A unique index would keep it so.", identity)
	}
}

// provePresent comments the section out unless every row has a date.
func (r *rows) provePresent(date field) {
	switch finding := r.probes.Nulls(r.q, date.Expr); {
	case finding.Found:
		r.ask("some rows of %s have no %s. Should they be left out, as here?", r.table().Name, date.name)
		r.q.Where = append(r.q.Where, query.Format("%s IS NOT NULL", date.Expr))
	case finding.Doubt != "":
		r.ask("%s of %s may be NULL, and the data cannot tell (%s). Does every row have it?", date.name, r.table().Name, finding.Doubt)
	}
}

// otherKeyFields names the unused fields by which a key tells rows apart.
func (r *reports) otherKeyFields() string {
	return fieldNames(r.matching(func(f field) bool {
		alone := r.table().IsUnique(f.via) || r.header != nil && r.header.Table.IsUnique(f.via)
		used := slices.ContainsFunc(r.identity, func(e query.Expr) bool { return e.SQL == f.SQL })
		return f.keyed && !used && !alone && f.via != r.date.via && !isRevision(f.via)
	}))
}

// keepLatestRevision leaves out a row if a higher revision was published no later. Restatements of
// other times stay. It returns the column of revisions, which the identity then determines.
func (r *reports) keepLatestRevision() []query.Expr {
	s := r.q.Base
	if !slices.Contains(s.Table.Columns, r.date.via) {
		s = r.header
	}
	at := slices.IndexFunc(s.Table.Keys, func(k schema.Key) bool { return len(k.Columns) > 1 && slices.ContainsFunc(k.Columns, isRevision) })
	if at < 0 || r.declared != nil && (r.declared.Source != s || !sortsByTime(r.declared.Column)) {
		return nil
	}
	key, newer := s.Table.Keys[at].Columns, r.q.Use(s.Table)
	revision := key[slices.IndexFunc(key, isRevision)]
	if !revision.NotNull {
		return nil
	}
	var same []query.Expr
	for _, c := range key {
		if c != revision {
			same = append(same, query.Format("%s = %s", newer.Column(c), s.Column(c)))
		}
	}
	replaces := append(r.alive(newer), query.Format("%s > %s", newer.Column(revision), s.Column(revision)))
	if d := r.declared; d != nil {
		layout := "%s < %s + INTERVAL '1' SECOND" // declare dates are stored in whole seconds
		if d.Class == schema.Date || d.Column.Dates != nil {
			layout = "%s <= %s"
		}
		if !d.NotNull() {
			layout = "(" + layout + ") IS NOT FALSE"
		}
		replaces = append(replaces, query.Format(layout, newer.Column(d.Column), d.Expr))
		r.note("Restatements are kept. Of two revisions that were published at once, the higher counts.")
	} else {
		r.note("Only the highest revision is fed, since no column says when a revision was published.")
	}
	r.q.Where = append(r.q.Where, query.Format("NOT EXISTS (SELECT 1 FROM %s\n WHERE %s\n AND %s)",
		query.Expr{SQL: s.Table.SQL + " " + newer.Alias}, query.List(same, " AND "), query.List(replaces, " AND ")))
	return []query.Expr{s.Column(revision)}
}
