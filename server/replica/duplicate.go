package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// A copy of a data directory has the id of the original. To the cluster it looks like a member that
// has moved, except that the member still runs at its old address. So that address is probed:
//
//   - by a node that is opened at another address than the cluster knows, before it takes part;
//   - by the master, before it changes the address of a member;
//   - by a node that hears no master, since the cluster's address for its id may lead elsewhere.
//
// The process that the cluster's address leads to keeps the id, and the other one stops with
// ErrDuplicate. A member that does not respond counts as gone; if it returns, it is the one to
// stop.
//
//	holder   ""   -> instance:16 address     the process and the address that it advertises

// probeTimeout bounds a probe. It is shorter than controlTimeout, for which a joining node waits.
const probeTimeout = 2 * time.Second

// ErrDuplicate is why a node stops whose id is held by another running process.
var ErrDuplicate = errors.New("another running node has the same id")

// duplicateError is an ErrDuplicate with its explanation, which may be the master's.
type duplicateError string

// Error implements error.
func (d duplicateError) Error() string { return string(d) }

// Unwrap returns ErrDuplicate.
func (duplicateError) Unwrap() error { return ErrDuplicate }

func duplicateOf(node string, at raft.ServerAddress) error {
	return duplicateError(fmt.Sprintf("%v: node %s runs at %s, and one of the two data directories is a copy of the other. "+
		"To add a node, start it with a new data directory; to move one, stop it before its directory is copied", ErrDuplicate, node, at))
}

// holder is a process that responds with a node's id.
type holder struct {
	node string
	// A process that rejects the question reports neither its instance nor its address.
	instance []byte
	address  string
}

// probe returns the process at an address if it has the node's id, or nil.
func (r *Raft) probe(address raft.ServerAddress, node string) *holder {
	if h := r.holderAt(address); h != nil && h.node == node {
		return h
	}
	return nil
}

// holderAt returns the process of this cluster at an address, or nil.
func (r *Raft) holderAt(address raft.ServerAddress) *holder {
	nc, g, err := r.stream.dialPeer(string(address), purposeControl, probeTimeout)
	if err != nil {
		return nil
	}
	l := &line{nc: nc}
	defer nc.Close()
	word, answer, err := r.control.exchange(l, string(address), time.Now().Add(probeTimeout), askHolder, nil)
	switch {
	case err != nil:
		return nil
	case word != answerOK || len(answer) < idBytes:
		return &holder{node: g.node.String()}
	}
	return &holder{node: g.node.String(), instance: answer[:idBytes], address: string(answer[idBytes:])}
}

// checkMove returns nil if a member may move to another address: no other process holds its id.
// The old address may also be another name of the new one.
func (r *Raft) checkMove(ctx context.Context, s raft.Server, to string) error {
	node, since := string(s.ID), ack{term: r.lib().CurrentTerm(), epoch: r.acks.begin()}
	s.Address = r.book.find(s.ID, s.Address)
	old := r.probe(s.Address, node)
	switch {
	case old == nil && r.acks.has(s.ID, since): // too busy for a new connection, but running
		return fmt.Errorf("%w: node %s still accepts heartbeats at %s", ErrMember, node, s.Address)
	case old == nil || old.address == to:
		return ctx.Err()
	}
	err := duplicateOf(node, s.Address)
	r.lines.Warn("duplicate "+node, "rejected a node that has the id of a running member", "node", node, "member", s.Address, "rejected", to)
	return err
}

// rival returns ErrDuplicate if the address that the configuration has for this node leads to
// another process with its id.
func (r *Raft) rival(c raft.Configuration) error {
	for _, s := range c.Servers {
		if string(s.ID) != r.node.String() {
			continue
		}
		if h := r.probe(s.Address, r.node.String()); h != nil && !bytes.Equal(h.instance, r.instance[:]) {
			return duplicateOf(r.node.String(), s.Address)
		}
	}
	return nil
}

// checkNotCopied returns ErrDuplicate if the node is opened at a new address while it runs at the
// old one.
func (r *Raft) checkNotCopied() error {
	noted := raft.Configuration{Servers: r.notedServers()}
	for _, s := range noted.Servers {
		if string(s.ID) == r.node.String() && string(s.Address) != r.Addr() {
			if err := r.rival(noted); err != nil {
				return errors.Join(err, r.markOutdated())
			}
		}
	}
	return nil
}

// stopDuplicate stops a running node whose id another process holds.
func (r *Raft) stopDuplicate(err error) {
	r.duplicate.Store(true)
	r.ready.Store(false)
	r.notifier.Notify()
	r.fatal(errors.Join(err, r.markOutdated()))
}

// markOutdated records that this log lacks what the other holder of the id acknowledges. If the
// directory takes that one's place later, it does not vote until it has caught up (repair.go). With
// fewer than three voters nothing is recorded, since no master could be elected without it.
func (r *Raft) markOutdated() error {
	if voters, _ := count(raft.Configuration{Servers: r.notedServers()}); voters < 3 {
		return nil
	}
	return r.files.State.Set(keyRepairing, []byte("it lacks the entries that a copy of this data directory has acknowledged"))
}
