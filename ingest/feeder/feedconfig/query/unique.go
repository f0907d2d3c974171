package query

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
)

// IsUnique reports whether keys show that no two rows share the values of some columns. The caller
// must know that none of these is NULL, since a unique index lets NULL repeat.
func (q *Query) IsUnique(identity []Expr) bool {
	p := proof{columns: map[string]bool{}, rows: map[*Source]bool{}}
	for _, e := range identity {
		p.columns[e.SQL] = true
	}
	sources := q.Select(identity...).Sources()
	for known := -1; known < len(p.columns)+len(p.rows); {
		known = len(p.columns) + len(p.rows)
		for _, s := range sources {
			p.extend(s)
		}
	}
	return len(p.rows) == len(sources)
}

// proof is what an identity determines. Every source in it has a row, because the identity reads
// the source and is not NULL.
type proof struct {
	columns map[string]bool // by their SQL
	rows    map[*Source]bool
}

func (p proof) knows(e Expr) bool { return p.columns[e.SQL] || p.rows[e.Source] }

func (p proof) extend(s *Source) {
	for _, pair := range s.equal {
		if p.knows(pair[0]) || p.knows(pair[1]) {
			p.columns[pair[0].SQL], p.columns[pair[1].SQL] = true, true
		}
	}
	unknown := func(c *schema.Column) bool { return !p.knows(s.Column(c)) }
	for _, k := range s.Table.Keys {
		if (k.Where == "" || slices.Contains(s.Holds, k.Where)) && !slices.ContainsFunc(k.Columns, unknown) {
			p.rows[s] = true
		}
	}
}
