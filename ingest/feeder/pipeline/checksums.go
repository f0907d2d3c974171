package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrNoChecksums means that a query with checksums has failed. A plain query may still work.
var ErrNoChecksums = errors.New("the source has not computed checksums")

// A poll checks a part of what the cluster stores, to find the changes of other writers.
const (
	checkedAtOnce = 10_000 // reports or subjects, at least
	checkPolls    = 10     // cover everything
)

// Checksums polls a source without a watermark. The source computes a checksum for each group: the
// rows that spell their subject alike. Only the groups whose checksums differ are read.
//
// The known checksums are sums of hashes that arrived with the rows, never results of an earlier
// query. So they describe exactly what was written, whatever changes between two queries. After an
// error they do not, and only Copy may follow.
type Checksums struct {
	session *Session
	finish  func(*record.Cursor)

	groups *groupReader
	target target
	shape  string // of the last copy
}

// target applies groups of rows to the cluster.
type target interface {
	// copy compares all rows, and returns the plan that it has used.
	copy(ctx context.Context, why string) (*Plan, error)
	// update compares some groups, and what other writers have changed.
	update(ctx context.Context, p *Plan, changed []string) error
	// resume continues in another session, with rows that have other fields.
	resume(s *Session, finish func(*record.Cursor), fields []sqldb.Column)
}

// NewChecksums returns checksums that know no rows. finish is as for Session.Copy.
func (s *Session) NewChecksums(finish func(*record.Cursor)) *Checksums {
	return &Checksums{session: s, finish: finish}
}

// Copy is Session.Copy for a current plan, and learns the checksums.
func (c *Checksums) Copy(ctx context.Context, p *Plan, why string) (err error) {
	f, keys := c.session.Feed, p.subject
	if p.keyTag != "" {
		keys = p.Key
	}
	checksum := source.Checksum{Keys: p.columnsAt(keys), Values: p.columnsAt(p.Mapped)}
	c.groups = &groupReader{feed: f, checksum: checksum, fields: p.Fields, adjacent: p.adjacent()}
	if p.HasReports() {
		c.target = &reportTarget{session: c.session, finish: c.finish, groups: c.groups, ids: map[string]string{}}
	} else {
		c.target = &attributeTarget{session: c.session, finish: c.finish, groups: c.groups}
	}
	if p, err = c.target.copy(ctx, why); err != nil {
		return err
	}
	c.shape = p.shape()
	return nil
}

// Resume continues in the feed's next session, after the columns of the source have changed. The
// plan before must use the columns of the last Poll, and the plan after also some added fields. If
// the result is false, the checksums are of no use.
func (c *Checksums) Resume(s *Session, finish func(*record.Cursor), before, after *Plan, added []int) bool {
	if c.shape != before.shape() {
		return false
	}
	c.target.resume(s, finish, after.Fields)
	c.session, c.finish, c.shape = s, finish, after.shape()
	g := c.groups
	g.fields, g.adjacent, g.checksum.Added = after.Fields, after.adjacent(), slices.Concat(g.checksum.Added, after.columnsAt(added))
	return true
}

// Poll applies the changes since the last Copy or Poll, with a current plan.
func (c *Checksums) Poll(ctx context.Context, p *Plan) error {
	if c.shape != p.shape() || c.session.Feed.mustFindRepeats() || p.HasReports() && (p.table.Number == 0 || len(p.Created()) > 0) {
		return c.Copy(ctx, p, "")
	}
	if c.groups.contested {
		c.session.Feed.Warn.Once("every poll compares all rows, because ORDER BY decides between rows that share an identity, and checksums " +
			"ignore the order; select one row for each identity")
		return c.Copy(ctx, p, "")
	}
	changed, err := c.groups.changed(ctx)
	if err == nil {
		err = c.target.update(ctx, p, changed)
	}
	if errors.Is(err, importer.ErrNeedsAll) {
		return c.Copy(ctx, p, "")
	}
	return err
}

func (p *Plan) columnsAt(fields []int) (columns []sqldb.Column) {
	for _, i := range fields {
		columns = append(columns, p.Fields[i])
	}
	return columns
}

// shape is a digest of what the catalog decides about the records of unchanged rows.
func (p *Plan) shape() string {
	t := &p.table
	reportType := t.DefaultReportType
	if reportType == protocol.DefaultReportType {
		reportType = ""
	}
	return Digest(p.digest(), t.MarketZone, t.Keep, reportType, fmt.Sprint(p.Market().Daily, t.Amendments == protocol.AmendmentsMerge))
}

// groupReader reads groups of rows, and keeps their checksums.
type groupReader struct {
	feed     *Feed
	checksum source.Checksum
	fields   []sqldb.Column
	adjacent []sqldb.Column

	sums      map[string]sqldb.Sum // of the rows that were read last, by group
	total     sqldb.Sum            // of sums
	probed    map[string]sqldb.Sum // at the source; nil = the last poll has found no change
	contested bool                 // ORDER BY decides between rows that share an identity
}

func noChecksums(err error) error { return fmt.Errorf("%w: %w", ErrNoChecksums, err) }

// changed returns the groups that differ at the source. An idle source is asked only for its total.
func (g *groupReader) changed(ctx context.Context) (groups []string, err error) {
	if g.probed == nil {
		total, err := g.feed.Origin.Sums(ctx, g.feed.Relation(), source.Checksum{Values: g.checksum.Values, Added: g.checksum.Added})
		if err != nil {
			return nil, noChecksums(err)
		}
		if total[""] == g.total {
			return nil, nil
		}
	}
	if g.probed, err = g.feed.Origin.Sums(ctx, g.feed.Relation(), g.checksum); err != nil {
		return nil, noChecksums(err)
	}
	for group, sum := range g.probed {
		if g.sums[group] != sum {
			groups = append(groups, group)
		}
	}
	for group := range g.sums {
		if g.probed[group].Rows == 0 {
			groups = append(groups, group)
		}
	}
	if len(groups) == 0 {
		g.probed = nil
	}
	return groups, nil
}

// selection is the groups of a query.
type selection struct {
	all    bool
	groups []string // without all
}

// read starts a query, whose rows are lent to add as they are read. The last row replaces the
// checksums of the selection.
func (g *groupReader) read(ctx context.Context, s selection, add func(group string, values [][]byte)) (*sqldb.Rows, error) {
	if len(s.groups) > maxListedSubjects {
		return nil, importer.ErrNeedsAll
	}
	tally := &source.Tally{Checksum: g.checksum, All: s.all, Groups: s.groups}
	rows, err := g.feed.startQuery(ctx, source.Query{Tally: tally, Adjacent: g.adjacent})
	if err != nil {
		return nil, noChecksums(err)
	}
	sums := map[string]sqldb.Sum{}
	rows.Tally(func(group string, row sqldb.Sum, values [][]byte) {
		sums[group] = sums[group].Plus(row)
		add(group, values)
	}, func(err error) error {
		if err != io.EOF {
			return noChecksums(err)
		}
		return g.replace(s, sums)
	})
	if !slices.Equal(rows.Columns, g.fields) {
		return nil, errors.Join(noChecksums(errors.New("they change the types of the columns")), rows.Close())
	}
	return rows, nil
}

// replace keeps the checksums of a complete read, and returns io.EOF. A group counts as deleted
// only if a query without a condition has lacked it: a key may not equal its own printed form.
func (g *groupReader) replace(s selection, sums map[string]sqldb.Sum) error {
	if s.all {
		g.sums = sums
	}
	for _, group := range s.groups {
		switch {
		case sums[group].Rows > 0:
			g.sums[group] = sums[group]
		case g.probed == nil || g.probed[group].Rows > 0:
			return importer.ErrNeedsAll
		default:
			delete(g.sums, group)
		}
	}
	g.total = sqldb.Sum{}
	for _, sum := range g.sums {
		g.total = g.total.Plus(sum)
	}
	return io.EOF
}
