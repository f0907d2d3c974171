package schema

import "context"

// postgresTables omits the tables of extensions, and children that only hold rows of their parent.
const postgresTables = `
SELECT c.oid, c.oid::regclass::text, nspname, relname,
  has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'), row_security_active(c.oid)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'p') AND NOT relispartition AND nspname !~ '^(pg_|_timescaledb_|information_schema$)'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
  AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attinhcount = 0)
ORDER BY 2`

const postgresColumns = `
WITH RECURSIVE base AS (
  SELECT oid AS id, oid AS base FROM pg_type WHERE typtype <> 'd'
  UNION ALL SELECT oid, base FROM pg_type JOIN base ON typbasetype = id)
SELECT attrelid, attname, CASE typcategory WHEN 'E' THEN 'enum' WHEN 'A' THEN 'array' ELSE typname END, attnotnull,
  CASE WHEN typcategory = 'S' AND atttypmod > 4 THEN atttypmod - 4 END, to_jsonb(a)->>'attgenerated' <> '',
  (SELECT string_agg('''' || enumlabel || '''', ',' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid)
FROM pg_attribute a JOIN pg_class c ON c.oid = attrelid JOIN base ON id = atttypid JOIN pg_type t ON t.oid = base
WHERE relkind IN ('r', 'p') AND NOT relispartition AND attnum > 0 AND NOT attisdropped ORDER BY attrelid, attnum`

// postgresKeys treats the index of a parent as partial, since it does not cover inheriting tables.
// TimescaleDB does enforce it across chunks.
const postgresKeys = `
SELECT indrelid, indexrelid, attname, coalesce((
  SELECT 'ONLY' FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
  WHERE inhparent = indrelid AND NOT relispartition AND relnamespace::regnamespace::text <> '_timescaledb_internal' LIMIT 1),
  pg_get_expr(indpred, indrelid))
FROM pg_index CROSS JOIN unnest(indkey::int2[]) WITH ORDINALITY k(number, place)
JOIN pg_attribute ON attrelid = indrelid AND attnum = number
WHERE indisunique AND indisvalid AND indexprs IS NULL AND place <= indnkeyatts ORDER BY indrelid, NOT indisprimary, indexrelid, place`

const postgresLinks = `
SELECT conrelid, c.oid, a.attname, confrelid, b.attname
FROM pg_constraint c CROSS JOIN unnest(conkey, confkey) WITH ORDINALITY k(own, other, place)
JOIN pg_attribute a ON a.attrelid = conrelid AND a.attnum = own JOIN pg_attribute b ON b.attrelid = confrelid AND b.attnum = other
WHERE contype = 'f' AND conparentid = 0 ORDER BY conrelid, conkey, c.oid, place`

func (b *builder) readPostgres(ctx context.Context) error {
	for _, step := range []struct {
		sql string
		add func([][]string)
	}{{postgresTables, b.addPostgresTables}, {postgresColumns, b.addColumns}, {postgresKeys, b.addKeys}, {postgresLinks, b.addLinks}} {
		rows, err := b.db.Texts(ctx, step.sql)
		if err != nil {
			return err
		}
		step.add(rows)
	}
	return nil
}

func (b *builder) addPostgresTables(rows [][]string) {
	for _, row := range rows {
		t := &Table{Name: row[1], SQL: row[1], Bare: row[3], RowSecurity: row[5] == yes}
		if !IsPrintable(row[2] + row[3]) {
			t.SQL, t.NeedsQuery = Quote(b.db, row[2])+"."+Quote(b.db, row[3]), true
		}
		if row[4] == yes {
			b.addTable(row[0], t)
		} else {
			b.omit(t.Name, "the user may not read all its columns")
		}
	}
}
