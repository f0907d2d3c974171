package feeder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotebook"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/polling"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/sqlsource"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/job"
	"github.com/kamaitachi/kamaitachi/ingest/library"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Options configure one feed. Open sets Mapping, Origin, Table, LikelyTable, Log and the hooks.
type Options struct {
	pipeline.Options
	// TableName is the name or number of the table. With "", a feed that exists keeps its table,
	// and a new feed fills the table that has its name.
	TableName string
	Series    string // of a new table
	Layout    job.Layout
	QuotePoll time.Duration // between polls of the quotes; 0 = the default
}

// Reporter receives the results of a feed's copies.
type Reporter interface {
	job.Messages
	Copied(f *pipeline.Feed, t *protocol.Table, sum *importer.MirrorSummary)
}

// Connect returns the client of feeders. It does not wait for the cluster, which may start
// later.
func Connect(addr string) (*client.Client, error) {
	return client.Open(client.Options{Addresses: credentials.List(addr), Name: "kamaitachi feed", Timeouts: client.Timeouts{Request: destination.RequestTimeout}})
}

// Open returns a feed, or why its options are invalid. It sends no request.
func Open(o Options, c *client.Client, log *slog.Logger, report Reporter) (f *pipeline.Feed, err error) {
	if o.Mapping, err = o.ReadMapping(); err != nil {
		return nil, err
	}
	remote := &destination.Remote{Client: c}
	o.Origin = sqlsource.New(o.Database)
	o.Log = log.With("feed", o.Name)
	o.Table = func(ctx context.Context) (protocol.Table, error) { return o.table(ctx, remote, f.Record.KnownTable()) }
	o.NamedRatios = library.NamedRatios
	if o.ID == "" && !o.Members {
		o.LikelyTable = o.TableName
	}
	var written check.Written
	o.OnBatch = written.Add
	o.OnCopy = func(ctx context.Context, w *record.Writer, t *protocol.Table, sum *importer.MirrorSummary) error {
		report.Copied(f, t, sum)
		if o.DatedBy != "" && t.Overdue == "" { // A value holds until it changes.
			never := &protocol.PutTables{Tables: []protocol.Table{{Name: t.Name, Overdue: protocol.OverdueNever}}}
			if err := w.PutTables(ctx, never); err != nil {
				return err
			}
		}
		job.StoreYearEnds(ctx, report, o.Name, remote.Source(), w, t.Name, &written)
		for _, text := range library.AfterWrite(ctx, remote.Source(), t.Name, &written) {
			report.Warnf(o.Name, "%s", text)
		}
		return job.OfferFormulas(ctx, report, definer{remote, w}, o.Name, t.Name, o.Mapping.Formulas())
	}
	if f, err = pipeline.New(o.Options, record.Cluster{Client: c, Retry: destination.Patiently}); err == nil {
		err = quotebook.Attach(f, o.QuotePoll)
	}
	if err != nil {
		return nil, command.UsageError("%v", err)
	}
	return f, nil
}

// definer changes the catalog through the writer of a feed.
type definer struct {
	destination.Catalog
	*record.Writer
}

// table returns the table of the feed, as it is or as -create will create it. known is the table of
// the feed's record.
func (o *Options) table(ctx context.Context, d *destination.Remote, known string) (t protocol.Table, err error) {
	var catalog protocol.Catalog
	if err := destination.Patiently(ctx, func() error { return d.Client.Catalog(ctx, &catalog, client.Linearizable()) }); err != nil {
		return t, err
	}
	name := cmp.Or(o.TableName, known, o.Name)
	at, err := destination.FindTable(catalog.Tables, name)
	switch {
	case err == nil:
		t = *catalog.Tables[at]
	case o.Create:
		t, err = destination.NewTable(name)
	case o.TableName == "": // A feed of subjects needs no table, and only the columns show whether this is one.
		t, err = protocol.Table{Name: name}, nil
	default:
		err = fmt.Errorf("%w; -create creates it", err)
	}
	if err == nil {
		o.Mapping.Describe(&t)
		if t.Number == 0 {
			t.Series = cmp.Or(o.Series, t.Series)
		}
		err = o.Layout.With(o.Mapping).Apply(&t)
	}
	if err != nil {
		return t, fault.Stopf("the feed cannot use its table: %w", err)
	}
	return t, nil
}

// Run follows the feeds until the context ends, which is no error, or all need an operator.
func Run(ctx context.Context, feeds []*pipeline.Feed, log *slog.Logger) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	polling.ShareBudgets(feeds)
	var verdict error
	block := stopWhenAllBlocked(feeds, func(reasons error) {
		verdict = reasons
		cancel()
	})
	var running sync.WaitGroup
	for _, g := range groupsOf(feeds, log) {
		g.block = block
		running.Go(func() { g.run(ctx) })
	}
	running.Wait()
	return verdict
}

// Check makes every check of Run, and changes nothing. It passes what a copy of each feed would
// change to compared.
func Check(ctx context.Context, feeds []*pipeline.Feed, log *slog.Logger, compared func(name string, sum *importer.MirrorSummary)) error {
	for _, g := range groupsOf(feeds, log) {
		if err := g.method.Check(ctx); err != nil {
			return err
		}
	}
	var stops []error
	for _, f := range subjectsFirst(feeds) {
		sum, err := f.Verify(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
		compared(f.Name, sum)
		if err := f.Holds.CheckFirstCopy(sum); err != nil {
			stops = append(stops, fmt.Errorf("%s: %w", f.Name, err))
		} else if sum.NeedsYes() && !f.Holds.MayRemoveMost() {
			stops = append(stops, fmt.Errorf("%s: %w, so a copy needs -yes", f.Name, importer.ErrMassRemoval))
		}
	}
	return errors.Join(stops...)
}
