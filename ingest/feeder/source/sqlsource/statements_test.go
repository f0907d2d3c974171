package sqlsource

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

func TestStatements(t *testing.T) {
	const wrapped = "SELECT * FROM (SELECT 1 -- note\n) AS feed_source"
	query, instant := source.Relation{Query: "SELECT 1 -- note;\n"}, sqldb.Column{Name: "at", Kind: sqldb.Instant}
	for _, c := range []struct {
		scheme   string
		relation source.Relation
		query    source.Query
		want     string
	}{
		{"mysql", query, source.Query{}, "SELECT 1 -- note"},
		{"mysql", query, source.Query{NoRows: true}, wrapped + " LIMIT 0"},
		{"mysql", source.Relation{Table: "s.t", Columns: []string{"a", "a"}}, source.Query{NoRows: true}, "SELECT `a`, `a` FROM `s`.`t` LIMIT 0"},
		{"mysql", query, source.Query{Adjacent: []sqldb.Column{instant}}, wrapped + " ORDER BY `at`"},
		{"mysql", query, source.Query{Mark: &source.Mark{Column: instant, OnlyNull: true}}, wrapped + " WHERE `at` IS NULL ORDER BY `at`"},
		{"mysql", query, source.Query{Mark: &source.Mark{Column: instant, From: 60}},
			wrapped + " WHERE `at` IS NULL OR `at` >= '1970-01-01 00:01:00' ORDER BY `at`"},
		{"postgres", query, source.Query{Mark: &source.Mark{Column: instant, From: 60}},
			wrapped + ` WHERE "at" IS NULL OR "at" >= '1970-01-01 00:01:00+00' ORDER BY "at"`},
		{"postgres", query, source.Query{Filter: &source.Filter{DateColumn: "day", To: 86400, KeyColumn: "code", Keys: []string{"a", "b"}}},
			wrapped + ` WHERE "day" BETWEEN '1970-01-01' AND '1970-01-02' AND "code" IN ('a', 'b')`},
		{"postgres", query, source.Query{Filter: &source.Filter{KeyColumn: "code", Keys: []string{"a", "O'Neil"}}}, wrapped + " WHERE 1 = 1"},
	} {
		db, err := sqldb.Parse(c.scheme + "://app@db/market") // it is never read
		if err != nil {
			t.Fatal(err)
		}
		if got, err := New(db).(*server).statement(c.relation, c.query); err != nil || got != c.want {
			t.Errorf("got %q, %v; want %q", got, err, c.want)
		}
	}
}
