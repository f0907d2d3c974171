package sqldb

import (
	"context"
	"fmt"
	"strings"
)

// Key is a primary key, a unique index or a foreign key.
type Key struct {
	Columns []string
	Primary bool
	// Table and Target are what the last column of a foreign key refers to. Table is named as for
	// Statement; "" = the key is unique.
	Table, Target string
}

// The queries of keys return a row for each column: the key's name, whether it is primary, the
// column, and the table and column that it refers to.
const (
	postgresKeys = `
SELECT indexrelid, indisprimary, attname, '', '' FROM pg_index
JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1])
WHERE indrelid = %[1]s::regclass AND indisunique AND indpred IS NULL AND indexprs IS NULL
UNION ALL
SELECT c.oid, false, a.attname, confrelid::regclass::text, b.attname FROM pg_constraint c CROSS JOIN unnest(conkey, confkey) k(own, other)
JOIN pg_attribute a ON a.attrelid = conrelid AND a.attnum = own JOIN pg_attribute b ON b.attrelid = confrelid AND b.attnum = other
WHERE conrelid = %[1]s::regclass AND contype = 'f' AND conparentid = 0
ORDER BY 1, 3`
	mysqlKeys = `
SELECT concat(constraint_name, referenced_table_name IS NULL), constraint_name = 'PRIMARY', column_name, referenced_table_name,
  referenced_column_name
FROM information_schema.key_column_usage WHERE table_schema = %s AND table_name = %s ORDER BY 1, 3`
)

// Keys returns the keys of a table, which is named as for Statement.
func (d *Database) Keys(ctx context.Context, table string) (keys []Key, err error) {
	quoted, err := d.QuoteTable(table)
	if err != nil {
		return nil, err
	}
	sql := fmt.Sprintf(postgresKeys, Literal(quoted))
	if !d.postgres {
		parts, _ := splitTable(table) // QuoteTable has checked it
		names := []any{"database()"}
		for _, part := range parts {
			names = append(names, fmt.Sprintf("_utf8mb4 X'%x'", part)) // escapes depend on sql_mode
		}
		sql = fmt.Sprintf(mysqlKeys, names[len(names)-2:]...)
	}
	rows, err := d.Texts(ctx, sql)
	for i, row := range rows {
		if i == 0 || row[0] != rows[i-1][0] {
			keys = append(keys, Key{Primary: row[1] == "1"})
		}
		k := &keys[len(keys)-1]
		k.Columns, k.Table, k.Target = append(k.Columns, row[2]), d.TableName(row[3]), row[4]
	}
	return keys, err
}

// TableName quotes a name from MySQL's catalog where PostgreSQL does that itself.
func (d *Database) TableName(name string) string {
	if d.postgres || !strings.ContainsAny(name, `."`) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}
