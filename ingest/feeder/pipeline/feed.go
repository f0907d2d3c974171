// Package pipeline turns the rows of any source into the writes of a feed. A Plan says how columns
// become records. A Session copies all rows of a Reader, a Batch applies changed rows, and an Audit
// compares all rows while changes go on.
package pipeline

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/budget"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/hiding"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/policy"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/subjects"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Options configure a Feed.
type Options struct {
	Name string
	record.Definition
	Mapping *dataset.Mapping // of Map and Words; nil = canonical
	Origin  source.Source    // reads the rows of Database

	// Table returns the destination as it is now, or as it will be created.
	Table func(context.Context) (protocol.Table, error)
	// NamedRatios returns those of a table's columns whose names say that they are split ratios.
	// It may be nil.
	NamedRatios func(t *protocol.Table, columns []string) []string
	// LikelyTable is the table of the feed's record until the source's columns are known.
	LikelyTable string

	Poll      time.Duration // between polls; 0 = logical replication
	PollLoad  budget.Share  // of all polls of the source
	Compare   time.Duration // between full comparisons; with replication, 0 = none
	Overlap   string        // how far before the watermark a poll starts; "" = the default
	Heartbeat time.Duration // between status writes, and between checks of the source's catalog

	DefaultPoll bool // the user has not chosen Poll

	QuoteHours quotes.Hours
	After      []string // The changes of these feeds reach the cluster before those of this feed.

	Create         bool
	Overwrite      bool // the first copy may remove and clear what others have stored
	Yes            bool // a later copy may remove more than half of the table
	WaitForRows    bool // a copy that would do so waits for the rows, unless an operator accepts it
	CopyOnTruncate bool

	Archive      bool // The source is not expected to get new reports.
	TrustReplica bool // A replica may count as current although its lag cannot be measured.

	// OnBatch is importer.Options.OnBatch for copies and comparisons. May be nil.
	OnBatch func(*protocol.Put)
	// OnCopy is called after a copy that the cursor required. May be nil.
	OnCopy func(context.Context, *record.Writer, *protocol.Table, *importer.MirrorSummary) error
	Log    *slog.Logger

	// Stage may be set on the Feed until its first use; nil = rows go straight to the writer.
	Stage Stage
}

// Relation returns the rows that the feed reads from Origin.
func (o *Options) Relation() source.Relation {
	return source.Relation{Table: o.From, Query: o.Mapping.Form().Query}
}

// Feed is the state of one feed that outlives its sessions.
type Feed struct {
	Options
	Record *record.Record
	Policy *policy.Policy
	Budget *budget.Budget // of PollLoad, which the feeds of a source share

	Mapper  Mapper
	Keys    Keys
	Health  Health
	Holds   Holds
	Rejects Rejects
	Hash    Hasher
	Warn    Warnings
	Polls   Polls

	leaders []*leader
	bad     badRows
	repeats repeats
	sharing sharing
	losses  losses
	stored  contents

	hider    *hiding.Hider // nil without HideMissing
	yesSpent bool          // -yes no longer lets the feed hide most subjects
}

// New returns a feed, or why its options are invalid.
func New(o Options, cluster record.Cluster) (*Feed, error) {
	f := &Feed{Options: o, Hash: Hasher{maphash.MakeSeed()}, Warn: Warnings{log: o.Log}}
	f.Record = record.New(record.Options{Name: o.Name, Definition: &f.Definition, Heartbeat: o.Heartbeat, Log: o.Log, Cluster: cluster})
	f.Policy = f.Record.Policy
	f.Polls.wake = make(chan struct{}, 1)
	f.Mapper = Mapper{o: &f.Options, record: f.Record, warn: &f.Warn}
	if err := f.Mapper.init(); err != nil {
		return nil, err
	}
	f.stored = contents{f.Record}
	f.losses = losses{o: &f.Options, record: f.Record, mapper: &f.Mapper}
	f.sharing = sharing{o: &f.Options, record: f.Record, mapper: &f.Mapper}
	Introduce([]*Feed{f})
	f.Holds = Holds{o: &f.Options, record: f.Record, digest: f.Mapper.digest}
	f.Rejects = Rejects{limit: o.MaxErrors, log: o.Log, record: f.Record, holds: &f.Holds, hash: &f.Hash, skipped: map[uint64]bool{}}
	if o.ID != "" || o.References != "" {
		f.Keys = Keys{directory: subjects.NewDirectory(cmp.Or(o.References, o.Name), f.Record.Subjects), assigns: o.ID != ""}
		f.Keys.directory.Profiles, f.Keys.directory.Warn = f.stored.profiles, f.Warn.Once
		f.Mapper.keyTag = f.Keys.directory.KeyTag()
	}
	if o.HideMissing && o.ID != "" {
		f.hider = hiding.New(hiding.Options{Feed: o.Name, List: f.Record.Subjects, Directory: f.Keys.directory, Peers: f.Record.HidingPeers, Log: o.Log})
	}
	return f, nil
}

// Begin prepares the feed for a new session, before its source is checked.
func (f *Feed) Begin() {
	f.Record.Status.FallBehind(time.Now())
	f.Health.SetBusy(true)
	f.Health.SetStreaming(false)
	f.Keys.Expire()
}

// IsNew reports whether the feed has never read its source as it is defined now.
func (f *Feed) IsNew() bool {
	return (f.Policy.FailsAlone || !f.Record.Claimed()) && f.Record.Known().Definition != f.Mapper.digest
}

// Named adds the name of the feed to an error, if the process may run other feeds too.
func (f *Feed) Named(err error) error {
	if !f.Policy.FailsAlone {
		return err
	}
	return fault.OfFeed(f.Name, err)
}

// Verify compares the whole source with the table, and writes nothing.
func (f *Feed) Verify(ctx context.Context) (*importer.MirrorSummary, error) {
	if _, err := f.Record.Load(ctx); err != nil && !errors.Is(err, fault.ErrFenced) { // any program may own the feed
		return nil, err
	}
	if err := f.previewSubjects(ctx); err != nil {
		return nil, err
	}
	r, err := f.ReadAll(ctx, "")
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if f.Stage != nil {
		r.newest = map[string]int64{}
	}
	returned := map[string]bool{}
	r.noteIDs(returned)
	sum, err := f.mirror(ctx, r, nil, f.MaxErrors, true, nil)
	if err == nil {
		err = f.verifyHiding(ctx, returned, sum)
	}
	if err != nil || f.Stage == nil {
		return sum, err
	}
	return sum, f.Stage.Verify(ctx, r.Plan, r.newest, sum)
}
