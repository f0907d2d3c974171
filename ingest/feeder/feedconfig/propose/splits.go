package propose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// namesSplits reports whether the name of a table says that its rows are splits.
func namesSplits(t *schema.Table) bool {
	return strings.Contains(colkind.Fold(t.Bare), "split") && closeOf(t) == nil
}

// terms are the numbers of an action from which its ratio follows: one number, or two that are
// divided.
type terms struct {
	name              string
	quotient, inverse query.Expr
	columns           []*schema.Column
	single            query.Expr // This is the only number. Its SQL is "" if there are two.
	directed          bool       // The names say that the quotient is new shares by old shares.
}

func (t *terms) isSingle() bool { return t.single.SQL != "" }

// divide divides in fractions even if both sides are integers. It is NULL if the divisor is 0.
func divide(dividend, divisor query.Expr) query.Expr {
	return query.Format("1e0 * %s / nullif(%s, 0)", dividend, divisor)
}

func (r *reports) number(c *schema.Column) query.Expr { return query.Number(r.q.Base.Column(c)) }

func (r *reports) singleTerms(c *schema.Column) *terms {
	e := r.number(c)
	return &terms{name: c.Name, quotient: e, inverse: reciprocal(e), columns: []*schema.Column{c}, single: e}
}

func (r *reports) pairTerms(a, b *schema.Column) *terms {
	x, y, order := r.number(a), r.number(b), colkind.Words("share-order")
	return &terms{name: a.Name + " and " + b.Name, quotient: divide(x, y), inverse: divide(y, x), columns: []*schema.Column{a, b},
		directed: order.In(a.Name) && order.In(b.Name)}
}

// findTerms returns the ways in which the table may state ratios, the most explicit first.
func (r *reports) findTerms() (all []*terms) {
	t := r.table()
	values := roles.Keep(valuesOf(t), func(c *schema.Column) bool { return c.Class != schema.Boolean })
	if after, before := shareCounts(t); after != nil && before != nil {
		all = append(all, r.pairTerms(after, before))
		values = roles.Keep(values, func(c *schema.Column) bool { return c != after && c != before })
	}
	ratios := roles.Keep(values, func(c *schema.Column) bool {
		return colkind.Words("ratio").In(c.Name) && !colkind.Words("other-ratio").In(c.Name)
	})
	if len(all)+len(ratios) == 0 && namesSplits(t) && len(values) <= 2 {
		ratios = values
	}
	if len(ratios) == 2 && effectOf(ratios[0].Name) == effectOf(ratios[1].Name) &&
		len(r.probes.Present(r.q, r.number(ratios[0]), r.number(ratios[1]))) > 0 {
		all, ratios = append(all, r.pairTerms(ratios[0], ratios[1])), nil
	}
	for _, c := range ratios {
		all = append(all, r.singleTerms(c))
	}
	for _, c := range t.Columns {
		if written := r.writtenTerms(c); written != nil {
			all = append(all, written)
		}
	}
	return all
}

// writtenRatio matches ratios such as 2:1 and 3-for-2, and captures the separator.
var writtenRatio = regexp.MustCompile(`^[\d.]+ *(:|/|-for-|for|-) *[\d.]+$`)

// mayWriteRatios reports whether a column may have ratios as text.
func mayWriteRatios(c *schema.Column) bool { return isText(c) && colkind.Words("ratio").In(c.Name) }

// writtenTerms returns nil unless all texts of a column are ratios with one separator.
func (r *reports) writtenTerms(c *schema.Column) *terms {
	if !mayWriteRatios(c) {
		return nil
	}
	e, separator := r.q.Base.Column(c), ""
	for _, text := range r.probes.Values(r.q, e).Texts {
		match := writtenRatio.FindStringSubmatch(text)
		if match == nil || cmp.Or(separator, match[1]) != match[1] {
			return nil
		}
		separator = match[1]
	}
	if separator == "" {
		return nil
	}
	x, y := r.q.NumbersAround(e, separator)
	return &terms{name: c.Name, quotient: divide(x, y), inverse: divide(y, x), columns: []*schema.Column{c}}
}

// shareCounts returns the columns with the shares after and before a split. Either may be nil.
func shareCounts(t *schema.Table) (after, before *schema.Column) {
	return shareCount(t, colkind.Words("new-share")), shareCount(t, colkind.Words("old-share"))
}

// shareCount returns the only column with the shares on one side of a split, or nil. Prices and
// face values do not count, since they change by the inverse of the ratio.
func shareCount(t *schema.Table, side colkind.WordSet) *schema.Column {
	found := roles.Keep(valuesOf(t), func(c *schema.Column) bool { return side.Only(c.Name, colkind.Words("share-filler")) })
	if len(found) != 1 {
		return nil
	}
	return found[0]
}

// orderFeeds makes the feeds of prices come after those of splits.
func orderFeeds(sections []*section) {
	for _, s := range sections {
		if !s.hasBars() {
			continue
		}
		leaders := roles.Keep(sections, func(other *section) bool { return other.hasSplits && other.enabled() })
		s.set("after", roles.Join(leaders, ", ", func(other *section) string { return other.name }), "a price never arrives before its split")
		for _, leader := range leaders {
			// A polled feed cannot wait for a stream.
			if leader.q.DB.IsPostgres() && !s.replicates() && leader.replicates() {
				leader.polled = true
				leader.set("poll", pollInterval, "")
			}
		}
	}
}

// hasBars reports whether the section feeds daily prices.
func (s *section) hasBars() bool {
	isPrice := func(c *schema.Column) bool { return c != nil && s.hasOutput(c.Name) }
	return s.enabled() && s.get("cadence") == "day" && !s.hasSplits && s.rates == nil &&
		slices.ContainsFunc([]*schema.Column{closeOf(s.table()), lastOf(s.table())}, isPrice)
}
