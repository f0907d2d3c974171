//go:build simulation

package simulation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
)

const (
	dataDir = "data"
	logDir  = "data/raft"
)

// process is a node from one start to its end. A crash cannot end its goroutines: it takes the
// disk as it is at that moment, and the process is closed aside, where nobody hears of it any more.
type process struct {
	c       *cluster
	node    *node
	name    string
	disk    *disk
	port    *port
	dead    atomic.Bool
	state   *state.State
	raft    *replica.Raft
	opening chan struct{} // closed when it is open, or cannot be opened
	closing sync.Once
	closed  chan struct{} // closed when it is closed
}

// open opens the state and the log.
func (p *process) open(o replica.RaftOptions) (err error) {
	defer close(p.opening)
	fsys := p.disk.fs()
	so := store.Options{FS: fsys, CacheBytes: 1 << 20, MemTableBytes: 256 << 10, Logger: p.logger(slog.LevelInfo)}
	if p.state, err = state.Open(dataDir, so, engine.Options{NoSync: true}); err != nil {
		return fmt.Errorf("its state: %w", err)
	}
	o.Dir, o.FS, o.Machine, o.Logger = logDir, fsys, p.state, p.logger(slog.LevelDebug)
	o.Listen, o.Listener, o.Dialer, o.Fatal = p.node.address, p.port, p.port, p.fatal
	o.Log.Now = func() time.Time { return time.Now().Add(time.Duration(p.node.clock.Load())) }
	if p.raft, err = replica.Open(o); err != nil {
		return fmt.Errorf("its log: %w", errors.Join(err, p.state.Close()))
	}
	return nil
}

func (p *process) logger(least slog.Level) *slog.Logger {
	return slog.New(lines{t: p.c.trace, of: p, least: least})
}

// logged looks at what the process logs.
func (p *process) logged(r slog.Record, text string) {
	if p.dead.Load() {
		return
	}
	if r.Message == "raft: entering candidate state" {
		p.c.candidacy.Notify()
	}
	if r.Message == "raft: election won" {
		r.Attrs(func(a slog.Attr) bool {
			if a.Key == "term" {
				p.c.elected(p, a.Value.String())
			}
			return true
		})
	}
	damaged := r.Message == "raft: failed to take snapshot" && strings.Contains(text, "damaged")
	if (r.Level >= slog.LevelError || damaged) && !p.disk.hasFailed() {
		p.c.trace.failf("%s logs an error without a reason: %s%s", p.name, r.Message, text)
	}
}

// fatal is called when the process cannot go on.
func (p *process) fatal(err error) {
	if p.dead.Load() {
		return
	}
	if !p.disk.hasFailed() {
		p.c.trace.failf("%s ends by itself: %v", p.name, err)
	}
	p.c.trace.addf("%s ends: %v", p.name, err)
	p.kill(100, true, time.Second)
}

// kill ends the process at once. That many percent of what it has not synced stay on the disk. If
// the machine keeps its power the others learn it. The node starts again after a while.
func (p *process) kill(percent int, powered bool, down time.Duration) {
	if p.c.ending.Load() || !p.dead.CompareAndSwap(false, true) {
		return
	}
	p.port.end(powered) // before the disk is taken: others must know nothing that it lacks
	left := p.disk.left(percent, rand.New(rand.NewPCG(p.c.seed, uint64(p.node.starts))))
	p.node.ended(p, left, down)
	p.c.running.Go(p.close)
}

// close closes the process, which may be dead, and returns when it is closed.
func (p *process) close() {
	<-p.opening
	if p.raft == nil {
		return
	}
	p.closing.Do(func() {
		defer close(p.closed)
		if err := errors.Join(p.raft.Close(), p.state.Close()); err != nil && !p.dead.Load() && !p.disk.hasFailed() {
			p.c.trace.failf("%s does not close: %v", p.name, err)
		}
	})
}

// value returns the value of a subject on this node; 0: it has none.
func (p *process) value(subject string) float64 {
	var r protocol.Result
	if err := p.state.Engine().Query(&protocol.Get{Subject: subject}, &r); err != nil || len(r.Values) == 0 {
		return 0
	}
	return r.Values[0]
}

// node is one of the machines of a cluster.
type node struct {
	c       *cluster
	number  int
	address string
	options replica.RaftOptions
	clock   atomic.Int64 // its wall clock is so many nanoseconds ahead

	disk   *vfs.MemFS // as the next start finds it; guarded by c.mu, as what follows
	run    *process   // nil: it is down
	starts int
}

// ended notes the end of a process, and has the node started again after a while.
func (n *node) ended(p *process, left *vfs.MemFS, down time.Duration) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	if n.run == p {
		n.run, n.disk = nil, left
	}
	n.c.running.Go(func() {
		time.Sleep(down)
		n.start()
	})
}

// start starts the node, and waits until it is open.
func (n *node) start() {
	n.c.mu.Lock()
	if n.run != nil || n.c.ending.Load() {
		n.c.mu.Unlock()
		return
	}
	n.starts++
	p := &process{c: n.c, node: n, name: fmt.Sprintf("node%d/%d", n.number, n.starts), disk: &disk{mem: n.disk}, opening: make(chan struct{}),
		closed: make(chan struct{})}
	p.disk.crash = func() {
		n.c.trace.addf("%s loses power at a write", p.name)
		p.kill(n.c.survives(), false, n.c.downtime())
	}
	p.port = n.c.network.listen(n.address)
	n.run = p
	if n.c.atWrite > 0 {
		p.disk.until, n.c.atWrite = n.c.atWrite, 0
	}
	n.c.mu.Unlock()
	n.c.trace.addf("%s starts", p.name)
	err := p.open(n.options)
	switch {
	case p.dead.Load():
	case err != nil:
		n.c.trace.failf("%s does not start: %v", p.name, err)
		p.port.Close()
	default:
		n.c.running.Go(p.join)
		n.c.running.Go(p.obey)
	}
}

// alive returns the process if the node is open and runs.
func (n *node) alive() *process {
	n.c.mu.Lock()
	p := n.run
	n.c.mu.Unlock()
	if p == nil {
		return nil
	}
	select {
	case <-p.opening:
		if p.raft != nil && !p.dead.Load() {
			return p
		}
	default:
	}
	return nil
}

// restart ends the process in order, and starts the node again.
func (p *process) restart() {
	p.close()
	if !p.c.ending.Load() && p.dead.CompareAndSwap(false, true) {
		p.port.end(true)
		p.node.ended(p, p.disk.mem, 0)
	}
}

// replace removes the node from its cluster, and starts it again with an empty disk.
func (p *process) replace() {
	ctx, cancel := context.WithTimeout(context.Background(), longest)
	defer cancel()
	m := p.c.master()
	if m == nil || m == p {
		return
	}
	if err := m.raft.Remove(ctx, p.raft.NodeID()); err != nil || m.dead.Load() {
		p.c.trace.addf("%s is not removed: %v", p.name, err)
		return
	}
	p.c.trace.addf("%s is removed", p.name)
	if p.c.ending.Load() || !p.dead.CompareAndSwap(false, true) {
		return
	}
	p.port.end(true)
	p.node.ended(p, vfs.NewCrashableMem(), 0)
	p.c.running.Go(p.close)
}

// obey starts the node again if it learns that it was removed, as an operator does.
func (p *process) obey() {
	select {
	case <-p.raft.Removed():
		p.c.trace.addf("%s has learned that it was removed", p.name)
		p.restart()
	case <-p.closed:
	}
}

// join asks the master to take the node in, as every node does when it starts.
func (p *process) join() {
	for !p.dead.Load() && !p.c.ending.Load() && p.raft.Role() != replica.RoleMaster {
		ctx, cancel := context.WithTimeout(context.Background(), oneTry)
		err := p.raft.JoinBy(ctx, addresses...)
		cancel()
		if err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}
