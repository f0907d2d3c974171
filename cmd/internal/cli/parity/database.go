package parity

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb"
)

type row = sqlitedb.LegacyRow

// subject has the rows of one key.
type subject struct {
	key  string
	rows []*row // newest first; rows of one date are in the order of the database

	// An import keeps the last attributes in the order of the database. An empty name counts only
	// if no row has another.
	name, category string
	hasName        bool
	topics         []string // An import adds up the topics of all rows.
}

// database is a database of the legacy server in memory.
type database struct {
	subjects []*subject // ordered by key
	byKey    map[string]*subject
	topics   []string
}

const defaultCategory = "stock"

func newDatabase(rows []row) (*database, error) {
	if len(rows) == 0 {
		return nil, errors.New("the database has no rows, so there is nothing to compare")
	}
	d := &database{byKey: map[string]*subject{}}
	for i := range rows {
		r := &rows[i]
		s := d.byKey[r.Subject]
		if s == nil {
			s = &subject{key: r.Subject, name: r.Subject, category: defaultCategory}
			d.byKey[s.key] = s
		}
		s.rows = append(s.rows, r)
		if r.Name.Valid && (r.Name.String != "" || !s.hasName) {
			s.name, s.hasName = r.Name.String, r.Name.String != ""
		}
		s.category = cmp.Or(r.Category.String, s.category)
		if topic := r.Topic.String; topic != "" && !slices.Contains(s.topics, topic) {
			s.topics = append(s.topics, topic)
		}
	}
	topics := map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(d.byKey)) {
		s := d.byKey[key]
		slices.SortStableFunc(s.rows, func(a, b *row) int { return cmp.Compare(b.ReportDate, a.ReportDate) })
		d.subjects = append(d.subjects, s)
		for _, topic := range s.topics {
			topics[topic] = true
		}
	}
	d.topics = slices.Sorted(maps.Keys(topics))
	return d, nil
}
