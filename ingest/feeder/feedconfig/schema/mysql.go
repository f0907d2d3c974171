package schema

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// The queries take a list of databases. They sort by hexadecimal IDs, because the collation of the
// catalog may not tell two names apart.
const (
	mysqlID     = "concat(hex(table_schema), '.', hex(table_name))"
	mysqlTables = "SELECT " + mysqlID + `, table_schema, table_name, hex(table_schema) = hex(database()) FROM information_schema.tables
WHERE table_schema IN (%s) AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 4 DESC, 1`
	mysqlColumns = "SELECT " + mysqlID + `, column_name,
  CASE WHEN data_type = 'timestamp' THEN 'timestamptz' WHEN column_type = 'bit(1)' THEN 'bool' WHEN data_type = 'bit' THEN 'int' ELSE data_type END,
  is_nullable = 'NO', character_maximum_length, 0, CASE data_type WHEN 'enum' THEN substr(column_type, 5) END
FROM information_schema.columns WHERE table_schema IN (%s) AND instr(extra, 'INVISIBLE') = 0 ORDER BY 1, ordinal_position`
	mysqlKeys = "SELECT " + mysqlID + `, index_name, column_name, '' FROM information_schema.statistics
WHERE table_schema IN (%s) AND non_unique = 0 ORDER BY 1, index_name <> 'PRIMARY', 2, seq_in_index`
	mysqlLinks = "SELECT " + mysqlID + `, constraint_name, column_name, concat(hex(referenced_table_schema), '.', hex(referenced_table_name)),
  referenced_column_name FROM information_schema.key_column_usage
WHERE table_schema IN (%s) AND referenced_table_name IS NOT NULL ORDER BY 1, 2, ordinal_position`
)

// lockTimeout limits the wait for a locked table.
const lockTimeout = 10 * time.Second

// readMySQL reads the database of the URL, and the tables of other databases that it refers to.
func (b *builder) readMySQL(ctx context.Context) error {
	databases := []string{"database()"}
	read := func(sql string) ([][]string, error) {
		return b.db.Texts(ctx, fmt.Sprintf(sql, strings.Join(databases, ", ")))
	}
	var links [][]string
	for known := 0; known < len(databases); {
		var err error
		if links, err = read(mysqlLinks); err != nil {
			return err
		}
		known = len(databases)
		for _, row := range links {
			name, _, _ := strings.Cut(row[3], ".")
			if literal := "_utf8mb4 X'" + name + "'"; !strings.HasPrefix(row[0], name+".") && !slices.Contains(databases, literal) {
				databases = append(databases, literal)
			}
		}
	}
	tables, err := read(mysqlTables)
	if err != nil {
		return err
	}
	for _, row := range reachable(tables, links) {
		if err := b.addMySQLTable(ctx, row); err != nil {
			return err
		}
	}
	columns, err := read(mysqlColumns)
	if err != nil {
		return err
	}
	b.addColumns(columns)
	keys, err := read(mysqlKeys)
	b.addKeys(keys)
	b.addLinks(links)
	return err
}

// reachable returns the tables of the URL's database, and the tables to which their links lead.
func reachable(tables, links [][]string) [][]string {
	wanted := map[string]bool{}
	for _, row := range tables {
		wanted[row[0]] = row[3] == yes
	}
	for grown := true; grown; {
		grown = false
		for _, row := range links {
			if wanted[row[0]] && !wanted[row[3]] {
				wanted[row[3]], grown = true, true
			}
		}
	}
	return slices.DeleteFunc(tables, func(row []string) bool { return !wanted[row[0]] })
}

// addMySQLTable tries a table first, because the catalog lists it for any privilege on any column.
func (b *builder) addMySQLTable(ctx context.Context, row []string) error {
	t := &Table{Name: b.db.TableName(row[2]), Bare: row[2], SQL: b.db.Quote(row[2])}
	if row[3] != yes {
		t.Name, t.SQL = b.db.TableName(row[1])+"."+t.Name, b.db.Quote(row[1])+"."+t.SQL
	}
	if !IsPrintable(t.SQL) {
		b.omit(t.Name, unprintable)
		return nil
	}
	t.NeedsQuery = !IsListable(t.Bare)
	_, err := b.db.TextsOf(ctx, sqldb.Query{SQL: "SELECT * FROM " + t.SQL + " LIMIT 0", Timeout: lockTimeout})
	if reason := sqldb.StatementFailure(err); reason != "" {
		b.omit(t.Name, reason)
		return nil
	}
	b.addTable(row[0], t)
	return err
}
