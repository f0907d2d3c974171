package memory

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

var seed = maphash.MakeSeed()

// table is a stored table, or the copy that a query narrows.
type table struct {
	columns []sqldb.Column
	rows    [][]string
}

func (t *table) field(name string) int {
	return slices.IndexFunc(t.columns, func(c sqldb.Column) bool { return c.Name == name })
}

// project returns a copy with some columns; nil = all.
func (t *table) project(names []string) (table, error) {
	if names == nil {
		for _, c := range t.columns {
			names = append(names, c.Name)
		}
	}
	result := table{rows: make([][]string, len(t.rows))}
	for _, name := range names {
		at := t.field(name)
		if at < 0 {
			return table{}, fmt.Errorf("there is no column %q", name)
		}
		result.columns = append(result.columns, t.columns[at])
		for i, row := range t.rows {
			result.rows[i] = append(result.rows[i], row[at])
		}
	}
	return result, nil
}

// text joins some cells of a row, so that only equal cells give equal texts.
func (t *table) text(row []string, columns []sqldb.Column) (text string) {
	for _, c := range columns {
		text += strconv.Quote(row[t.field(c.Name)])
	}
	return text
}

func (t *table) hash(row []string, of source.Checksum) uint64 {
	text := t.text(row, of.Values)
	if slices.ContainsFunc(of.Added, func(c sqldb.Column) bool { return row[t.field(c.Name)] != "" }) {
		text += t.text(row, of.Added)
	}
	return maphash.String(seed, text)
}

func (t *table) keep(test func(row []string) bool) {
	t.rows = slices.DeleteFunc(t.rows, func(row []string) bool { return !test(row) })
}

func (t *table) filter(f *source.Filter) {
	if at := t.field(f.DateColumn); at >= 0 {
		t.keep(func(row []string) bool { return row[at] >= times.Format(f.From) && row[at] <= times.Format(f.To) })
	}
	if at := t.field(f.KeyColumn); at >= 0 {
		t.keep(func(row []string) bool { return slices.Contains(f.Keys, row[at]) })
	}
}

func (t *table) keepMarked(m *source.Mark) {
	at := t.field(m.Column.Name)
	mark := func(row []string) int64 {
		n, _ := strconv.ParseInt(row[at], 10, 64) // NULL sorts as 0
		return n
	}
	t.keep(func(row []string) bool { return row[at] == "" || !m.OnlyNull && mark(row) >= m.From })
	slices.SortStableFunc(t.rows, func(a, b []string) int { return cmp.Compare(mark(a), mark(b)) })
}

func (t *table) tally(of *source.Tally) {
	t.keep(func(row []string) bool { return of.All || slices.Contains(of.Groups, t.text(row, of.Keys)) })
	for i, row := range t.rows {
		t.rows[i] = append(row, t.text(row, of.Keys), strconv.FormatInt(int64(t.hash(row, of.Checksum)), 10))
	}
	t.columns = append(t.columns, sqldb.Column{Name: "group"}, sqldb.Column{Name: "hash", Kind: sqldb.Decimal})
}
