package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// raftMember is the membership of a node on the built-in log.
type raftMember struct {
	standalone
	raft    *replica.Raft
	leaving sync.Once // hands leadership over
}

// settle looks, until the node is ready, at what it still lacks, and fills an empty catalog where
// the node leads. It goes on until the node is removed from its cluster, from when on no query is
// answered any more.
func (r *raftMember) settle(ctx context.Context) {
	tick := time.NewTicker(settleEvery)
	defer tick.Stop()
	for r.unsettled(ctx) != nil {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
	r.held.active() // a node that joins learns only now which levels are in use
	r.setReady(ctx, true)
	r.o.Logger.Info("the node is ready", "role", r.Role(), "applied", r.Applied())
	tick.Reset(numberEvery)
	for {
		changed := r.raft.Changed()
		r.setReady(ctx, r.raft.Differs() == "" && r.raft.Ready())
		select {
		case <-changed:
			continue
		case <-tick.C:
			if r.raft.Role() == replica.RoleMaster {
				r.numberSubjects(ctx)
			}
			continue
		case <-r.raft.Removed():
			r.unready.Store(true)
		case <-ctx.Done():
		}
		return
	}
}

// unsettled returns what the node still lacks, or nil.
func (r *raftMember) unsettled(ctx context.Context) error {
	if !r.raft.Ready() {
		return errBehind
	}
	if r.raft.Differs() != "" {
		return errDiffers
	}
	if !r.bare() {
		return nil
	}
	if r.raft.Role() == replica.RoleMaster {
		ctx, cancel := context.WithTimeout(ctx, fillTimeout)
		defer cancel()
		if err := r.fillCatalog(ctx); err != nil {
			r.o.Logger.Debug("cannot initialize the catalog yet", "error", err)
		}
	}
	return r.bareReason()
}

// bareReason returns why the catalog is empty, or nil when it is not.
func (r *raftMember) bareReason() error {
	if !r.bare() {
		return nil
	}
	if s := r.raft.Status(); !s.Formed {
		return fmt.Errorf("%w: it waits until %d voters have joined", errBare, r.o.Cluster.Expect)
	}
	return errBare
}

func (r *raftMember) readiness() (data, replication error) {
	select {
	case <-r.raft.Removed():
		return nil, errGone
	default:
	}
	if damage := r.raft.Repairing(); damage != "" {
		return nil, fmt.Errorf("%w: %s", errRepairing, damage)
	}
	if !r.raft.Ready() {
		return nil, cmp.Or(r.raft.Refusal(), errBehind)
	}
	if why := r.raft.Differs(); why != "" {
		return fmt.Errorf("%w: %s", errDiffers, why), nil
	}
	return r.bareReason(), nil
}

// lead also waits for the entries that are not applied yet, which would be held against the write.
func (r *raftMember) lead(ctx context.Context) error { return r.raft.Lead(ctx) }

func (r *raftMember) installable(ctx context.Context) error   { return r.raft.Lead(ctx) }
func (r *raftMember) addresses() (native, replication string) { return r.raft.Native(), r.raft.Addr() }
func (r *raftMember) role() string                            { return r.raft.Role() }
func (r *raftMember) status() replica.Status                  { return r.raft.Status() }
func (r *raftMember) handOver()                               { r.leaving.Do(r.raft.HandOver) }

func (r *raftMember) advertise(listener string) error {
	native, err := replica.Advertise(r.o.Cluster.Native, listener)
	if err != nil {
		return fmt.Errorf("%w: Cluster.Native: %w", ErrOptions, err)
	}
	return r.raft.SetNative(native)
}

func (r *raftMember) describe(c *protocol.ClusterStatus) {
	s := r.raft.Status()
	c.Role, c.Formed, c.Term, c.Committed, c.Master = s.Role, s.Formed, s.Term, s.Committed, s.Master.Node
	for _, m := range s.Members {
		node := protocol.ClusterNode{Node: m.Node, Native: m.Native, Replication: m.Address, Voter: m.Voter, Learner: m.Learner,
			Heard: m.Known, Applied: m.Applied, Lag: m.Lag}
		if m.Known {
			node.Silence = uint32(time.Since(m.Heard).Milliseconds())
		}
		c.Nodes = append(c.Nodes, node)
	}
}

func (r *raftMember) appendMembers(s protocol.StatList) protocol.StatList {
	st, voters, heard := r.raft.Status(), 0, 0
	lag := uint64(0)
	for _, m := range st.Members {
		if m.Voter {
			voters++
		}
		if m.Known {
			heard++
		}
		if m.Node == st.Node {
			lag = m.Lag
		}
	}
	ready := 1
	if r.unready.Load() {
		ready = 0
	}
	if st.Master.Native != "" {
		s = append(s, protocol.Stat{Name: "master", Text: st.Master.Native})
	}
	if damage := r.raft.Repairing(); damage != "" {
		s = append(s, protocol.Stat{Name: "repairing", Text: damage})
	}
	differ := 0
	if why := r.raft.Differs(); why != "" {
		s, differ = append(s, protocol.Stat{Name: "differs", Text: why}), 1
	}
	if why := r.raft.Disagree(); why != "" {
		s, differ = append(s, protocol.Stat{Name: "disagree", Text: why}), 1
	}
	return append(s,
		stat("rows_compared", r.raft.Compared()),
		stat("rows_differ", differ),
		stat("data_replaced", r.raft.Mended()),
		stat("ready", ready),
		stat("term", st.Term),
		stat("committed_index", st.Committed),
		stat("log_index", st.Last),
		stat("snapshot_index", st.Snapshot),
		stat("lag", lag),
		stat("members", len(st.Members)),
		stat("members_heard", heard),
		stat("voters", voters),
	)
}

func (r *raftMember) join(ctx context.Context, addresses []string) error {
	return r.raft.JoinBy(ctx, addresses...)
}

func (r *raftMember) expel(ctx context.Context, node string) error {
	err := r.raft.Remove(ctx, node)
	if errors.Is(err, replica.ErrMember) {
		return protocol.Errorf(protocol.CodeBadRequest, "%v", err)
	}
	return err
}

func (r *raftMember) install(ctx context.Context, dir string, _ func() error) (uint64, error) {
	tables, err := store.ReadTables(dir, r.o.Logger)
	if err != nil {
		return 0, err
	}
	if err := r.raft.AllowLevel(ctx, r.o.Log.Release.StoredLevel(tables)); err != nil {
		return 0, err
	}
	return r.raft.Install(ctx, dir) // settle numbers its subjects
}

func (r *raftMember) scrubLog(pace func(bytes int) error) (int, error) {
	damaged, err := r.raft.Scrub(pace)
	return len(damaged), err
}

func (r *raftMember) repair(damage string) string {
	if !r.raft.Mend(damage) {
		return r.standalone.repair(damage)
	}
	return "a file of the store is damaged; replacing the data with a copy from another node"
}

func (r *raftMember) awaitRepaired(ctx context.Context) (repaired bool) {
	for changed := r.raft.Changed(); r.raft.Mending() != ""; changed, repaired = r.raft.Changed(), true {
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
	return repaired
}
