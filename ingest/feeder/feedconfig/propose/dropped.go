package propose

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// nameDropped names the columns of some tables that no section reads or names. Each table gets one
// comment, in the section that is closest to it.
func nameDropped(tables []*schema.Table, sections []*section) {
	var known []*schema.Column
	for _, s := range sections {
		known = append(known, s.explained...)
		if slices.ContainsFunc(s.keys(), func(k setting) bool { return k.key == "ignore" }) {
			known = append(known, s.table().Columns...)
		}
		for _, part := range s.parts() {
			known = append(known, part.q.ColumnsRead()...)
		}
	}
	for _, t := range tables {
		for _, l := range t.Links {
			known = append(known, l.Targets...)
		}
	}
	isKnown := map[*schema.Column]bool{}
	for _, c := range known {
		isKnown[c] = true
	}
	for _, t := range tables {
		dropped := roles.Keep(t.Columns, func(c *schema.Column) bool { return !isKnown[c] })
		readers := roles.Prefer(roles.Keep(sections, func(s *section) bool { return s.reaches(t) }),
			func(s *section) bool { return s.table() == t || s.quotes != nil && s.quotes.table() == t })
		if len(dropped) > 0 && len(readers) > 0 {
			readers[0].note("These columns of %s are not fed: %s.", t.Name, columnNames(dropped))
		}
	}
}

// reaches reports whether a section reads a table, or a table that refers to it.
func (s *section) reaches(t *schema.Table) bool {
	return slices.ContainsFunc(s.parts(), func(part *section) bool {
		return slices.ContainsFunc(part.q.Sources(), func(source *query.Source) bool {
			return source.Table == t || slices.ContainsFunc(source.Table.Links, func(l *schema.Link) bool { return l.To == t })
		})
	})
}
