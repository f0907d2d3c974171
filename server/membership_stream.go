package server

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

// streamMember is the membership of a node whose log is an external stream.
type streamMember struct {
	standalone
	stream  *stream.Log
	native  atomic.Pointer[string] // the advertised address
	refusal atomic.Pointer[error]  // why awaitBase has not returned; nil = it has
}

// settle keeps the readiness of the node in step with its log, and writes what a new or
// restored cluster lacks.
func (s *streamMember) settle(ctx context.Context) {
	if err := s.awaitBase(ctx); err != nil {
		return // the node is closed
	}
	s.settling.Go(func() { s.upgrade(ctx) })
	tick := time.NewTicker(numberEvery)
	defer tick.Stop()
	for served, due := false, true; ; {
		changed := s.stream.Changed()
		ready := s.stream.Ready() == nil
		if ready && due {
			due = false
			s.initialize(ctx, !served)
			continue
		}
		ready = ready && (served || !s.bare())
		if s.setReady(ctx, ready); ready && !served {
			s.held.active() // a node that joins learns only now which levels are in use
			served = true
			s.o.Logger.Info("the node is ready", "role", s.Role(), "applied", s.Applied())
		}
		select {
		case <-changed:
		case <-tick.C:
			due = true
		case <-ctx.Done():
			return
		}
	}
}

// initialize fills an empty catalog and numbers the subjects, unless another node already has.
// Several nodes may still do so at once, which is harmless.
func (s *streamMember) initialize(ctx context.Context, catalog bool) {
	if !(catalog && s.bare()) && s.engine.Epoch() != 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fillTimeout)
	defer cancel()
	err := s.catchUp(ctx)
	if err == nil && catalog {
		err = s.fillCatalog(ctx)
	}
	if err != nil {
		s.o.Logger.Debug("cannot initialize the data yet", "error", err)
		return
	}
	s.numberSubjects(ctx)
}

// readiness is Readiness of a node on a stream that is not ready.
func (s *streamMember) readiness() (data, replication error) {
	if refusal := s.refusal.Load(); refusal != nil {
		return nil, *refusal
	}
	switch err := s.stream.Ready(); {
	case err != nil:
		return nil, err
	case s.bare():
		return errBare, nil
	}
	return nil, errBehind // settle has yet to notice
}

var errNoMembers = protocol.Errorf(protocol.CodeBadRequest, "a cluster on JetStream has no members to add or remove; start or stop the node")

func (*streamMember) join(context.Context, []string) error { return errNoMembers }
func (*streamMember) expel(context.Context, string) error  { return errNoMembers }
func (*streamMember) role() string                         { return replica.RoleMaster }
func (s *streamMember) catchUp(ctx context.Context) error  { return s.stream.Barrier(ctx) }
func (s *streamMember) lead(context.Context) error         { return cmp.Or(s.mayAppend(), s.stream.Writable()) }

func (s *streamMember) installable(ctx context.Context) error {
	if err := s.mayAppend(); err != nil {
		return err
	}
	return s.stream.Installable(ctx)
}

func (s *streamMember) advertise(listener string) error {
	native, err := replica.Advertise(s.o.Stream.Native, listener)
	if err != nil {
		return fmt.Errorf("%w: Stream.Native: %w", ErrOptions, err)
	}
	s.native.Store(&native)
	return nil
}

func (s *streamMember) addresses() (native, replication string) {
	if native := s.native.Load(); native != nil {
		return *native, ""
	}
	return s.standalone.addresses()
}

func (s *streamMember) hold(ctx context.Context, q *protocol.Backup) (uint64, error) {
	if q.Hold {
		if err := s.mayAppend(); err != nil {
			return 0, err
		}
		return s.stream.Hold(ctx)
	}
	return q.At, s.stream.WaitApplied(ctx, q.At)
}

func (s *streamMember) install(ctx context.Context, dir string, allowed func() error) (uint64, error) {
	applied, err := s.stream.InstallIf(ctx, dir, allowed)
	if err == nil {
		s.numberSubjects(ctx)
	}
	return applied, err
}

func (*streamMember) repair(string) string {
	return "a file of the store is damaged; move the data directory away and restart the node, which then loads a checkpoint and the log"
}

// peers returns the known nodes of a cluster on a stream, this one first.
func (s *streamMember) peers() []Peer {
	all := []Peer{{Node: s.nodeID, Shard: s.o.Stream.Shard}}
	if !s.unready.Load() && !s.closed.Load() {
		all[0].Native = s.Native()
	}
	return append(all, s.o.Stream.otherPeers(s.nodeID)...)
}

// otherPeers returns the known nodes, except for self.
func (s *Stream) otherPeers(self string) []Peer {
	if s.Peers == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Peers()), func(p Peer) bool { return p.Node == self })
}

// describe fills in the status of a node on a stream. It presents itself as the master and
// the only voter, so that a client which knows only the built-in log sees a working cluster.
func (s *streamMember) describe(c *protocol.ClusterStatus) {
	st := s.stream.Status()
	c.Formed, c.Committed, c.Master = true, st.Last, s.nodeID
	c.Log, c.Shard, c.Shards, c.First = st.Service, s.o.Stream.Shard, max(s.o.Stream.Shards, 1), st.First
	if st.Checkpoints != nil {
		c.Checkpoint = st.Checkpoints.Index
	}
	if st.Problem != nil {
		c.Problem = st.Problem.Error()
	} else if st.Risks != "" {
		c.Problem = stream.ErrUnsafe.Error() + ": " + st.Risks
	}
	for _, p := range s.peers() {
		c.Nodes = append(c.Nodes, protocol.ClusterNode{Node: p.Node, Native: p.Native, Shard: p.Shard, Learner: true})
	}
	self := &c.Nodes[0]
	self.Voter, self.Learner, self.Heard, self.Applied, self.Lag = true, false, true, st.Applied, st.Last-st.Applied
}

// status is Status of a node on a stream.
func (s *streamMember) status() replica.Status {
	var c protocol.ClusterStatus
	s.describe(&c)
	st := replica.Status{Cluster: s.clusterID, Node: s.nodeID, Role: replica.RoleMaster, Ready: s.Ready(), Formed: true,
		Applied: c.Nodes[0].Applied, Committed: c.Committed, Last: c.Committed, Snapshot: c.Checkpoint}
	for _, m := range c.Nodes {
		st.Members = append(st.Members, replica.Member{Node: m.Node, Native: m.Native, Voter: m.Voter, Learner: m.Learner, Known: m.Heard,
			Applied: m.Applied, Lag: m.Lag})
	}
	st.Master = st.Members[0]
	return st
}

// appendMembers appends the statistics of a node on a stream.
func (s *streamMember) appendMembers(list protocol.StatList) protocol.StatList {
	st, e, flag := s.stream.Status(), s.engine.Stats(), map[bool]int{true: 1}
	list = append(list, protocol.Stat{Name: "log", Text: st.Service}, protocol.Stat{Name: "stream", Text: st.Name})
	if st.Problem != nil {
		list = append(list, protocol.Stat{Name: "stream_problem", Text: st.Problem.Error()})
	}
	if st.Risks != "" {
		list = append(list, protocol.Stat{Name: "stream_risks", Text: st.Risks})
	}
	readers := make([]int, max(s.o.Stream.Shards, 1))
	for _, p := range s.peers() {
		if p.Native != "" && 0 <= p.Shard && p.Shard < len(readers) {
			readers[p.Shard]++
		}
	}
	list = append(list,
		stat("ready", flag[!s.unready.Load()]),
		stat("shard", s.o.Stream.Shard),
		stat("shards", len(readers)),
		stat("shard_min_readers", slices.Min(readers)),
		stat("kept_roots", e.KeptRoots),
		stat("kept_roots_bytes", e.KeptBytes),
		stat("stream_first_index", st.First),
		stat("stream_last_index", st.Last),
		stat("stream_lag", st.Last-st.Applied),
		stat("stream_unusable", flag[st.Problem != nil]),
		stat("stream_full", flag[st.Space.Full != nil]),
		stat("stream_bytes", st.Space.Bytes),
		stat("stream_limit_bytes", st.Space.Limit),
		stat("stream_unsafe", flag[st.Risks != ""]),
		stat("stream_reopened", st.Reopened),
		stat(statWriteLevel, s.o.Log.Release.MaxLevel()),
	)
	c := st.Checkpoints
	if c == nil {
		return list
	}
	if c.Err != nil {
		list = append(list, protocol.Stat{Name: "checkpoint_error", Text: c.Err.Error()})
	}
	return append(list,
		stat("checkpoint_index", c.Index),
		stat("checkpoint_time", max(c.Time.Unix(), 0)),
		stat("checkpoint_bytes", c.Bytes),
		stat("checkpoint_failing", flag[c.Err != nil]),
		stat("checkpoints_saved", c.Saved),
		stat("checkpoints_failed", c.Failed),
		stat("checkpoints_damaged", c.Damaged),
		stat("checkpoint_uploaded_bytes", c.Uploaded),
	)
}
