package propose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// maxDepth is the longest chain of links that is followed from the table of subjects.
const maxDepth = 5

// family is the table of subjects, and the tables that own its rows, such as issuers.
type family struct {
	table *schema.Table
	id    []*schema.Column
	paths map[*schema.Table][]*schema.Link // from the table to itself and to each owner

	feed      string // the name of the feed with the key id; "" = references are the keys of subjects
	doubt     string // the question whether these are the subjects; "" = none
	qualified bool   // keys are more than tickers
	zoneTag   string

	// These are the codes of currencies in the feed of subjects. Their SQL is "" if it lacks them.
	priceCurrency, reportingCurrency query.Expr
}

// findTable returns the table that the user names.
func findTable(tables []*schema.Table, name string) (*schema.Table, error) {
	var all, similar []string
	var found *schema.Table
	bare := func(name string) string { return strings.TrimPrefix(strings.ReplaceAll(name, `"`, ""), "public.") }
	for _, t := range tables {
		if bare(t.Name) == bare(name) {
			return t, nil
		}
		all = append(all, t.Name)
		if strings.EqualFold(t.Bare, name) || strings.EqualFold(bare(t.Name), bare(name)) {
			found, similar = t, append(similar, t.Name)
		}
	}
	switch len(similar) {
	case 0:
		return nil, fmt.Errorf("-subjects %q: no readable table has this name%s", name, suggest.Hint(name, slices.Values(all)))
	case 1:
		return found, nil
	}
	return nil, fmt.Errorf("-subjects %q: specify one of %q", name, similar)
}

// priceLink returns the link by which prices, or else other dated numbers, refer to their subjects.
// If wanted is not nil, the link leads there. nil = there is none.
func priceLink(tables []*schema.Table, wanted *schema.Table) (found *schema.Link) {
	var most []int
	for _, t := range tables {
		hasReports := best(t, colkind.Names("report-date"), isDate) != nil && !colkind.Words("entity").Ends(noun(t)) && !t.IsUnique(tickerOf(t))
		if t != wanted && (wanted != nil || isCalendar(t) || hasReports) {
			continue
		}
		links := linksTo(t, tables)
		// The reports of an issuer can go to each of its listings, but not the other way round.
		owned := slices.ContainsFunc(t.Links, func(up *schema.Link) bool {
			return up.To != t && slices.ContainsFunc(linksTo(up.To, tables), func(l *schema.Link) bool { return l.From != t && isDated(l.From) })
		})
		for _, l := range links {
			own, named := best(l.From, colkind.Names("subject-key"), canBeKey), tickerOf(t) != nil
			// A row that names its subject refers to something else, such as its exchange.
			elsewhere := own != nil && !own.Foreign && !named && (own == tickerOf(l.From) || !l.InKey())
			if slices.ContainsFunc(l.Targets, tellsTime) ||
				wanted == nil && (!isDated(l.From) && !named || elsewhere || colkind.Words("lookup").Ends(noun(t)) && hasTickers(tables)) {
				continue
			}
			score := []int{weigh(isDated(l.From), !colkind.Words("lookup").Ends(noun(t)), !colkind.Words("topic").Ends(noun(t)),
				closeOf(l.From) != nil, named,
				colkind.Words("entity").Ends(noun(t)), l.InKey(), owned), len(links), weigh(!l.From.IsUnique(l.Columns...))}
			if slices.Compare(score, most) > 0 {
				found, most = l, score
			}
		}
	}
	return found
}

// onlyClassifies reports whether a link may lead to a property of its rows, such as their currency.
// Being the only link of a table does not make it their subject.
func onlyClassifies(l *schema.Link) bool {
	oneSeries := l.From.Find(func(c *schema.Column) bool { return isDate(c) && l.From.IsUnique(c) }) != nil
	return !l.InKey() && tickerOf(l.To) == nil && !colkind.Names("subject-key").Has(noun(l.To)) &&
		(oneSeries || colkind.Words("lookup").Ends(noun(l.To)))
}

func hasTickers(tables []*schema.Table) bool {
	return slices.ContainsFunc(tables, func(t *schema.Table) bool { return tickerOf(t) != nil })
}

// newFamily finds the owners of a table among the tables with market data, the nearest first.
func newFamily(t *schema.Table, id []*schema.Column, tables []*schema.Table) *family {
	f := &family{table: t, id: id, paths: map[*schema.Table][]*schema.Link{t: nil}}
	for queue := []*schema.Table{t}; len(queue) > 0; queue = queue[1:] {
		path := f.paths[queue[0]]
		for _, l := range queue[0].Links {
			if !f.has(l.To) && len(path) < maxDepth && slices.Contains(tables, l.To) && isMainLink(l) && f.isOwner(l, tables) {
				f.paths[l.To] = append(slices.Clip(path), l)
				queue = append(queue, l.To)
			}
		}
	}
	return f
}

func (f *family) has(t *schema.Table) bool {
	_, found := f.paths[t]
	return found
}

// owns reports whether a link leads to an owner of the subjects.
func (f *family) owns(l *schema.Link) bool { return slices.Contains(f.paths[l.To], l) }

// isMainLink reports whether a link stands out among those between its tables, as issuer_id does
// beside guarantor_id.
func isMainLink(l *schema.Link) bool {
	weight := func(l *schema.Link) int { return weigh(linkName(l) == noun(l.To), l.InKey(), l.Required()) }
	return !slices.ContainsFunc(l.From.Links, func(other *schema.Link) bool { return other != l && other.To == l.To && weight(other) >= weight(l) })
}

// isOwner tells a parent that owns subjects from a parent that only classifies them.
func (f *family) isOwner(l *schema.Link, tables []*schema.Table) bool {
	switch name := noun(l.To); {
	case colkind.Words("related").In(linkName(l)) || isCalendar(l.To):
		return false
	case colkind.Words("entity").Ends(name) || name == "share_class" ||
		best(l.To, colkind.Names("entity-code"), canBeKey) != nil && !colkind.Words("venue").In(name):
		return true
	case colkind.Words("lookup").In(name):
		return false
	}
	return l.Required() && l.To.Find(isMarker) != nil ||
		slices.ContainsFunc(l.To.Links, func(up *schema.Link) bool { return colkind.Words("entity").Ends(noun(up.To)) }) ||
		slices.ContainsFunc(linksTo(l.To, tables), func(from *schema.Link) bool {
			return !f.has(from.From) && isDated(from.From) && f.linkOf(from.From) == nil
		})
}

// linkOf returns the link by which the rows of a table belong to the family, or nil.
func (f *family) linkOf(t *schema.Table) (found *schema.Link) {
	var most []int
	for _, l := range t.Links {
		if !f.has(l.To) {
			continue
		}
		if score := []int{weigh(l.InKey(), l.Columns[0].NotNull), -len(f.paths[l.To]), weigh(isMainLink(l))}; slices.Compare(score, most) > 0 {
			found, most = l, score
		}
	}
	return found
}

// reach joins the subjects to a source that has a link to the family, and returns their ID. It
// skips the link's table if the source has the columns that lead on.
func (f *family) reach(q *query.Query, from *query.Source, l *schema.Link) []query.Expr {
	own, path := from.Columns(l.Columns), f.paths[l.To]
	if len(path) == 0 && len(f.id) == 1 && slices.Equal(l.Targets, f.id) {
		return own
	}
	if n := len(path) - 1; n >= 0 && slices.Equal(l.Targets, path[n].Targets) {
		return f.descend(q, q.Join(path[n].From, path[n].Columns, own))
	}
	return f.descend(q, q.Join(l.To, l.Targets, own))
}

// descend joins the subjects to a source of the family, and returns their ID. Soft-deleted subjects
// are among them: they are hidden, and keep their reports.
func (f *family) descend(q *query.Query, s *query.Source) []query.Expr {
	for _, l := range slices.Backward(f.paths[s.Table]) {
		s = q.Join(l.From, l.Columns, s.Columns(l.Targets))
	}
	return s.Columns(f.id)
}
