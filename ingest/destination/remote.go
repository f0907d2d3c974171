package destination

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Remote writes through the SDK.
type Remote struct{ Client *client.Client }

// RequestTimeout bounds one write of an import. The node may be busy.
const RequestTimeout = time.Minute

// OpenRemote connects to a list of addresses, separated by commas.
func OpenRemote(ctx context.Context, addr string) (*Remote, error) {
	c, err := client.Connect(ctx, client.Options{Addresses: credentials.List(addr), Name: "kamaitachi import", Timeouts: client.Timeouts{Request: RequestTimeout}})
	if err != nil {
		return nil, err
	}
	return &Remote{c}, nil
}

// overloadPause is how long an import waits before it repeats what the node had no time for.
const overloadPause = 200 * time.Millisecond

// Patiently repeats a request that the node refuses because it has too much to do, and so has not
// begun. An import has time, and is often what keeps the node busy.
func Patiently(ctx context.Context, ask func() error) error {
	for began := time.Now(); ; {
		err := ask()
		if !errors.Is(err, protocol.ErrOverloaded) || time.Since(began) > RequestTimeout || pause.For(ctx, overloadPause) != nil {
			return err
		}
	}
}

func (r *Remote) PutTables(ctx context.Context, w *protocol.PutTables) error {
	w, err := withStoredSplits(ctx, r, w)
	if err != nil {
		return err
	}
	return Patiently(ctx, func() error {
		_, err := r.Client.PutTables(ctx, w)
		return err
	})
}

func (r *Remote) PutSubjects(ctx context.Context, w *protocol.PutSubjects) error {
	return Patiently(ctx, func() error {
		_, err := r.Client.PutSubjects(ctx, w)
		return err
	})
}

func (r *Remote) Put(ctx context.Context, w *protocol.Put) error {
	return markNotWritten(Patiently(ctx, func() error {
		_, err := r.Client.Put(ctx, w)
		return err
	}))
}

// markNotWritten adds importer.ErrNotWritten to the error of a write that certainly failed.
func markNotWritten(err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok && !e.Uncertain() {
		return fmt.Errorf("%w: %w", importer.ErrNotWritten, err)
	}
	return err
}

// Stored queries reports. It sees all earlier writes.
func (r *Remote) Stored(ctx context.Context, q *protocol.Period, res *protocol.Result) error {
	return Patiently(ctx, func() error { return r.Client.Period(ctx, q, res, client.Linearizable()) })
}

func (r *Remote) Tables(ctx context.Context) ([]*protocol.Table, error) {
	return SourceOf(r.Client).Tables(ctx)
}

func (r *Remote) Sync() error { return nil } // each was when it was acknowledged

// Close first waits for the writes to spread, because the next command may meet another node.
func (r *Remote) Close() error {
	r.Client.AwaitSpread(context.Background())
	return r.Client.Close()
}

// shardedListTimeout bounds the listing of imports if tables are split. It follows each import, and
// needs all shards, which the import may not have needed.
const shardedListTimeout = 3 * time.Second

func (r *Remote) Feed(ctx context.Context, w *protocol.FeedWrite) error {
	return markNotWritten(Patiently(ctx, func() error {
		_, err := r.Client.Feed(ctx, w)
		return err
	}))
}

// Feeds lists the feeds that the user may see. It sees all earlier writes.
func (r *Remote) Feeds(ctx context.Context) ([]protocol.Feed, error) {
	var list protocol.FeedList
	err := Patiently(ctx, func() error { return r.Client.Feeds(ctx, &list, client.Linearizable()) })
	return list.Feeds, err
}

func (r *Remote) Limit(ctx context.Context, limits *importer.Limits) error {
	limits.Subjects = func(ctx context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
		return Patiently(ctx, func() error { return r.Client.Subjects(ctx, q, list, client.Linearizable()) })
	}
	for _, n := range r.Client.Nodes() { // any of them may become the master
		if have := limits.Pace.MaxRequest; n.MaxRequest > 0 && (have == 0 || n.MaxRequest < have) {
			limits.Pace.MaxRequest = n.MaxRequest
		}
	}
	var stats protocol.StatList
	err := Patiently(ctx, func() (err error) {
		stats, err = r.Client.Stats(ctx)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the limits of the node: %w", err)
	}
	named := map[string]protocol.Stat{} // A gateway has none of these.
	for _, s := range stats {
		named[s.Name] = s
	}
	limits.MemoryMax, limits.MemoryUsed = int(named["columns_max_bytes"].Number), int(named["columns_bytes"].Number)
	if named["disk_low"].Number != 0 && named["role"].Text == "standalone" { // a cluster may have another master
		return fmt.Errorf("%w: the node rejects writes because its disk has %.0f bytes free, with a reserve of %.0f", importer.ErrLimit,
			named["disk_free_bytes"].Number, named["disk_reserve_bytes"].Number)
	}
	return nil
}

// Shards returns the number of shards, or 1 if the cluster does not tell it to this user.
func (r *Remote) Shards(ctx context.Context) int {
	status, err := r.Client.ClusterStatus(ctx)
	if err != nil {
		return 1
	}
	return max(status.Shards, 1)
}

func (r *Remote) Expired(ctx context.Context, w *protocol.Remove) (found protocol.Removed, err error) {
	err = Patiently(ctx, func() (err error) {
		found, err = r.Client.Remove(ctx, w)
		return err
	})
	return found, err
}

// Imports takes two requests, since a linearizable listing would wait for a shard that is down.
func (r *Remote) Imports(ctx context.Context) ([]protocol.Import, error) {
	var catalog protocol.Catalog
	if err := Patiently(ctx, func() error { return r.Client.Catalog(ctx, &catalog, client.Linearizable()) }); err != nil {
		return nil, err
	}
	timeout := RequestTimeout
	if slices.ContainsFunc(catalog.Tables, func(t *protocol.Table) bool { return t.Placement == protocol.PlacementSplit }) {
		timeout = shardedListTimeout
	}
	var l protocol.ImportList
	err := Patiently(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return r.Client.Imports(ctx, &l, client.AtLeast(r.Client.Applied()))
	})
	return l.Imports, err
}

func (r *Remote) Undo(ctx context.Context, id protocol.ImportID, dry bool) (protocol.Removed, error) {
	return r.Client.UndoImport(ctx, id, dry)
}
