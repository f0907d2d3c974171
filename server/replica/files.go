package replica

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// identify finds out the ids of this node and its cluster, and checks that log and data belong
// together.
func (r *Raft) identify() error {
	state, err := raft.HasExistingState(r.logs, r.files, r.snaps)
	if err != nil {
		return err
	}
	m := r.o.Machine
	switch {
	case state:
		err = r.checkState()
	case m.Member():
		err = r.checkEmpty()
	case !r.o.Bootstrap && m.Applied() > 0:
		err = ErrHasData
	case !r.o.Bootstrap && r.o.ClusterID == "":
		err = fmt.Errorf("%w: ClusterID is empty; a joining node needs the id of its cluster", ErrRaftOptions)
	}
	if err != nil {
		return err
	}
	if r.o.ClusterID != "" {
		if err := r.adopt(state); err != nil {
			return err
		}
	}
	if err := r.renew(); err != nil {
		return err
	}
	return r.noteIdentity()
}

// checkEmpty accepts a member whose log has no entries and no votes if the log is its own: the node
// stopped before a master contacted it. A log that does not know its owner has lost its files.
func (r *Raft) checkEmpty() error {
	_, err := r.files.Get(keyNode)
	if errors.Is(err, raftfiles.ErrNotFound) || err == nil && r.o.Machine.Applied() > 0 {
		return fmt.Errorf("%w: the data belong to a cluster member, and its log is missing. %s", ErrStateLost, saveThenRejoin)
	}
	return err
}

// noteIdentity writes the ids of the data into the log, or checks those that are there.
func (r *Raft) noteIdentity() error {
	cluster, node := r.o.Machine.Identity()
	var err error
	if r.cluster, err = parseID(cluster); err != nil {
		return err
	}
	if r.node, err = parseID(node); err != nil {
		return err
	}
	for _, known := range []struct {
		key  []byte
		what string
		id   id
	}{{keyCluster, "cluster", r.cluster}, {keyNode, "node", r.node}} {
		there, err := r.files.Get(known.key)
		if errors.Is(err, raftfiles.ErrNotFound) {
			err = r.files.Set(known.key, known.id[:])
		} else if err == nil && string(there) != string(known.id[:]) {
			err = fmt.Errorf("%w: the log belongs to %s %x, the data to %s", ErrStateLost, known.what, there, known.id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkState checks that the data are not ahead of the log, since every applied entry was in the
// log before.
func (r *Raft) checkState() error {
	last, err := r.logs.LastIndex()
	if err != nil {
		return err
	}
	newest, err := r.snaps.newest()
	if err != nil {
		return err
	}
	if newest != nil {
		last = max(last, newest.Index)
	}
	if applied := r.o.Machine.Applied(); applied > last && r.Repairing() == "" {
		return fmt.Errorf("%w: the data end at entry %d, the log at %d. %s", ErrStateLost, applied, last, saveThenRejoin)
	}
	formed, err := r.files.GetUint64(keyFormed)
	if formed == 1 {
		r.once.Do(func() { close(r.formed) })
	}
	if errors.Is(err, raftfiles.ErrNotFound) {
		err = nil
	}
	return err
}

// noteVoters records the members, so that a node with a damaged log knows whether others have a
// copy. It lets writes in once the cluster has had the expected number of voters.
func (r *Raft) noteVoters(c raft.Configuration) {
	voters, _ := count(c)
	changes := map[string][]byte{}
	// a damaged log may end with an old configuration
	if len(c.Servers) > 0 && r.Repairing() == "" {
		changes[string(keyServers)] = raft.EncodeConfiguration(c)
		var gone []byte
		for _, s := range r.missing(c) {
			if node, err := parseID(string(s.ID)); err == nil {
				gone = append(gone, node[:]...)
			}
		}
		if len(gone) > 0 {
			changes[string(keyRemoved)] = r.withRemoved(gone)
		}
	}
	formed := voters >= r.o.Expect && !r.isFormed()
	if formed {
		changes[string(keyFormed)] = binary.BigEndian.AppendUint64(nil, 1)
	}
	if r.files != nil { // nil in tests of the machine alone
		_ = r.files.SetAll(changes) // SetAll reports errors as fatal
	}
	if formed {
		r.once.Do(func() { close(r.formed) })
	}
}

func (r *Raft) isFormed() bool {
	select {
	case <-r.formed:
		return true
	default:
		return false
	}
}
