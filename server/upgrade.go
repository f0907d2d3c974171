package server

import (
	"context"
	"maps"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

const (
	// upgradeEvery is the pause between two attempts of a node on a stream to enable its level.
	upgradeEvery = time.Second
	// returnWait is how long a node that has left the registry is expected back. Until then it may
	// only be restarting with the previous release, and a new level would lock it out.
	returnWait = 5 * time.Minute
)

// writeLevel returns the protocol.Write.Level of a write that this node accepts now. It never waits
// for other nodes, so no write fails because its cluster is being upgraded. Every member follows
// the rules of the base level.
func (n *Node) writeLevel() uint64 {
	level := n.o.Log.Release.MaxLevel()
	if gate, replicated := n.log.(versionGate); replicated {
		level = min(level, gate.EnabledLevel())
	}
	if level <= replica.BaseLevel || n.held.allowLevel(level) != nil {
		return replica.BaseLevel
	}
	return level
}

// upgrade enables the level of this release once all nodes on the stream support it. It returns
// when the level is enabled, or with the end of ctx.
func (s *streamMember) upgrade(ctx context.Context) {
	level, listed := s.o.Log.Release.MaxLevel(), lastListed{}
	for level > max(replica.BaseLevel, s.stream.EnabledLevel()) && s.held.allowLevel(level) == nil {
		complete := listed.update(s.o.Stream.otherPeers(s.nodeID), time.Now())
		if complete && !s.unready.Load() {
			s.tryLevel(ctx, level)
		}
		if pause.For(ctx, upgradeEvery) != nil {
			return
		}
	}
}

func (s *streamMember) tryLevel(ctx context.Context, level uint64) {
	ctx, cancel := context.WithTimeout(ctx, peersWait)
	defer cancel()
	if err := s.stream.AllowLevel(ctx, level); err != nil {
		s.o.Logger.Debug("cannot enable a write level yet", "write_level", level, "error", err)
		return
	}
	s.o.Logger.Info("a write level is enabled; versions without it can no longer be members", "write_level", level)
}

// lastListed has the time at which each node was last in the registry, by its ID.
type lastListed map[string]time.Time

// update notes the registered nodes, and reports whether no other node is expected back.
func (l lastListed) update(peers []Peer, now time.Time) (complete bool) {
	for _, p := range peers {
		l[p.Node] = now
	}
	maps.DeleteFunc(l, func(_ string, at time.Time) bool { return now.Sub(at) > returnWait })
	return len(l) <= len(peers)
}
