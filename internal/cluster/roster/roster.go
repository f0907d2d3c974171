// Package roster replaces etcd for a fixed list of peers. Each node describes itself at its
// replication port. From the descriptions, new nodes decide whether to form or join a cluster, and
// gateways and commands learn the addresses for clients.
package roster

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/tlsconn"
)

// State is how far a node is from being a member.
type State string

// The states. Only Empty and Seed allow a new cluster, so an unknown state is safe.
const (
	Empty   State = "empty"   // it has no data, and waits for a cluster
	Seed    State = "seed"    // it has restored or standalone data, and waits to form a cluster
	Opening State = "opening" // it is opening its log
	Joining State = "joining" // it knows its cluster, but has nothing of it yet
	Member  State = "member"
)

// Description is what a node reports about itself.
type Description struct {
	registry.Record
	State   State  `json:"state"`
	Cluster string `json:"cluster"` // its name

	// These are set while the node waits for a cluster.
	Peers   []string `json:"peers,omitempty"` // sorted
	Voter   bool     `json:"voter,omitempty"`
	Prefers bool     `json:"prefers,omitempty"` // to lead
	Claims  bool     `json:"claims,omitempty"`  // it is about to form the cluster
	Waits   string   `json:"waits,omitempty"`   // for what
}

// Response is the description of one peer, or why there is none.
type Response struct {
	Description
	Peer string // as listed
	Err  error
}

// Roster is a fixed list of peers.
type Roster struct {
	Peers []string     // replication addresses
	TLS   *certs.Store // nil = none
	// Secret is that of the cluster. If it is set, peers must prove that they know it.
	Secret []byte
}

// timeout bounds one exchange.
const timeout = 3 * time.Second

// Ask returns a response for each peer, in their order.
func (r *Roster) Ask(ctx context.Context) []Response {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	all := make([]Response, len(r.Peers))
	var asking sync.WaitGroup
	for i, peer := range r.Peers {
		asking.Go(func() {
			d, err := r.ask(ctx, peer)
			if err != nil {
				d, err = Description{}, fmt.Errorf("peer %s: %w", peer, tlsconn.Explain(err))
			}
			all[i] = Response{d, peer, err}
		})
	}
	asking.Wait()
	return all
}

func (r *Roster) ask(ctx context.Context, peer string) (Description, error) {
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", peer)
	if err != nil {
		return Description{}, err
	}
	defer raw.Close()
	defer interrupt(ctx, raw)()
	nc := raw
	if config := r.TLS.Client(peer); config != nil {
		nc = tlsconn.Client(raw, config)
	}
	challenge := newChallenge(r.Secret)
	if _, err := io.WriteString(nc, requestHead+challenge); err != nil {
		return Description{}, err
	}
	return readResponse(nc, r.Secret, challenge)
}

// interrupt makes reads and writes time out when ctx ends, until stop is called.
func interrupt(ctx context.Context, nc net.Conn) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = nc.SetDeadline(time.Now()) }) // fails only if closed
}
