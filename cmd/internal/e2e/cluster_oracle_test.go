package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// clustered is three nodes of one cluster in this process, asked through the SDK: a read goes to
// any of them. Now and then, before a write, the node that leads is closed and opened again.
type clustered struct {
	wired // its client and its queries
	dir   string
	nodes [3]*server.Node
	o     [3]server.Options
	wrote int
	lease time.Duration
	fatal chan error // the first reason of a node to end its process
}

var (
	_ oracletest.Target = (*clustered)(nil)
	_ oracletest.Sparse = (*clustered)(nil)
)

// Sparse says that the log has entries besides the writes.
func (*clustered) Sparse() {}

// Leases of a master. A busy machine takes the lead from a master with a short one now and then.
const (
	shortLease = 100 * time.Millisecond
	longLease  = 2 * time.Second // for a restore: a master ends if it loses the lead meanwhile
)

func openClustered(t testport.T, lease time.Duration) (*clustered, error) {
	dir, err := os.MkdirTemp("", "kamaitachi-cluster-")
	if err != nil {
		return nil, err
	}
	c := &clustered{dir: dir, lease: lease, fatal: make(chan error, 1)}
	if err := c.open(t); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *clustered) options(t testport.T, i int) server.Options {
	o := server.Options{Dir: filepath.Join(c.dir, fmt.Sprint(i)), Listen: testport.Address(t), Logger: slog.New(slog.DiscardHandler),
		Cluster: &server.Cluster{RaftOptions: replica.RaftOptions{
			Listen: testport.Address(t), Bootstrap: i == 0, Heartbeat: c.lease + shortLease, Election: c.lease + shortLease,
			Lease: c.lease, CommitEvery: 5 * time.Millisecond, PollEvery: 10 * time.Millisecond,
			PromoteAfter: 20 * time.Millisecond, Fatal: c.noteFatal,
		}}}
	o.Store.CacheBytes, o.Store.MemTableBytes = 4<<20, 1<<20
	o.Log.Now = func() time.Time { return time.Unix(c.clock.Load(), 0) }
	if i > 0 {
		o.Cluster.ClusterID = c.nodes[0].ClusterID()
	}
	return o
}

// noteFatal keeps an error for Close, so that it fails one test and does not end all of them.
func (c *clustered) noteFatal(err error) {
	select {
	case c.fatal <- err:
	default:
	}
}

func (c *clustered) open(t testport.T) (err error) {
	var addresses []string
	for i := range c.nodes {
		c.o[i] = c.options(t, i)
		if c.nodes[i], err = server.Open(c.o[i]); err != nil {
			return err
		}
		addresses = append(addresses, c.nodes[i].Addr().String())
	}
	if err := c.await("one node leads", func() bool { return c.nodes[0].Ready() }); err != nil {
		return err
	}
	for _, n := range c.nodes[1:] {
		if err := c.join(n); err != nil {
			return err
		}
	}
	if err := c.await("all vote and answer", c.whole); err != nil {
		return err
	}
	c.client, err = client.Connect(context.Background(), client.Options{Addresses: addresses,
		Timeouts: client.Timeouts{Request: raceflag.Stretch(10 * time.Second)}, // a write may wait for several elections
		Pool:     client.Pool{Backoff: 50 * time.Millisecond, MaxBackoff: 50 * time.Millisecond},
		Breaker:  client.Breaker{Pause: 50 * time.Millisecond},
		Retry:    client.Retry{Max: 10, Share: -1, MaxBackoff: 50 * time.Millisecond}})
	return err
}

// join asks until a node is taken in, as its process would: a master may lose a short lease.
func (c *clustered) join(n *server.Node) (refused error) {
	err := c.await("a node joins", func() bool {
		refused = n.Join(context.Background(), c.nodes[0].Replication())
		return refused == nil
	})
	return errors.Join(err, refused)
}

// whole reports whether all nodes vote and answer.
func (c *clustered) whole() bool {
	voters := 0
	for _, m := range c.nodes[0].Status().Members {
		if m.Voter {
			voters++
		}
	}
	for _, n := range c.nodes {
		if !n.Ready() {
			return false
		}
	}
	return voters == len(c.nodes)
}

func (c *clustered) await(what string, done func() bool) error {
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			return fmt.Errorf("not within a minute: %s", what)
		}
	}
	return nil
}

// masterEvery is after how many writes the node that leads is replaced.
const masterEvery = 8

// Apply sends a write through the SDK, which finds the master.
func (c *clustered) Apply(w *protocol.Write) (uint64, error) {
	if c.wrote++; c.wrote%masterEvery == 0 {
		if err := c.replaceMaster(); err != nil {
			panic(fmt.Sprintf("replace the master: %v", err))
		}
	}
	return c.wired.Apply(w)
}

// replaceMaster closes the node that leads, so that another one does, and opens it again.
func (c *clustered) replaceMaster() error {
	for i, n := range c.nodes {
		if n.Role() != replica.RoleMaster {
			continue
		}
		if err := n.Close(); err != nil {
			return err
		}
		var err error
		if c.nodes[i], err = server.Open(c.o[i]); err != nil {
			return err
		}
		return c.await("all answer again", c.whole)
	}
	return nil // an election is on
}

// numbering returns the numbers that the subjects of a store have, with their epoch.
func numbering(dir string) (string, error) {
	st, err := store.Open(dir, store.Options{ReadOnly: true})
	if err != nil {
		return "", err
	}
	defer st.Close()
	n, err := st.Numbering()
	text := fmt.Sprintf("%x: %d given", n.Epoch, n.Next)
	return text, errors.Join(err, st.EachNumber(func(subject []byte, number uint32) error {
		text += fmt.Sprintf(", %s=%d", subject, number)
		return nil
	}))
}

// settled waits until all nodes have applied the same.
func (c *clustered) settled() error {
	return c.await("all nodes have applied the same", func() bool {
		at := c.nodes[0].Applied()
		return at == c.nodes[1].Applied() && at == c.nodes[2].Applied()
	})
}

// equalRows closes the nodes once all have applied the same, and reports whether their stores are
// whole, have the same rows, and know the subjects by the same numbers.
func (c *clustered) equalRows() error {
	if err := c.settled(); err != nil {
		return err
	}
	var hashes, numbers []string
	for i, n := range c.nodes {
		if err := n.Close(); err != nil {
			return err
		}
		c.nodes[i] = nil
	}
	for i := range c.o {
		report, err := store.Verify(c.o[i].Dir)
		if err != nil {
			return err
		}
		known, err := numbering(c.o[i].Dir)
		if err != nil {
			return err
		}
		hashes, numbers = append(hashes, report.RowHash), append(numbers, known)
	}
	if numbers[0] != numbers[1] || numbers[0] != numbers[2] || strings.HasPrefix(numbers[0], "0:") {
		return fmt.Errorf("the subjects of the three nodes have the numbers %q", numbers)
	}
	if hashes[0] != hashes[1] || hashes[0] != hashes[2] {
		return fmt.Errorf("the rows of the three nodes have the hashes %v", hashes)
	}
	return nil
}

func (c *clustered) Close() error {
	var errs []error
	if c.client != nil {
		errs = append(errs, c.client.Close())
	}
	for _, n := range c.nodes {
		if n != nil {
			errs = append(errs, n.Close())
		}
	}
	if len(c.fatal) > 0 {
		errs = append(errs, <-c.fatal)
	}
	return errors.Join(append(errs, os.RemoveAll(c.dir))...)
}

// Every answer of every node, given while writes go on and masters change, is what the oracle says
// at the answer's index.
func TestClusterAnswersAsTheOracleWhileMastersChange(t *testing.T) {
	t.Parallel()
	var changes atomic.Int64
	rapid.Check(t, func(t *rapid.T) {
		c, err := openClustered(t, shortLease)
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			changes.Add(int64(c.wrote / masterEvery))
			if err := c.Close(); err != nil {
				t.Error(err)
			}
		}()
		if failure := oracletest.RunRacing(t, 3, c); failure != "" {
			t.Fatal(failure)
		}
		if err := c.equalRows(); err != nil {
			t.Error(err)
		}
	})
	if changes.Load() == 0 {
		t.Error("the master never changed: this says little")
	}
}
