// Package record is the cluster's side of a feed: its stored definition, cursor and status, and who
// owns it. A feeder claims a Record, and gets the Writer through which all its writes go.
package record

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/policy"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Options configure a Record.
type Options struct {
	Name       string
	Definition *Definition // the feeder sets its Slot before a claim
	Heartbeat  time.Duration
	Log        *slog.Logger
	Cluster
}

// Client is the part of client.Client that a Record uses. Each of its writes can be fenced.
type Client interface {
	Feed(context.Context, *protocol.FeedWrite, ...client.CallOption) (uint64, error)
	Rename(context.Context, *protocol.Rename, ...client.CallOption) (protocol.Removed, error)
	PutTables(context.Context, *protocol.PutTables, ...client.CallOption) (uint64, error)

	Feeds(context.Context, *protocol.FeedList, ...client.CallOption) error
	Subjects(context.Context, *protocol.ListSubjects, *protocol.SubjectList, ...client.CallOption) error
	Period(context.Context, *protocol.Period, *protocol.Result, ...client.CallOption) error
	Recent(context.Context, *protocol.Recent, *protocol.Result, ...client.CallOption) error
	ClusterStatus(context.Context, ...client.CallOption) (*protocol.ClusterStatus, error)
	Catalog(context.Context, *protocol.Catalog, ...client.CallOption) error
	Nodes() []client.NodeStatus
}

// Cluster is the connection of a feeder.
type Cluster struct {
	Client Client
	// Retry runs a request, and repeats it while the cluster is overloaded.
	Retry func(context.Context, func() error) error
}

// Record is one feeder's access to the record of a feed.
type Record struct {
	Status Status
	Policy *policy.Policy
	// QuoteTime is stored with each claim, so that nodes can tell quotes from bars.
	QuoteTime string
	// QuoteHours is stored with each claim, so that feed verify judges quotes as their feeder does.
	QuoteHours quotes.StoredHours
	// Archive is stored with each claim, so that nodes expect no new reports.
	Archive bool

	o       Options
	owner   string // the ID of this feeder
	session int64  // of its last claim; 0 = none yet
	known   atomic.Pointer[Cursor]
	table   atomic.Pointer[string] // see KnownTable

	abandoned atomic.Pointer[string] // see noteOutcome
}

// New returns the access of a new feeder. It sends no request.
func New(o Options) *Record {
	r := &Record{Policy: policy.For(o.Definition.Source, o.Name), o: o, owner: rand.Text()[:12]}
	r.known.Store(&Cursor{})
	r.table.Store(new(""))
	return r
}

// Known returns the last cursor that was read or written. The caller must not change it.
func (r *Record) Known() *Cursor { return r.known.Load() }

// KnownTable returns the table of the record that was last read. It is "" for a new feed, and for a
// feed of subjects.
func (r *Record) KnownTable() string { return *r.table.Load() }

// read returns the feed's record without its State.
func (r *Record) read(ctx context.Context) (*Stored, error) {
	var list protocol.FeedList
	if err := r.o.Client.Feeds(ctx, &list, client.Linearizable()); err != nil {
		return nil, err
	}
	status, err := r.o.Client.ClusterStatus(ctx)
	if err != nil {
		return nil, err
	}
	s := &Stored{Cluster: status.ClusterID, Now: list.Now}
	for _, feed := range list.Feeds {
		if feed.Name == r.o.Name {
			s.Feed = feed
		} else {
			s.Others = append(s.Others, feed)
		}
	}
	return s, nil
}

// Load reads the feed's record, and returns ErrFenced if the feeder has lost it. A cursor of an
// earlier session or of another cluster is no loss: a backup was restored.
func (r *Record) Load(ctx context.Context) (*Stored, error) {
	s, err := r.read(ctx)
	switch {
	case err != nil:
		return nil, err
	case s.Name == "" && r.session > 0:
		return nil, fmt.Errorf("%w: %s was dropped, or a backup from before its start was restored", fault.ErrFenced, r.o.Name)
	case s.Name == "":
	case s.Source == auth.Hidden:
		return nil, fmt.Errorf("%w: the feed %s fills %s, which this user may not read", fault.ErrFenced, s.Name, destinationName(s.Table))
	case json.Unmarshal([]byte(s.Cursor), &s.State) != nil || s.State.Owner == "":
		return nil, fmt.Errorf("%w: another program writes the feed %s; choose another -name", fault.ErrFenced, r.o.Name)
	case r.session > 0 && s.State.Owner != r.owner && s.State.Session >= r.session && !s.State.Inherited(s.Cluster):
		return nil, fmt.Errorf("%w %s", fault.ErrTakenOver, r.o.Name)
	}
	r.known.Store(new(s.State))
	r.table.Store(new(s.Table))
	return s, nil
}

// update loads the record for a write that expects its cursor, and starts over if another write
// has moved that in between.
func (r *Record) update(ctx context.Context, write func(*Stored) error) error {
	for {
		stored, err := r.Load(ctx)
		if err != nil {
			return err
		}
		if err := write(stored); !errors.Is(err, protocol.ErrCursorMismatch) {
			return err
		}
	}
}

// Subjects lists subjects, and sees all earlier writes.
func (r *Record) Subjects(ctx context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
	return r.o.Retry(ctx, func() error { return r.o.Client.Subjects(ctx, q, list, client.Linearizable()) })
}

// SubjectsToday lists subjects with the attributes that they have now.
func (r *Record) SubjectsToday(ctx context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
	q.At = protocol.Instant{}
	return r.Subjects(ctx, q, list)
}

// Reports queries reports, and sees all earlier writes.
func (r *Record) Reports(ctx context.Context, q *protocol.Period, result *protocol.Result) error {
	return r.o.Retry(ctx, func() error { return r.o.Client.Period(ctx, q, result, client.Linearizable()) })
}

// Recent queries the newest reports, and sees all earlier writes.
func (r *Record) Recent(ctx context.Context, q *protocol.Recent, result *protocol.Result) error {
	return r.o.Retry(ctx, func() error { return r.o.Client.Recent(ctx, q, result, client.Linearizable()) })
}

// Catalog returns the tables, with the formulas and saved screens that the feeder's user may see.
func (r *Record) Catalog(ctx context.Context) (*protocol.Catalog, error) {
	catalog := &protocol.Catalog{}
	return catalog, r.o.Retry(ctx, func() error { return r.o.Client.Catalog(ctx, catalog, client.Linearizable()) })
}

// WriteBytes returns the size at which changes are divided into several writes.
func (r *Record) WriteBytes() int {
	limit := importer.DefaultBatchBytes
	for _, n := range r.o.Client.Nodes() {
		if n.MaxRequest > 0 {
			limit = min(limit, n.MaxRequest/2)
		}
	}
	return limit
}
