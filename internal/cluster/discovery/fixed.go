package discovery

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/cluster/roster"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
)

// How often fixed peers are asked for their addresses: while one is unknown, and afterwards.
const (
	learnEvery   = 500 * time.Millisecond
	refreshEvery = 10 * time.Second
)

// OfPeers returns the discovery of a fixed list of peers. A peer keeps its last known address while
// it is down: the client notices failures and recoveries sooner than polling would.
func OfPeers(r *roster.Roster, log *slog.Logger) transport.Discovery {
	return fixed{r, throttle.New(log)}
}

type fixed struct {
	roster *roster.Roster
	lines  *throttle.Log
}

// Watch implements transport.Discovery.
func (f fixed) Watch(ctx context.Context, deliver func([]transport.Member)) error {
	known := make([]transport.Member, len(f.roster.Peers))
	unknown := func(m transport.Member) bool { return m.Addr == "" }
	for {
		before := slices.Clone(known)
		for i, r := range f.roster.Ask(ctx) {
			if r.Native != "" {
				known[i] = transport.Member{Addr: r.Native, HTTP: r.HTTP, Zone: r.Zone}
			} else if r.Err != nil && unknown(known[i]) && ctx.Err() == nil {
				f.lines.Warn(r.Peer, "cannot learn the address of a node", "error", r.Err)
			}
		}
		if !slices.Equal(before, known) {
			deliver(slices.DeleteFunc(slices.Clone(known), unknown))
		}
		wait := refreshEvery
		if slices.ContainsFunc(known, unknown) {
			wait = learnEvery
		}
		if err := pause.For(ctx, wait); err != nil {
			return err
		}
	}
}
