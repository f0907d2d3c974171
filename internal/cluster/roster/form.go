package roster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A node without a cluster asks all peers in rounds. If one is a member, the node joins its
// cluster. It forms a cluster only if every peer responds and is Empty, apart from one Seed. So a
// node that lost its disk forms none while another has data or is unreachable.
//
// All nodes derive the same founder from the same responses, but a peer can restart with other data
// during a round. The founder therefore publishes a claim, and proceeds only after a whole further
// round without another claim. Of two claimants, the later one sees the other's claim or its
// cluster, or gets no response.

// ErrHasData means that a node has data of its own, while its peers already have a cluster.
var ErrHasData = errors.New("the node has restored or standalone data, but its peers have a cluster")

var errConfirming = errors.New("all peers are ready, and this node is about to form the cluster")

// Attempt runs one round for a node that has published the state Empty or Seed. It returns the id
// of the cluster to join, or "" if the node is to form one with at least expect voters. After an
// error other than ErrHasData, call it again.
func (n *Node) Attempt(ctx context.Context, expect int) (cluster string, err error) {
	own := n.published()
	cluster, err = own.decide(n.Ask(ctx), expect)
	if own.Waits = ""; err != nil {
		own.Waits = err.Error()
	}
	n.Publish(own)
	return cluster, err
}

// decide returns the result of Attempt for the responses of a round, and updates the claim.
func (d *Description) decide(all []Response, expect int) (cluster string, err error) {
	claimed := d.Claims
	d.Claims = false
	if cluster, err = d.existing(all); cluster != "" || err != nil {
		return cluster, err
	}
	if err := d.checkWaiting(all); err != nil {
		return "", err
	}
	first, err := founder(all, expect)
	if err != nil {
		return "", err
	}
	if i := slices.IndexFunc(all, func(r Response) bool { return r.Claims && r.ID != d.ID }); i >= 0 {
		first = all[i]
	}
	if first.ID != d.ID {
		return "", fmt.Errorf("peer %s is to form the cluster, once it reaches all peers too", first.Peer)
	}
	if d.Claims = true; !claimed {
		return "", errConfirming
	}
	return "", nil
}

// existing returns the cluster of the peers that are members; "" if none is.
func (d *Description) existing(all []Response) (cluster string, err error) {
	var member Response
	for _, r := range all {
		switch {
		case r.Err != nil || r.State == Opening:
		case r.Cluster != d.Cluster:
			return "", fmt.Errorf("peer %s has cluster.name = %q, and this node %q", r.Peer, r.Cluster, d.Cluster)
		case r.State != Member:
		case member.Peer != "" && member.ClusterID != r.ClusterID:
			return "", fmt.Errorf("peers %s and %s belong to different clusters; stop the wrong one", member.Peer, r.Peer)
		default:
			member = r
		}
	}
	if member.Peer != "" && d.State == Seed {
		return "", fmt.Errorf("%w, of which %s is a member. To join it, move this node's data directory away. To replace its data, "+
			"use kamaitachi restore -force -addr; if it has lost its majority, move the directories of all other nodes away", ErrHasData, member.Peer)
	}
	return member.ClusterID, nil
}

// checkWaiting returns an error unless the peers are distinct, include this node, agree on the
// list, and all wait for a cluster.
func (d *Description) checkWaiting(all []Response) error {
	var obstacles []string
	peerOf := map[string]string{} // by node id
	for _, r := range all {
		switch {
		case r.Err != nil:
			obstacles = append(obstacles, r.Err.Error())
		case r.State == Joining:
			obstacles = append(obstacles, fmt.Sprintf("peer %s is joining cluster %s: if that is lost, restart the peer", r.Peer, r.ClusterID))
		case r.State != Empty && r.State != Seed:
			obstacles = append(obstacles, fmt.Sprintf("peer %s is %s", r.Peer, r.State))
		case !slices.Equal(r.Peers, d.Peers):
			obstacles = append(obstacles, fmt.Sprintf("peer %s has a different cluster.peers: %s", r.Peer, strings.Join(r.Peers, ", ")))
		case peerOf[r.ID] != "":
			obstacles = append(obstacles, fmt.Sprintf("peers %s and %s are one node, or copies of one directory", peerOf[r.ID], r.Peer))
		default:
			peerOf[r.ID] = r.Peer
		}
	}
	switch {
	case len(obstacles) > 0:
		return fmt.Errorf("no member responds, and a new cluster needs all peers: %s", strings.Join(obstacles, "; "))
	case peerOf[d.ID] == "":
		return errors.New("cluster.peers does not list this node, so it can only join an existing cluster")
	}
	return nil
}

// founder returns the peer that forms the cluster: the seed, or else a voter that prefers to lead.
func founder(all []Response, expect int) (Response, error) {
	seeds := slices.DeleteFunc(slices.Clone(all), func(r Response) bool { return r.State != Seed })
	voters := slices.DeleteFunc(slices.Clone(all), func(r Response) bool { return !r.Voter })
	switch {
	case len(voters) < max(expect, 1):
		return Response{}, fmt.Errorf("server.expect is %d, but only %d of the peers are voters", expect, len(voters))
	case len(seeds) > 1:
		return Response{}, fmt.Errorf("peers %s and %s both have data, and only one can seed the cluster; stop the other and move "+
			"its data directory away", seeds[0].Peer, seeds[1].Peer)
	case len(seeds) == 1 && !seeds[0].Voter:
		return Response{}, fmt.Errorf("peer %s has data, but cannot seed the cluster with server.voter = false", seeds[0].Peer)
	case len(seeds) == 1:
		return seeds[0], nil
	}
	slices.SortFunc(voters, func(a, b Response) int { return cmp.Compare(a.Peer, b.Peer) })
	return voters[max(slices.IndexFunc(voters, func(r Response) bool { return r.Prefers }), 0)], nil
}
