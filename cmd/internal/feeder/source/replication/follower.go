package replication

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/fault"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
)

// follower is the state of a member in a stream.
type follower struct {
	*member
	table    uint32    // its OID; partitions send their rows as the table's
	copied   *snapshot // while it applies a backlog, and so has no position; otherwise nil
	batch    *pipeline.Batch
	history  history
	unlogged unloggedRows
	unique   bool // no two rows ever share an identity

	reason  error         // why it has left the stream
	left    chan struct{} // closed then
	altered chan struct{} // asks the feed's goroutine to inspect the table

	relation      *pglogrepl.RelationMessage // the layout of the following rows
	fields        []int                      // see fieldsIn; nil = the layout is not checked yet
	distinct      []int                      // the positions in a tuple that tell rows of one identity apart
	count         int64                      // of changed rows, which errors show as their line
	before, after tuple

	xid       uint32            // of the last transaction that changed the table
	changed   bool              // by the open transaction
	committed []pipeline.Change // and not written yet
	bytes     int               // of those
	last      record.Commit     // the transaction of the newest one
	stored    pglogrepl.LSN     // the position of the cursor
	failedAt  time.Time         // of the last comparison that failed
}

func newFollower(m *member) *follower {
	return &follower{member: m, table: numberOf(m.catalog.table().oid), batch: m.session.NewBatch(m.plan), last: m.session.Cursor.Last,
		left: make(chan struct{}), altered: make(chan struct{}, 1)}
}

// tuple is a version of a row, in the columns of the plan.
type tuple struct {
	values  [][]byte
	decoder sqldb.Decoder
	row     dataset.Row
}

// fieldsIn returns, for each column of the plan, its position in a relation's tuples, or -1. ok is
// false if the tuples lack a column that is used, or their old versions one of the identity.
func fieldsIn(p *pipeline.Plan, m *pglogrepl.RelationMessage) (fields []int, ok bool) {
	const inIdentity = 1
	ok = true
	for i, c := range p.Fields {
		at := slices.IndexFunc(m.Columns, func(sent *pglogrepl.RelationMessageColumn) bool { return sent.Name == c.Name })
		switch {
		case !slices.Contains(p.Mapped, i):
			at = -1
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
func (f *follower) checkLayout(ctx context.Context, c *control) error {
	cat, err := c.readCatalog(ctx, f.source)
	switch {
	case err != nil:
		return err
	case reflect.DeepEqual(cat, f.catalog):
	case !f.feed.Configured():
		return fault.Shared(errAltered) // a new session continues from the slot
	case !slices.Equal(cat.versions(f.plan), f.catalog.versions(f.plan)):
		return errAltered
	default:
		select {
		case f.altered <- struct{}{}:
		default:
		}
	}
	if f.relation == nil || !f.setLayout(f.relation, cat) {
		return errLayout
	}
	return nil
}

// setLayout notes the layout of the tuples that follow, and reports whether the plan can use it.
func (f *follower) setLayout(m *pglogrepl.RelationMessage, cat *catalog) (ok bool) {
	f.fields, ok = fieldsIn(f.plan, m)
	f.distinct, f.unique = nil, cat.isUnique(f.plan, true)
	f.batch.Unique = cat.isUnique(f.plan, false)
	used := f.plan.Names(f.plan.Mapped)
	whole := cat.sendsOld(used...) && !slices.ContainsFunc(m.Columns, func(c *pglogrepl.RelationMessageColumn) bool { return c.Flags == 0 })
	for at, c := range m.Columns {
		if c.Flags != 0 && cat.sendsOld(c.Name) && (!whole || slices.Contains(used, c.Name)) {
			f.distinct = append(f.distinct, at)
		}
	}
	return ok
}

// version returns what tells a row from others of its identity. old has the values that the row
// omits.
func (f *follower) version(row, old *pglogrepl.TupleData) (hash uint64) {
	for _, at := range f.distinct {
		c := row.Columns[at]
		if c.DataType == pglogrepl.TupleDataTypeToast && old != nil {
			c = old.Columns[at]
		}
		hash = f.feed.Mix(hash, c.Data)
	}
	return hash
}

// apply adds a row that was inserted (before is nil), deleted (after is nil) or updated. A row that
// becomes bad and is skipped loses its report, as it would in a copy.
func (f *follower) apply(ctx context.Context, c *control, before, after *pglogrepl.TupleData) error {
	if f.fields == nil {
		if err := f.checkLayout(ctx, c); err != nil {
			return err
		}
	}
	f.count++
	if f.changed = true; before != nil {
		f.before.load(f.fields, before)
		f.batch.Remove(f.before.decode(f.plan.Fields, f.count), f.version(before, nil))
	}
	if after == nil {
		return nil
	}
	if err := f.fillUnchanged(ctx, c, f.after.load(f.fields, after), before != nil); err != nil {
		return err
	}
	return f.batch.Put(f.after.decode(f.plan.Fields, f.count), f.version(after, before))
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
func (f *follower) fillUnchanged(ctx context.Context, c *control, omitted []int, hasOld bool) error {
	var missing []int
	var names, keys []string
	for _, i := range omitted {
		if hasOld && f.before.values[i] != nil {
			f.after.values[i] = f.before.values[i]
		} else {
			missing, names = append(missing, i), append(names, f.plan.Fields[i].Name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	if err := c.awaitVisible(ctx, f.xid); err != nil {
		return err
	}
	var values [][]byte
	for _, i := range f.plan.Key {
		keys, values = append(keys, f.plan.Fields[i].Name), append(values, f.after.values[i])
	}
	current, err := c.currentValues(ctx, f.feed.Database, f.source, names, keys, values)
	for n, value := range current {
		f.after.values[missing[n]] = []byte(value)
	}
	return err
}
