package replication

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
)

// input decodes the changed rows of one table of a feed.
type input struct {
	*mappedTable
	table    uint32 // its OID; partitions send their rows as the table's
	rows     rowSink
	truncate func()          // applies a TRUNCATE; nil = that interrupts the feed
	unique   bool            // no two rows ever share an identity
	altered  chan<- struct{} // see feedStream
	copied   *snapshot       // It has the transactions that a backlog must skip. It is nil in the stream.

	relation      *pglogrepl.RelationMessage // the layout of the following rows
	fields        []int                      // see fieldsIn; nil = the layout is not checked yet
	distinct      []int                      // the positions in a tuple that tell rows of one identity apart
	count         int64                      // of changed rows, which errors show as their line
	before, after tuple
}

// rowSink receives the old and new versions of rows.
type rowSink interface {
	Remove(row *dataset.Row, version uint64)
	Put(row *dataset.Row, version uint64) error
}

// tuple is a version of a row, in the columns of the plan.
type tuple struct {
	values  [][]byte
	decoder sqldb.Decoder
	row     dataset.Row
}

// fieldsIn returns, for each column of the plan, its position in a relation's tuples, or -1. ok is
// false if the tuples lack a column that is used, or their old versions one of the identity.
// Only added columns may be missing.
func fieldsIn(p *pipeline.Plan, added *addition, m *pglogrepl.RelationMessage) (fields []int, ok bool) {
	const inIdentity = 1
	ok = true
	for i, c := range p.Fields {
		at := slices.IndexFunc(m.Columns, func(sent *pglogrepl.RelationMessageColumn) bool { return sent.Name == c.Name })
		switch {
		case !slices.Contains(p.Mapped, i):
			at = -1
		case at < 0 && added.has(i):
		case at < 0, slices.Contains(p.Key, i) && m.Columns[at].Flags&inIdentity == 0:
			ok = false
		}
		fields = append(fields, at)
	}
	return fields, ok
}

var errLayout = fmt.Errorf("%w: the log has changes that lack a mapped column or the replica identity", fault.ErrRestart)

// checkLayout prepares for the rows after a new layout, which follows every ALTER TABLE. A change
// that leaves the mapped columns as they were does not interrupt a configured feed.
func (i *input) checkLayout(ctx context.Context, c *control) error {
	cat, err := c.readCatalog(ctx, i.source)
	switch {
	case err != nil:
		return err
	case reflect.DeepEqual(cat, i.catalog):
	case !i.feed.Policy.FailsAlone:
		return fault.Shared(errAltered) // a new session continues from the slot
	case !slices.Equal(cat.versions(i.plan), i.catalog.versions(i.plan)):
		return errAltered
	default:
		select {
		case i.altered <- struct{}{}:
		default:
		}
	}
	if i.relation == nil || !i.setLayout(i.relation, cat) {
		return errLayout
	}
	return nil
}

// setLayout notes the layout of the tuples that follow, and reports whether the plan can use it.
func (i *input) setLayout(m *pglogrepl.RelationMessage, cat *catalog) (ok bool) {
	i.fields, ok = fieldsIn(i.plan, i.added, m)
	i.distinct, i.unique = nil, cat.isUnique(i.plan, true)
	if batch, ok := i.rows.(*pipeline.Batch); ok {
		batch.Unique = cat.isUnique(i.plan, false)
		batch.Unindexed = !batch.Unique
	}
	used := i.plan.Names(i.plan.Mapped)
	whole := cat.sendsOld(used...) && !slices.ContainsFunc(m.Columns, func(c *pglogrepl.RelationMessageColumn) bool { return c.Flags == 0 })
	for at, c := range m.Columns {
		if c.Flags != 0 && cat.sendsOld(c.Name) && (!whole || slices.Contains(used, c.Name)) {
			i.distinct = append(i.distinct, at)
		}
	}
	return ok
}

// version returns what tells a row from others of its identity. old has the values that the row
// omits.
func (i *input) version(row, old *pglogrepl.TupleData) (hash uint64) {
	for _, at := range i.distinct {
		c := row.Columns[at]
		if c.DataType == pglogrepl.TupleDataTypeToast && old != nil {
			c = old.Columns[at]
		}
		// A row keeps its version if its transaction adds a column.
		if c.DataType != pglogrepl.TupleDataTypeNull || i.added == nil || !i.added.has(slices.Index(i.fields, at)) {
			hash = i.feed.Hash.Mix(hash, c.Data)
		}
	}
	return hash
}

// apply adds a row that was inserted (before is nil), deleted (after is nil) or updated. A row that
// loses its valid identity loses its report, as it would in a copy.
func (i *input) apply(ctx context.Context, c *control, xid uint32, commit pglogrepl.LSN, before, after *pglogrepl.TupleData) error {
	if i.fields == nil {
		if err := i.checkLayout(ctx, c); err != nil {
			return err
		}
	}
	if i.added != nil && after != nil {
		if err := i.checkAdded(commit, after); err != nil {
			return err
		}
	}
	i.count++
	if before != nil {
		i.before.load(i.fields, before)
		i.rows.Remove(i.before.decode(i.plan.Fields, i.count), i.version(before, nil))
	}
	if after == nil {
		return nil
	}
	if err := i.fillUnchanged(ctx, c, xid, i.after.load(i.fields, after), before != nil); err != nil {
		return err
	}
	return i.rows.Put(i.after.decode(i.plan.Fields, i.count), i.version(after, before))
}

// load takes the values of a message, and returns the columns that it omits because they are large
// (TOAST) and unchanged.
func (t *tuple) load(fields []int, data *pglogrepl.TupleData) (omitted []int) {
	t.values = append(t.values[:0], make([][]byte, len(fields))...)
	for i, at := range fields {
		switch {
		case at < 0 || at >= len(data.Columns):
		case data.Columns[at].DataType == pglogrepl.TupleDataTypeToast:
			omitted = append(omitted, i)
		case data.Columns[at].DataType == pglogrepl.TupleDataTypeText:
			t.values[i] = data.Columns[at].Data
		}
	}
	return omitted
}

func (t *tuple) decode(columns []sqldb.Column, line int64) *dataset.Row {
	t.decoder.Decode(columns, t.values, &t.row)
	t.row.Line = line
	return &t.row
}

// fillUnchanged completes the new version of a row from the old one, which has every column under
// REPLICA IDENTITY FULL. Otherwise it reads the row as it is now: if that has changed again, the
// change follows in the stream.
func (i *input) fillUnchanged(ctx context.Context, c *control, xid uint32, omitted []int, hasOld bool) error {
	var missing []int
	var names, keys []string
	for _, at := range omitted {
		if hasOld && i.before.values[at] != nil {
			i.after.values[at] = i.before.values[at]
		} else {
			missing, names = append(missing, at), append(names, i.plan.Fields[at].Name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if err := c.awaitVisible(ctx, xid); err != nil {
		return err
	}
	var values [][]byte
	for _, at := range i.plan.Key {
		keys, values = append(keys, i.plan.Fields[at].Name), append(values, i.after.values[at])
	}
	current, err := c.currentValues(ctx, i.feed.Database, i.source, names, keys, values)
	for n, value := range current {
		i.after.values[missing[n]] = []byte(value)
	}
	return err
}
