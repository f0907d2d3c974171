package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pglogrepl"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// mappedTable is a table of the source with its plan, as one inspection has found it.
type mappedTable struct {
	feed      *pipeline.Feed
	session   *pipeline.Session // nil until it is claimed
	source    string            // the table, quoted
	catalog   *catalog
	published string // the table's version in the publication; "" = it is not published
	plan      *pipeline.Plan
	added     *addition // the columns that the feed follows without a copy; may be nil

	stage *stageTable // nil = the feed has no stage
}

// readTable returns a table without a plan. It waits for no lock.
func (r *replicator) readTable(ctx context.Context, f *pipeline.Feed) (*mappedTable, error) {
	m, err := r.readRelation(ctx, f, f.From)
	if err == nil && f.Stage != nil {
		m.stage = &stageTable{}
		m.stage.mappedTable, err = r.readRelation(ctx, f, f.Stage.Table())
	}
	return m, err
}

func (r *replicator) readRelation(ctx context.Context, f *pipeline.Feed, name string) (m *mappedTable, err error) {
	m = &mappedTable{feed: f}
	if m.source, err = f.Database.QuoteTable(name); err != nil {
		return nil, fault.Stop(err)
	}
	m.catalog, err = r.control.readCatalog(ctx, m.source)
	switch {
	case err == nil:
	case isOfFeed(err):
		return nil, err
	default:
		return nil, fault.Shared(err)
	}
	p, err := r.control.readPublication(ctx, r.slot)
	if old := &r.publication; err == nil && (p.exists != old.exists || p.partial != old.partial || p.generated != old.generated) {
		err = fmt.Errorf("%w: the publication has changed", fault.ErrRestart)
	}
	m.published = p.versions[m.catalog.table().oid]
	return m, fault.Shared(err)
}

// inspectTable checks that the table of a feed can be replicated. It reads the catalog before the
// columns, so that checkUnchanged notices a change in between. limited bounds the steps that wait
// for locks; canceling a query of the control connection would close it for all feeds.
func (r *replicator) inspectTable(ctx, limited context.Context, f *pipeline.Feed) (*mappedTable, error) {
	m, err := r.readTable(ctx, f)
	if err != nil {
		return nil, err
	}
	oid := m.catalog.table().oid
	if old, known := r.tableOIDs.Swap(f, oid); known && old != oid && r.group != nil {
		f.Health.NoteAbsence()
	}
	if r.delaysOthers() {
		for _, t := range m.tables() {
			if err := r.control.awaitReadable(ctx, t.catalog); err != nil {
				return nil, err
			}
		}
	}
	if m.plan, err = f.Inspect(limited); err == nil {
		if err = r.checkTable(ctx, m); err != nil {
			err = fault.OfTable(err)
		} else if err = r.inspectStage(ctx, limited, m); err == nil {
			return m, nil
		}
	}
	if r.group != nil {
		for _, t := range m.tables() {
			r.withdraw(ctx, t)
		}
	}
	return nil, err
}

// delaysOthers reports whether other feeds wait for an inspection. They do until the replication
// connection is open.
func (r *replicator) delaysOthers() bool {
	return r.group != nil && r.conn == nil && len(r.feeds) > 1
}

// errAltered means that an inspection is out of date. The change may not need a copy.
var errAltered = fmt.Errorf("%w: the definition, the storage or the publication of the table has changed", fault.ErrRestart)

// checkUnchanged returns errAltered if an inspection is out of date.
func (r *replicator) checkUnchanged(ctx context.Context, m *mappedTable) error {
	now, err := r.readTable(ctx, m.feed)
	if err == nil && !now.equals(m) {
		return errAltered
	}
	return err
}

// setup returns the fingerprint of a feed.
func (m *mappedTable) setup(system pglogrepl.IdentifySystemResult) string {
	var parts []string
	for _, t := range m.tables() {
		parts = append(append(parts, t.catalog.versions(t.plan)...), t.published)
	}
	return m.feed.Mapper.Fingerprint(m.plan, append(parts, system.SystemID, fmt.Sprint(system.Timeline))...)
}

// whyCopy returns why a feed cannot continue from its position; "" if it can.
func (m *mappedTable) whyCopy(slot *slot, system pglogrepl.IdentifySystemResult) string {
	c := &m.session.Cursor
	if slot.failover && c.Last.LSN != 0 { // history finds out whether a new timeline lacks something
		system.Timeline = c.Timeline
	}
	position, invalid := pglogrepl.ParseLSN(c.Position)
	switch why := cmp.Or(m.session.Staleness(m.plan, m.setup(system)), slot.gap(position)); {
	case why != "":
		return why
	case invalid != nil || max(position, c.Last.LSN) > system.XLogPos:
		return "the table is ahead of the source, as after a restore of the source"
	case c.Storage != m.catalog.storage() && m.feed.CopyOnTruncate:
		return "a partition was truncated or rewritten"
	}
	return ""
}

// isOfFeed reports whether an error in the stream concerns only one table. After any other error,
// such as an election, all feeds continue from the slot without a copy.
func isOfFeed(err error) bool {
	return !fault.IsShared(err) && (fault.IsPermanent(err) || errors.Is(err, fault.ErrRestart) || sqldb.IsAbsent(err) ||
		errors.Is(err, protocol.ErrUnknownIndicator) || errors.Is(err, protocol.ErrNotFound) || hasState(err, lockNotAvailable) ||
		errors.Is(err, pipeline.ErrLeader))
}
