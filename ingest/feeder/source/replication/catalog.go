package replication

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
)

// catalog is what the feed depends on in the definition of its table. Replication does not announce
// changes to it, so it is read again periodically.
type catalog struct {
	relations []relation // the table, then its partitions
	columns   map[string]column
	indexes   []index // the unique ones that are checked at once
}

type relation struct {
	oid, name, kind string   // the name is quoted
	identity        []string // the columns of its replica identity
	generated       string   // a letter for each generated one: see column
	unlogged        bool
	file            string // changes when it is truncated or rewritten
	attached        string // changes when it is detached and attached again
}

type column struct {
	// version changes with every ALTER of the column, including one that keeps its type and
	// rewrites its values, and with the labels of its enum.
	version   string
	generated string // s = stored, v = virtual, "" = it is not
}

type index struct {
	name              string // quoted
	columns           []string
	primary, nullable bool
}

// relationsQuery reads the catalog directly: pg_partition_tree would wait for locks.
const relationsQuery = `
WITH RECURSIVE tree AS (
  SELECT $1::text::regclass::oid AS oid, 0 AS depth, '' AS attached
  UNION ALL SELECT inhrelid, depth + 1, pg_inherits.xmin::text FROM pg_inherits JOIN tree ON inhparent = tree.oid)
SELECT c.oid, format('%I.%I', n.nspname, c.relname), c.relkind, a.attname, a.attgenerated, c.relpersistence,
  c.relfilenode, attached
FROM tree JOIN pg_class c ON c.oid = tree.oid JOIN pg_namespace n ON n.oid = c.relnamespace
LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indisvalid AND i.indimmediate
  AND (c.relreplident = 'd' AND i.indisprimary OR c.relreplident = 'i' AND i.indisreplident)
LEFT JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
  AND (c.relreplident = 'f' OR a.attnum = ANY ((i.indkey::int2[])[0:i.indnkeyatts - 1]))
ORDER BY depth, c.oid, a.attnum`

const columnsQuery = `
SELECT attname, concat_ws(' ', attnum, atttypid, atttypmod, xmin, (
  WITH RECURSIVE types AS (SELECT atttypid AS id UNION SELECT greatest(typbasetype, typelem) FROM pg_type JOIN types ON oid = id)
  SELECT md5(string_agg(e.xmin || enumlabel::text, ' ' ORDER BY e.oid)) FROM pg_enum e JOIN types ON enumtypid = id)), attgenerated
FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped`

func (c *control) readCatalog(ctx context.Context, table string) (*catalog, error) {
	rows, err := c.query(ctx, relationsQuery, table)
	if err != nil {
		return nil, err
	}
	cat := &catalog{columns: map[string]column{}}
	for _, row := range rows {
		if n := len(cat.relations); n == 0 || cat.relations[n-1].oid != row[0] {
			cat.relations = append(cat.relations, relation{oid: row[0], name: row[1], kind: row[2], unlogged: row[5] != "p", file: row[6],
				attached: row[7]})
		}
		if r := &cat.relations[len(cat.relations)-1]; row[3] != "" {
			r.identity, r.generated = append(r.identity, row[3]), r.generated+row[4]
		}
	}
	if len(cat.relations) == 0 {
		return nil, fmt.Errorf("%w: the table %s is being replaced", fault.ErrRestart, table)
	}
	if rows, err = c.query(ctx, columnsQuery, cat.table().oid); err != nil {
		return nil, err
	}
	for _, row := range rows {
		cat.columns[row[0]] = column{version: row[1], generated: row[2]}
	}
	cat.indexes, err = c.readIndexes(ctx, cat.table())
	return cat, err
}

func (c *catalog) table() *relation { return &c.relations[0] }

// numberOf returns an OID or a transaction ID as the stream has it.
func numberOf(oid string) uint32 {
	n, _ := strconv.ParseUint(oid, 10, 32) // PostgreSQL has printed it
	return uint32(n)
}

// has reports whether a relation is the table or one of its partitions.
func (c *catalog) has(oid uint32) bool {
	return slices.ContainsFunc(c.relations, func(r relation) bool { return numberOf(r.oid) == oid })
}

// versions returns the parts of the catalog whose change needs a new copy. Attaching or detaching a
// partition sends no rows.
func (c *catalog) versions(p *pipeline.Plan) (parts []string) {
	for _, r := range c.relations {
		parts = append(parts, r.oid+r.attached)
	}
	for _, i := range p.Mapped {
		parts = append(parts, c.columns[p.Fields[i].Name].version)
	}
	return parts
}

// storage returns a digest of the partitions' files; "" if there are none. PostgreSQL does not send
// the TRUNCATE of a partition, but replaces its file, as VACUUM FULL does too.
func (c *catalog) storage() string {
	var numbers []any
	for _, r := range c.relations[1:] {
		numbers = append(numbers, r.file)
	}
	if numbers == nil {
		return ""
	}
	return pipeline.Digest(numbers...)
}

// sendsOld reports whether every partition sends the old values of some columns.
func (c *catalog) sendsOld(names ...string) bool {
	return !slices.ContainsFunc(c.relations, func(r relation) bool { return !includes(r.identity, names) })
}

func includes(all, some []string) bool {
	return !slices.ContainsFunc(some, func(name string) bool { return !slices.Contains(all, name) })
}

const indexesQuery = `
SELECT quote_ident(c.relname), a.attname, i.indisprimary, a.attnotnull FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY ((i.indkey::int2[])[0:i.indnkeyatts - 1])
WHERE i.indrelid = $1 AND i.indisunique AND i.indisvalid AND i.indimmediate AND i.indpred IS NULL AND i.indexprs IS NULL ORDER BY 1, 2`

func (c *control) readIndexes(ctx context.Context, table *relation) (indexes []index, err error) {
	rows, err := c.query(ctx, indexesQuery, table.oid)
	for n, row := range rows {
		if n == 0 || row[0] != rows[n-1][0] {
			indexes = append(indexes, index{name: row[0], primary: row[2] == "t"})
		}
		i := &indexes[len(indexes)-1]
		i.columns, i.nullable = append(i.columns, row[1]), i.nullable || row[3] != "t"
	}
	return indexes, err
}

// isUnique reports whether an index keeps two rows from having the same identity; unless strictly,
// rows with NULL in it are excepted.
func (c *catalog) isUnique(p *pipeline.Plan, strictly bool) bool {
	return slices.ContainsFunc(c.indexes, func(i index) bool { return includes(p.Names(p.Key), i.columns) && (!strictly || !i.nullable) })
}
