package propose

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// isAction reports whether the rows may be corporate actions that can be cancelled.
func (r *reports) isAction() bool {
	return colkind.Words("ex-date").In(r.date.name) || colkind.Words("event").In(r.table().Bare) && closeOf(r.table()) == nil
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
		case isLiveFlag(c):
			r.q.Where = append(r.q.Where, query.Format("%s NOT IN ('false', '0', 'n', 'no', 'f')", r.lowerText(source.Column(c))))
		case c.Class != schema.Number && mayMark && !isRead:
			r.askIfCancelled(c.Name, source.Column(c), r.probes.Values(r.q, r.lowerText(source.Column(c))).Texts)
		}
	}
}

// isLiveFlag reports whether a column says that an action is in force.
func isLiveFlag(c *schema.Column) bool { return !c.Class.IsTime() && marks(c, colkind.Words("live")) }

// maxStates bounds the values of a status that a question offers.
const maxStates = 10

// askIfCancelled asks which of some values of a column marks cancelled actions. If all rows have
// the same value, none does.
func (r *reports) askIfCancelled(name string, e query.Expr, unknown []string) {
	text := r.lowerText(e)
	if values := r.probes.Values(r.q, text); len(values.Texts) == 0 || len(values.Texts) == 1 && !values.Blank {
		r.check("actions are fed whatever %s is. If a later value means cancelled, filter it in a query.", name)
		return
	}
	var answers []answer
	for _, label := range roles.Keep(unknown[:min(len(unknown), maxStates)], isPlainLabel) {
		answers = append(answers, answer{query.Format("%s IN (%s)", text, literalsOf([]string{label})), "this value does"})
	}
	question := fmt.Sprintf("%s has the values %.40q. Which of them mean that an action is cancelled?", name, unknown[:min(len(unknown), maxStates)])
	r.q.Where = append(r.q.Where, query.Format("%s IS NOT TRUE", r.askPart("cancelled", question, "none does", answers...)))
}

// plainLabel is compiled at its first use, because that takes milliseconds.
var plainLabel = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\pL\pN _./()-]{1,60}$`) })

// isPlainLabel reports whether a value is the same literal in every SQL dialect.
func isPlainLabel(label string) bool { return plainLabel().MatchString(label) }

func saysCancelled(label string) bool {
	return colkind.Words("cancelled").In(label) && !colkind.Words("negation").In(label) && isPlainLabel(label)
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
		r.q.Where = append(r.q.Where, query.Format("%s NOT IN (%s)", r.lowerText(f.Expr), literalsOf(cancelled)))
	}
	if !isState && len(cancelled) > 0 {
		r.check("rows whose %s is %q are left out. If they cancel other rows, filter those too in a query.", f.name, cancelled[0])
	} else if isState && (len(unknown) > 0 || len(labels) == 0 && !f.isText()) {
		r.askIfCancelled(f.name, f.Expr, unknown)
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
