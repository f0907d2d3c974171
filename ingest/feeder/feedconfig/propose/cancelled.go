package propose

import (
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// isAction reports whether the rows are splits, dividends or other corporate actions.
func (r *reports) isAction() bool {
	return r.hasEvents() || colkind.Words("ex-date").In(r.date.name) || colkind.Words("event").In(r.table().Bare) && closeOf(r.table()) == nil
}

// leaveOutCancelled filters the actions that a status, a kind or a flag of a source marks as
// cancelled. They change no price, so they would falsify all returns across their day. It asks
// about a column that may mark them in a way that it cannot read.
func (r *reports) leaveOutCancelled(source *query.Source) {
	for _, c := range source.Table.Columns {
		name := colkind.Stem(c.Name)
		isState := colkind.Words("action-status").Ends(name)
		isRead := c == r.date.via || c == retiredColumn(source.Table)
		mayMark := colkind.Words("cancelled").In(c.Name) || !c.Class.IsTime() && marks(c, colkind.Words("in-force"))
		switch {
		case isMarker(c) || r.isWithdrawal(c): // The filter of soft deletes has these.
		case c.Class != schema.Number && marks(c, colkind.Words("cancelled")):
			r.q.Where = append(r.q.Where, r.unmarked(source, c)...)
		case isState || colkind.Words("kind").Ends(name) && (isText(c) || source.Table.LinkOf(c) != nil):
			r.filterStates(r.resolve(source, c), isState)
		case c.Class != schema.Number && mayMark && !isRead:
			r.check("actions are fed whatever %s is. If it tells cancelled actions from the others, filter it in a query.", c.Name)
		}
	}
}

// plainLabel matches the values that are the same literal in every SQL dialect.
var plainLabel = regexp.MustCompile(`^[\pL\pN _./()-]{1,60}$`)

func saysCancelled(label string) bool {
	return colkind.Words("cancelled").In(label) && !colkind.Words("negation").In(label) && plainLabel.MatchString(label)
}

// filterStates leaves out the rows whose value in a field says that they are cancelled. isState is
// false for a kind of action, whose other values need no review.
func (r *reports) filterStates(f field, isState bool) {
	labels := f.Column.Labels
	if labels == nil {
		labels = r.probes.Values(r.q, f.Expr).Texts
	}
	cancelled := roles.Keep(labels, saysCancelled)
	unknown := roles.Keep(labels, func(label string) bool {
		return !saysCancelled(label) && !colkind.Words("in-force").Has(strings.ToLower(label)) && !strings.EqualFold(label, "deleted")
	})
	// A status in words may say "cancelled" tomorrow, although no row does today.
	if isState && f.isText() && f.Column.Labels == nil && (len(labels) == 0 || len(unknown) < len(labels)) {
		cancelled = append(cancelled, colkind.Words("usual-cancelled")...)
	}
	if len(cancelled) > 0 {
		r.q.Where = append(r.q.Where, query.Format("lower(trim(coalesce(%s, ''))) NOT IN (%s)", r.q.Text(f.Expr), literalsOf(cancelled)))
	}
	if !isState && len(cancelled) > 0 {
		r.check("rows whose %s is %q are left out. If they cancel other rows, filter those too in a query.", f.name, cancelled[0])
	} else if isState && len(unknown) > 0 {
		r.check("actions whose %s is one of %.40q are fed. If such a value means cancelled, filter it in a query.", f.name, unknown[:min(len(unknown), 20)])
	} else if isState && len(labels) == 0 && !f.isText() {
		r.check("actions are fed whatever %s is. If a value means cancelled, filter it in a query.", f.name)
	}
}

// literalsOf returns an SQL list of some plain labels, in lower case.
func literalsOf(labels []string) query.Expr {
	var literals []string
	for _, label := range labels {
		literals = append(literals, "'"+strings.ToLower(strings.TrimSpace(label))+"'")
	}
	slices.Sort(literals)
	return query.Expr{SQL: strings.Join(slices.Compact(literals), ", ")}
}
