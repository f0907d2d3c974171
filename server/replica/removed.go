package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// The cluster never takes the id of a removed member again: a request to join that the member sent
// before may arrive afterwards, and would bring back a node that is gone, at an address that
// another one may have. Every node notes the ids when it applies a configuration without them, and
// snapshots take them to nodes that never get those entries. A removed node has a new id when it is
// started again.

const (
	// maxRemoved is how many removed ids are noted, the latest: so the notes stay within the first
	// size of their file.
	maxRemoved = 256
	// removedName is the file of a snapshot with the removed ids, 16 bytes each.
	removedName = "REMOVED"
	// unheard is for how many heartbeats a node hears no master until it asks to join again.
	unheard = 5
)

// missing returns the members that the notes have and neither the configuration c nor the newest
// one. A node that has just started applies old configurations again: nodes that the newest one has
// were not removed.
func (r *Raft) missing(c raft.Configuration) (gone []raft.Server) {
	if r.files == nil || r.lib() == nil { // without files in tests of the machine alone
		return nil
	}
	newest := r.members()
	for _, s := range r.notedServers() {
		if !isIn(c, s.ID) && !isIn(newest, s.ID) {
			gone = append(gone, s)
		}
	}
	return gone
}

// removedIDs returns the noted ids of removed members, 16 bytes each, the latest last.
func (r *Raft) removedIDs() []byte {
	noted, err := r.files.Get(keyRemoved)
	if err != nil {
		return nil // none was removed
	}
	return noted
}

// withRemoved returns the noted ids and more of them.
func (r *Raft) withRemoved(more []byte) []byte {
	all := bytes.Clone(r.removedIDs())
	for one := range slices.Chunk(more, idBytes) {
		if len(one) == idBytes && !hasID(all, one) {
			all = append(all, one...)
		}
	}
	return all[max(0, len(all)-maxRemoved*idBytes):]
}

func hasID(ids, one []byte) bool {
	for id := range slices.Chunk(ids, idBytes) {
		if bytes.Equal(id, one) {
			return true
		}
	}
	return false
}

// refuseRemoved returns an error if a node that is no member was one. The node is told so, if it is
// at that address.
func (r *Raft) refuseRemoved(node id, address string) error {
	s := raft.Server{ID: raft.ServerID(node.String()), Address: raft.ServerAddress(address)}
	if !hasID(r.removedIDs(), node[:]) && !isIn(raft.Configuration{Servers: r.notedServers()}, s.ID) {
		return nil
	}
	r.notifyRemoved(s)
	return fmt.Errorf("%w: node %s was removed, and its id is not reused; after a restart it joins under a new one", ErrMember, node)
}

// joinAgain asks the other nodes to take this one in if there has been no master for a while. They
// may have removed it when it could not be told, and no heartbeat comes to a node that is no
// member: it would answer with old data for ever. One that was removed is told so, and for a member
// nothing changes.
func (r *Raft) joinAgain() {
	if master, _ := r.lib().LeaderWithID(); master != "" || r.heard.IsZero() || !r.isMember() {
		r.heard = time.Now()
	}
	if time.Since(r.heard) < unheard*r.o.Heartbeat || !r.joining.CompareAndSwap(false, true) {
		return
	}
	r.heard = time.Now()
	others := slices.Concat(r.o.Peers, r.otherAddresses())
	started := r.workers.spawn(func() {
		defer r.joining.Store(false)
		if err := r.rival(r.members()); err != nil {
			r.stopDuplicate(err)
			return
		}
		ctx, cancel := context.WithTimeout(r.ctx, controlTimeout)
		defer cancel()
		if err := r.JoinBy(ctx, others...); err != nil {
			r.o.Logger.Debug("no master accepts the node", "error", err)
		}
	})
	if !started {
		r.joining.Store(false)
	}
}

// otherAddresses returns the addresses of all other members that this node knows of.
func (r *Raft) otherAddresses() (others []string) {
	for _, s := range withServers(r.members(), r.notedServers()).Servers {
		if string(s.ID) != r.node.String() {
			others = append(others, string(s.Address))
		}
	}
	return others
}

// renew gives a node that was removed a new id.
func (r *Raft) renew() error {
	_, err := r.files.Get(keyGone)
	if errors.Is(err, raftfiles.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := r.o.Machine.Renew(); err != nil {
		return err
	}
	_, text := r.o.Machine.Identity()
	node, err := parseID(text)
	if err != nil {
		return err
	}
	r.o.Logger.Info("the node was removed from its cluster and has a new id", "node", text)
	return r.files.SetAll(map[string][]byte{string(keyNode): node[:], string(keyGone): nil})
}

// packRemoved writes the removed ids into the directory of a snapshot.
func (r *Raft) packRemoved(dir string) error {
	if r.files == nil || len(r.removedIDs()) == 0 {
		return nil
	}
	f, err := r.o.FS.Create(r.o.FS.PathJoin(dir, removedName), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(r.removedIDs())
	return errors.Join(err, f.Close())
}

// unpackRemoved notes the removed ids of a snapshot, and removes their file: it is none of the
// machine's.
func (r *Raft) unpackRemoved(dir string) error {
	path := r.o.FS.PathJoin(dir, removedName)
	f, err := r.o.FS.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	ids, err := io.ReadAll(io.LimitReader(f, maxRemoved*idBytes))
	if err := errors.Join(err, f.Close(), r.o.FS.Remove(path)); err != nil {
		return err
	}
	return r.files.Set(keyRemoved, r.withRemoved(ids))
}
