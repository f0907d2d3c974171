package gateway

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// peer is one node: who it is, and whether it answers.
type peer struct {
	addr string                // host:port of the native protocol
	name string                // host:port, as it is shown: that of its JSON endpoints where it is known
	down atomic.Pointer[error] // why it does not answer; nil = it does
	// missed is the index of the last write that it did not show in time; see Gateway.spread.
	missed atomic.Uint64

	// failures counts the probes in a row that the node has failed. Only the prober uses this field
	// and those below.
	failures int
	// shard is the shard of a node on JetStream.
	shard int
	// replaced reports that the node's shard has gained a new node while this node was failing.
	replaced bool
}

// errUnprobed is the error of a peer before the first look.
var errUnprobed = errors.New("not probed yet")

func (p *peer) note(err error) {
	if err == nil {
		p.down.Store(nil)
		return
	}
	p.down.Store(&err)
}

// err returns why the node does not answer, or nil.
func (p *peer) err() error {
	if err := p.down.Load(); err != nil {
		return *err
	}
	return nil
}

// hostPort returns an address of a member without its scheme.
func hostPort(addr string) string { return strings.TrimPrefix(addr, "kama://") }

// ask asks one node, within Options.ProbeTimeout.
func (g *Gateway) ask(ctx context.Context, p *peer, op protocol.Op, answer protocol.Message) error {
	nodes, err := g.link.get()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, g.o.ProbeTimeout)
	defer cancel()
	_, err = nodes.Call(ctx, op, protocol.Empty{}, answer, transport.CallOptions{Via: p.addr})
	return answered(err)
}

// statsOf asks a node for its figures.
func (g *Gateway) statsOf(ctx context.Context, p *peer) (protocol.StatList, error) {
	var figures protocol.StatList
	if err := g.ask(ctx, p, protocol.OpStats, &figures); err != nil {
		return nil, err
	}
	return figures, nil
}

// askAll asks all these nodes at once and returns what each says.
func askAll(peers []*peer, ask func(i int, p *peer) error) []error {
	errs := make([]error, len(peers))
	var asking sync.WaitGroup
	for i, p := range peers {
		asking.Go(func() { errs[i] = ask(i, p) })
	}
	asking.Wait()
	return errs
}

// probe looks at which nodes answer, every so often and when there are other nodes, until ctx has
// ended. connected is closed when the first node has answered.
func (g *Gateway) probe(ctx context.Context, connected <-chan struct{}) {
	select {
	case <-connected:
	case <-ctx.Done():
		return
	}
	t := time.NewTicker(g.o.ProbeEvery)
	defer t.Stop()
	for ctx.Err() == nil {
		peers := g.members.all()
		pongs := make([]*protocol.Pong, len(peers))
		askAll(peers, func(i int, p *peer) error {
			pong := new(protocol.Pong)
			err := g.ask(ctx, p, protocol.OpPing, pong)
			p.note(err)
			if err != nil {
				p.failures++
				return nil
			}
			pongs[i], p.failures, p.replaced = pong, 0, false
			return nil
		})
		g.followDelays(ctx, peers, pongs)
		g.followMembers(ctx, peers)
		select {
		case <-t.C:
		case <-g.members.changed:
		case <-ctx.Done():
		}
	}
}
