package replica

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/disk"
)

// pipeline wraps a pipeline of the library, and buffers the answers until their reader takes them.
//
// The library (1.8.0, issue 612) stops its reader at the first answer that is a refusal or an
// error. Its sender may send once more before it notices, and then both the sender and the
// transport wait for ever. The slave then gets heartbeats but no entries as long as the master
// leads, and the master cannot be stopped. Since the answers are taken at once, nothing waits for
// the reader here.
type pipeline struct {
	raft.AppendPipeline
	to      raft.Server // without its suffrage
	answers chan raft.AppendFuture
	closed  chan struct{}
	once    sync.Once
	rounds  atomic.Uint64 // counts the requests of the library, for handover.go

	disk      *disk.Disk
	commits   *commits
	news      chan struct{} // has a token when committed has changed; of capacity 1
	committed atomic.Pointer[entryID]
	sending   sync.Mutex // guards what follows, and the order of requests
	sent      sentEntries
}

func newPipeline(of raft.AppendPipeline, to raft.Server, d *disk.Disk, c *commits) *pipeline {
	p := &pipeline{AppendPipeline: of, to: to, answers: make(chan raft.AppendFuture), closed: make(chan struct{}), disk: d, commits: c,
		news: make(chan struct{}, 1)}
	c.add(p)
	go p.forward()
	go p.tell()
	return p
}

// forward takes answers as they arrive and passes them on in order, until the pipeline is closed.
func (p *pipeline) forward() {
	var waiting []raft.AppendFuture // at most one more than were sent since the reader ended
	for {
		var next raft.AppendFuture
		var out chan raft.AppendFuture
		if len(waiting) > 0 {
			next, out = waiting[0], p.answers
		}
		select {
		case f := <-p.AppendPipeline.Consumer():
			waiting = append(waiting, f)
		case out <- next:
			waiting = waiting[1:]
		case <-p.closed:
			return
		}
	}
}

// Consumer implements raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

// Close implements raft.AppendPipeline.
func (p *pipeline) Close() error {
	p.once.Do(func() {
		p.commits.remove(p)
		close(p.closed)
	})
	return p.AppendPipeline.Close()
}

// AppendEntriesPipeline implements raft.Transport with a pipeline whose sender never waits for the
// reader.
func (k keptTransport) AppendEntriesPipeline(id raft.ServerID, address raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := k.NetworkTransport.AppendEntriesPipeline(id, k.target(id, address))
	if err != nil {
		return nil, err
	}
	return newPipeline(p, raft.Server{ID: id, Address: address}, k.disk, k.commits), nil
}

// closeMoved closes the pipelines to former addresses of members. The library sends heartbeats to
// a new address at once, but entries to the old one for as long as that connection lasts.
func (c *commits) closeMoved(servers raft.Configuration) {
	c.mu.Lock()
	open := slices.Collect(maps.Keys(c.pipelines))
	c.mu.Unlock()
	for _, p := range open {
		if slices.ContainsFunc(servers.Servers, func(s raft.Server) bool { return s.ID == p.to.ID && s.Address != p.to.Address }) {
			_ = p.Close() // the library's next request fails, and it connects again
		}
	}
}

// SetHeartbeatHandler implements raft.Transport.
func (k keptTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	if handle == nil {
		k.NetworkTransport.SetHeartbeatHandler(nil)
		return
	}
	k.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		k.beats.RLock()
		defer k.beats.RUnlock()
		handle(rpc)
	})
}

// settle waits for the heartbeats that the library still handles after it was shut down. They may
// write a new term.
func (k keptTransport) settle() {
	k.beats.Lock()
	defer k.beats.Unlock()
}
