package feeder

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// engineCluster is the real engine on a store in memory. Its calls take no simulated time: a feeder
// holds locks around them, and time stands still while a goroutine waits for a lock.
type engineCluster struct {
	*engine.Engine
	t       *testing.T
	mutex   sync.Mutex
	delayed sync.WaitGroup
	// frozenAt is the time of all writes and the master's present, once its clock has stepped back.
	// It is 0 while that clock is right.
	frozenAt atomic.Int64
	// lacksAdmin forbids the feeders to change tables.
	lacksAdmin atomic.Bool
	// gated, if it is set, selects the writes that not all nodes are known to support.
	gated atomic.Pointer[func(*protocol.Write) bool]
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openEngine(t *testing.T) *engineCluster {
	st, err := store.Open("data", store.Options{FS: vfs.NewMem(), CacheBytes: 1 << 20, MemTableBytes: 4 << 20, Logger: slog.New(slog.DiscardHandler)})
	must(t, err)
	e := &engineCluster{t: t}
	t.Cleanup(func() {
		e.delayed.Wait()
		must(t, st.Close())
	})
	e.Engine, err = engine.Open(st, engine.Options{NoSync: true})
	must(t, err)
	return e
}

// commit does what a master does with a write.
func (e *engineCluster) commit(w *protocol.Write) error {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	if gated := e.gated.Load(); gated != nil && (*gated)(w) {
		return protocol.Errorf(protocol.CodeUnsupported, "a node did not report its version")
	}
	w.Time = cmp.Or(e.frozenAt.Load(), time.Now().Unix())
	if err := e.Check(w); err != nil {
		return err
	}
	w, err := e.Localize(w)
	if err != nil {
		return err
	}
	outcomes, err := e.Apply(e.Applied()+1, []*protocol.Write{w})
	if err != nil {
		e.t.Error(err)
		return err
	}
	return outcomes[0]
}

// writeFault is what happens to a write whose sender sees a timeout.
type writeFault int

const (
	requestLost writeFault = iota
	responseLost
	appliedLate  // by writeDelay
	senderKilled // after the write is applied
	writeFaults
)

const writeDelay = 3 * time.Second

// clusterLink is the connection of one feeder. It is a record.Client.
type clusterLink struct {
	cluster     *engineCluster
	stop        context.CancelFunc // of the feeder
	cut, killed atomic.Bool
	fuse        atomic.Int32 // counts down the writes of data until the fault
	fault       atomic.Int32 // a writeFault
	slaveReads  atomic.Int32 // counts down the lists of feeds that a slave gives, with the right time
}

func (c *clusterLink) kill() {
	c.killed.Store(true)
	c.stop()
}

func (c *clusterLink) broken(ctx context.Context) error {
	if c.cut.Load() || c.killed.Load() {
		return protocol.ErrUnavailable
	}
	return ctx.Err()
}

// transfer copies a message as the wire does, so that the feeder and the engine share no memory.
func (c *clusterLink) transfer(ctx context.Context, from, to protocol.Message) error {
	return cmp.Or(c.broken(ctx), to.Decode(from.AppendTo(nil)))
}

func (c *clusterLink) write(ctx context.Context, sent, received protocol.Message, w *protocol.Write) error {
	if err := c.transfer(ctx, sent, received); err != nil {
		return err
	}
	onlyStatus := w.Feed != nil && len(w.Feed.Put.Reports)+len(w.Feed.Removals)+len(w.Feed.Subjects) == 0
	if onlyStatus || c.fuse.Add(-1) != 0 {
		return c.cluster.commit(w)
	}
	switch writeFault(c.fault.Load()) {
	case responseLost:
		c.cluster.commit(w)
	case appliedLate:
		c.cluster.delayed.Go(func() {
			time.Sleep(writeDelay)
			c.cluster.commit(w)
		})
	case senderKilled:
		c.cluster.commit(w)
		c.kill()
	}
	return protocol.ErrUnknownOutcome
}

func (c *clusterLink) Feed(ctx context.Context, req *protocol.FeedWrite, _ ...client.CallOption) (uint64, error) {
	w := &protocol.Write{Feed: &protocol.FeedWrite{}}
	return 0, c.write(ctx, req, w.Feed, w)
}

func (c *clusterLink) Rename(ctx context.Context, req *protocol.Rename, _ ...client.CallOption) (protocol.Removed, error) {
	w := &protocol.Write{Rename: &protocol.Rename{}}
	return protocol.Removed{}, c.write(ctx, req, w.Rename, w)
}

func (c *clusterLink) PutTables(ctx context.Context, req *protocol.PutTables, _ ...client.CallOption) (uint64, error) {
	if c.cluster.lacksAdmin.Load() {
		return 0, protocol.ErrForbidden
	}
	w := &protocol.Write{Tables: &protocol.PutTables{}}
	return 0, c.write(ctx, req, w.Tables, w)
}

func (c *clusterLink) Feeds(ctx context.Context, list *protocol.FeedList, _ ...client.CallOption) error {
	feeds := c.cluster.Feeds()
	if c.slaveReads.Add(-1) < 0 {
		feeds.Now = cmp.Or(c.cluster.frozenAt.Load(), feeds.Now)
	}
	return c.transfer(ctx, feeds, list)
}

func (c *clusterLink) Catalog(ctx context.Context, catalog *protocol.Catalog, _ ...client.CallOption) error {
	return c.transfer(ctx, c.cluster.Catalog(), catalog)
}

func (c *clusterLink) Subjects(ctx context.Context, q *protocol.ListSubjects, list *protocol.SubjectList, _ ...client.CallOption) error {
	return cmp.Or(c.broken(ctx), c.cluster.Subjects(q, list))
}

func (c *clusterLink) Period(ctx context.Context, q *protocol.Period, r *protocol.Result, _ ...client.CallOption) error {
	return cmp.Or(c.broken(ctx), c.cluster.Query(q, r))
}

func (c *clusterLink) Recent(ctx context.Context, q *protocol.Recent, r *protocol.Result, _ ...client.CallOption) error {
	return cmp.Or(c.broken(ctx), c.cluster.Query(q, r))
}

func (c *clusterLink) ClusterStatus(ctx context.Context, _ ...client.CallOption) (*protocol.ClusterStatus, error) {
	return &protocol.ClusterStatus{ClusterID: "memory"}, c.broken(ctx)
}

// Nodes announces a small limit, so that copies and batches need several writes.
func (c *clusterLink) Nodes() []client.NodeStatus { return []client.NodeStatus{{MaxRequest: 1024}} }

// table returns a daily table as it is, or as it will be created.
func (c *clusterLink) table(ctx context.Context, name string) (protocol.Table, error) {
	var catalog protocol.Catalog
	err := c.Catalog(ctx, &catalog)
	for _, t := range catalog.Tables {
		if t.Name == name {
			return *t, err
		}
	}
	return protocol.Table{Name: name, Cadence: protocol.CadenceDay, MarketZone: "America/New_York"}, err
}
