package propose

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// canSayDeleted reports whether a column is an enum or a status that has the value deleted.
func (s *section) canSayDeleted(t *schema.Table, c *schema.Column) bool {
	labels := c.Labels
	if labels == nil && isText(c) && colkind.Words("status").Ends(c.Name) {
		q := query.New(s.q.DB, t)
		labels = s.probes.Values(q, q.Base.Column(c)).Texts
	}
	return slices.ContainsFunc(labels, func(label string) bool { return strings.EqualFold(label, "deleted") })
}

// isMarker reports whether a column says that its row is deleted.
func isMarker(c *schema.Column) bool { return marks(c, colkind.Words("deleted")) }

func marks(c *schema.Column, state colkind.WordSet) bool {
	return state.Only(c.Name, colkind.Words("marker-filler")) && !c.Foreign
}

// alive returns the conditions that leave out the soft-deleted rows of a source. They hold for the
// NULLs of a LEFT JOIN.
func (s *section) alive(source *query.Source) (conditions []query.Expr) {
	for _, c := range source.Table.Columns {
		if s.canSayDeleted(source.Table, c) {
			conditions = append(conditions, query.Format("lower(coalesce(%s, '')) <> 'deleted'", s.q.Text(source.Column(c))))
		} else if isMarker(c) || s.isWithdrawal(c) {
			conditions = append(conditions, s.unmarked(source, c)...)
		}
	}
	return conditions
}

// unmarked returns the condition that a flag or a time of removal is not set, or else asks.
func (s *section) unmarked(source *query.Source, c *schema.Column) []query.Expr {
	e, name := source.Column(c), schema.AfterDot(s.q.DB, c.Name)
	switch {
	case c.Class == schema.Boolean:
		if c.NotNull {
			source.Holds = append(source.Holds, "(NOT "+name+")", "("+name+" = false)")
		}
		return []query.Expr{query.Format("%s IS NOT TRUE", e)}
	case c.Type().IsNumber():
		return []query.Expr{query.Format("coalesce(%s, 0) = 0", e)}
	case c.Type() == schema.Text:
		return []query.Expr{query.Format("lower(coalesce(%s, '')) IN ('', '0', 'n', 'no', 'f', 'false')", s.q.Text(e))}
	case c.NotNull:
		s.ask("%s.%s is never NULL. Which value marks the rows that are not deleted?", source.Table.Name, c.Name)
		return nil
	}
	source.Holds = append(source.Holds, "("+name+" IS NULL)")
	return []query.Expr{query.Format("%s IS NULL", e)}
}

// filter leaves out the soft-deleted rows of a source.
func (s *section) filter(source *query.Source) {
	for _, e := range s.alive(source) {
		if !slices.ContainsFunc(s.q.Where, func(other query.Expr) bool { return other.SQL == e.SQL }) {
			s.q.Where = append(s.q.Where, e)
		}
	}
}

func (s *section) isWithdrawal(c *schema.Column) bool {
	return s.withdraws && c.Class != schema.Number && marks(c, colkind.Words("withdrawn"))
}

// retiredColumn returns a column that may or may not mark soft deletes, or nil.
func retiredColumn(t *schema.Table) *schema.Column {
	return t.Find(func(c *schema.Column) bool { return marks(c, colkind.Words("retired")) })
}

func (s *section) checkRetired(t *schema.Table) {
	if c := retiredColumn(t); c != nil && !s.isWithdrawal(c) {
		s.check("rows are fed whatever %s.%s is. If it marks mistakes, and not delistings, filter it in a query.", t.Name, c.Name)
	}
}
