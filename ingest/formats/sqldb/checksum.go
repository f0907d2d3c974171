package sqldb

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Sum is the checksum of some rows. It adds their hashes, so the order of the rows does not count,
// and equal rows do not cancel each other. The zero value is the checksum of no rows.
type Sum struct{ Rows, Hash uint64 }

// Plus returns the checksum of the rows of both checksums.
func (s Sum) Plus(other Sum) Sum { return Sum{s.Rows + other.Rows, s.Hash + other.Hash} }

// Checksummer has the database compute checksums of a table or query. A group is the rows whose key
// columns have the same bytes, and is named by those bytes in hexadecimal.
type Checksummer struct {
	// Ordered says that the query has an ORDER BY, which Select keeps.
	Ordered bool

	db                *Database
	from, group, hash string // SQL
	indexed           string // the key column, if a condition on it may use an index
}

var (
	lastOrderBy = regexp.MustCompile(`(?is)^.*\bORDER\s+BY\b(.*)$`)
	rowLimit    = regexp.MustCompile(`(?i)\b(LIMIT|FETCH)\b`)
	plainText   = regexp.MustCompile(`^[\w .:/^=&+-]+$`)
)

// IsPlain reports whether a text needs no escaping in a string constant of any SQL dialect.
func IsPlain(text string) bool { return plainText.MatchString(text) }

// NewChecksummer returns the checksummer of some columns of a table or, without one, of a query.
// added are further values. A row in which all are NULL has the hash that it has without them.
func (d *Database) NewChecksummer(table, query string, keys, values []Column, added ...Column) (c *Checksummer, err error) {
	c = &Checksummer{db: d, group: d.groupName(keys), hash: d.rowHash(values)}
	if len(added) > 0 {
		var tests []string
		for _, column := range added {
			tests = append(tests, d.Quote(column.Name)+" IS NOT NULL")
		}
		c.hash = fmt.Sprintf("CASE WHEN %s THEN %s ELSE %s END", strings.Join(tests, " OR "), d.rowHash(slices.Concat(values, added)), c.hash)
	}
	if len(keys) == 1 && keys[0].Kind <= Decimal {
		c.indexed = d.Quote(keys[0].Name)
	}
	if table != "" {
		c.from, err = d.QuoteTable(table)
		return c, err
	}
	order := lastOrderBy.FindStringSubmatch(query)
	c.Ordered = order != nil
	if c.Ordered && !d.postgres {
		c.indexed = "" // a temporary index would change the order

		// MariaDB drops the ORDER BY of a subquery without a LIMIT.
		if !rowLimit.MatchString(order[1]) {
			query += fmt.Sprint("\nLIMIT ", int64(math.MaxInt64))
		}
	}
	c.from = "(" + query + "\n)"
	return c, nil
}

// groupName returns SQL for the group of a row.
func (d *Database) groupName(keys []Column) string {
	form := "coalesce(hex(%s), '')"
	if d.postgres {
		form = "coalesce(encode(%s, 'hex'), '')"
	}
	parts := []string{"'.'"}
	for _, c := range keys {
		parts = append(parts, fmt.Sprintf(form, d.Bytes(d.Quote(c.Name))))
	}
	if len(keys) == 0 {
		parts = append(parts, "''")
	}
	return "concat_ws(" + strings.Join(parts, ", ") + ")"
}

// mysqlFloat prints a DOUBLE exactly. MySQL rounds a number whose text is long, so the rounding
// error follows such a text.
const mysqlFloat = "concat(%[1]s, ' ', if(abs(%[1]s) BETWEEN 1e-2 AND 1e15, 0, %[1]s - concat(%[1]s)))"

// rowHash returns SQL for an integer hash of a text that only equal rows share. It avoids MD5,
// which servers in FIPS mode and recent releases of MySQL lack.
func (d *Database) rowHash(columns []Column) string {
	parts := make([]string, len(columns))
	for i, c := range columns {
		parts[i] = d.Quote(c.Name)
	}
	if d.postgres {
		return "hashtextextended(ROW(" + strings.Join(parts, ", ") + `)::text COLLATE "C", 0)`
	}
	for i, c := range columns {
		text := d.Bytes(parts[i])
		switch c.Kind {
		case Float32, Float64:
			text = d.Bytes(fmt.Sprintf(mysqlFloat, "("+parts[i]+" + 0e0)")) // a FLOAT prints only six digits
		case Decimal, Local, Instant:
		default: // it may contain the separator
			text = "hex(" + text + ")"
		}
		parts[i] = "coalesce(" + text + ", 'null')"
	}
	return "CAST(conv(left(sha2(concat_ws(',', " + strings.Join(parts, ", ") + "), 256), 15), 16, 10) AS SIGNED)"
}

// Total returns the checksum of all rows. The result of its query is one row.
func (c *Checksummer) Total(ctx context.Context) (Sum, error) {
	sums, err := c.sums(ctx, "''", "")
	return sums[""], err
}

// Groups returns the checksum of each group.
func (c *Checksummer) Groups(ctx context.Context) (map[string]Sum, error) {
	return c.sums(ctx, c.group, " GROUP BY 1")
}

func (c *Checksummer) sums(ctx context.Context, group, clause string) (map[string]Sum, error) {
	rows, err := c.db.Texts(ctx, fmt.Sprintf("SELECT %s, count(*), sum(%s) FROM %s AS feed_source%s", group, c.hash, c.from, clause))
	if err != nil {
		return nil, err
	}
	sums := make(map[string]Sum, len(rows))
	hash, low := new(big.Int), new(big.Int).SetUint64(math.MaxUint64)
	for _, row := range rows {
		count, err := strconv.ParseUint(row[1], 10, 64)
		if _, ok := hash.SetString(cmp.Or(row[2], "0"), 10); err != nil || !ok {
			return nil, fmt.Errorf("the checksum %.40q of %.40q rows is not an integer", row[2], row[1])
		}
		sums[row[0]] = Sum{count, hash.And(hash, low).Uint64()}
	}
	return sums, nil
}

// SelectAll returns a query of all rows for Rows.Tally. An ORDER BY may follow it.
func (c *Checksummer) SelectAll() string {
	return fmt.Sprintf("SELECT feed_source.*, %s AS feed_group, %s AS feed_hash FROM %s AS feed_source", c.group, c.hash, c.from)
}

// Select is SelectAll for the rows of some groups.
func (c *Checksummer) Select(groups []string) string {
	if len(groups) == 0 {
		return c.SelectAll() + " WHERE 1 = 0"
	}
	among := func(texts []string) string { return " IN ('" + strings.Join(texts, "', '") + "')" }
	sql := c.SelectAll() + " WHERE " + c.group + among(groups)
	var keys []string
	for _, group := range groups {
		key, err := hex.DecodeString(group)
		if c.indexed == "" || err != nil || !IsPlain(string(key)) {
			return sql
		}
		keys = append(keys, string(key))
	}
	return sql + " AND " + c.indexed + among(keys)
}

// Tally removes the two columns that a query of a Checksummer adds. Each row is lent to add as it
// is read. end receives io.EOF or the error of the query, and returns the error for the reader.
func (r *Rows) Tally(add func(group string, row Sum, values [][]byte), end func(error) error) {
	fetch, n, group := r.fetch, len(r.Columns)-2, ""
	r.Columns = r.Columns[:n]
	r.fetch = func() ([][]byte, error) {
		values, err := fetch()
		if err != nil {
			return nil, end(err)
		}
		hash, err := strconv.ParseInt(string(values[n+1]), 10, 64)
		if err != nil {
			return nil, end(fmt.Errorf("the hash of a row: %w", err))
		}
		if group != string(values[n]) {
			group = string(values[n])
		}
		add(group, Sum{1, uint64(hash)}, values[:n])
		return values[:n], nil
	}
}

// Replay returns a result of count rows, whose values Rows.Tally has lent earlier.
func Replay(columns []Column, count int, row func(int) []string) *Rows {
	values, next := make([][]byte, len(columns)), 0
	return &Rows{Columns: columns, close: func() error { return nil }, fetch: func() ([][]byte, error) {
		if next == count {
			return nil, io.EOF
		}
		for i, value := range row(next) {
			values[i] = append(values[i][:0], value...)
		}
		next++
		return values, nil
	}}
}
