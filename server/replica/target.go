package replica

import (
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// The library dials and pools connections by address, but an address can pass to another node: a
// member that has moved, or a node that lost its data. That node must not vote or acknowledge for
// its predecessor. So the library's transport is given targets of the form id@address.

// target returns the target of a member.
func (a *addressBook) target(node raft.ServerID, configured raft.ServerAddress) raft.ServerAddress {
	return raft.ServerAddress(node) + "@" + a.find(node, configured)
}

// Dial implements raft.StreamLayer. It fails unless the member that the target names responds, and
// is not too old.
func (s *stream) Dial(target raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	node, address, _ := strings.Cut(string(target), "@")
	nc, g, err := s.dialPeer(address, purposeRaft, timeout)
	if err != nil {
		return nil, err
	}
	if g.node.String() != node {
		err = fmt.Errorf("%s now belongs to node %s, not to the member that was there: %w", address, g.node, ErrMember)
	} else {
		// If the member has restarted since the greeting, the connection is dead whatever it says.
		err = s.check(address, raft.ServerID(node))
	}
	if err != nil {
		_ = nc.Close() // nothing was sent
		return nil, err
	}
	return nc, nil
}

// RequestVote implements raft.Transport.
func (k keptTransport) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest,
	resp *raft.RequestVoteResponse) error {
	return k.NetworkTransport.RequestVote(id, k.target(id, to), args, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (k keptTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest,
	resp *raft.RequestPreVoteResponse) error {
	return k.NetworkTransport.RequestPreVote(id, k.target(id, to), args, resp)
}

// InstallSnapshot implements raft.Transport.
func (k keptTransport) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, data io.Reader) error {
	return k.NetworkTransport.InstallSnapshot(id, k.target(id, to), args, resp, data)
}

// TimeoutNow implements raft.Transport.
func (k keptTransport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest,
	resp *raft.TimeoutNowResponse) error {
	return k.NetworkTransport.TimeoutNow(id, k.target(id, to), args, resp)
}
