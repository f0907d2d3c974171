package server

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// statWriteLevel is the statistic by which a node on a stream says what it reads. Release 0.2.0
// lacks it.
const statWriteLevel = "write_level"

// checkLevel returns why not all nodes of a cluster on a stream are known to read a write level, or
// nil. self is the id of this node.
func (o *Options) checkLevel(ctx context.Context, self string, level uint64) error {
	const rejected = "nothing was written: this write needs a newer version on all nodes (write level %d), but %s"
	s := o.Stream
	peers := s.otherPeers(self)
	var old, held, unknown []string
	if s.PeersKnown != nil && !s.PeersKnown() {
		unknown = append(unknown, "the nodes cannot be listed")
	}
	for shard := range s.Shards {
		if shard != s.Shard && !slices.ContainsFunc(peers, func(p Peer) bool { return p.Shard == shard }) {
			unknown = append(unknown, fmt.Sprintf("shard %d has no node", shard))
		}
	}
	reads := func(stat protocol.Stat) bool { return stat.Name == statWriteLevel && stat.Number >= float64(level) }
	for _, p := range peers {
		if p.Native == "" {
			unknown = append(unknown, "node "+p.Node+" is not ready")
		} else if stats, err := o.peers.Stats(ctx, p.Native); err != nil {
			unknown = append(unknown, fmt.Sprintf("%s does not respond (%v)", p.Native, err))
		} else if !slices.ContainsFunc(stats, reads) {
			old = append(old, p.Native)
		} else if release := holdOf(stats); release.Blocks(level) {
			held = append(held, release.Explain(p.Native))
		}
	}
	switch {
	case old != nil:
		return protocol.Errorf(protocol.CodeUnsupported, rejected, level, "these are too old: "+strings.Join(old, ", ")+"; upgrade them")
	case held != nil:
		return errHeld(level, strings.Join(held, "; "))
	case unknown != nil:
		err := protocol.Errorf(protocol.CodeUnavailable, rejected, level, strings.Join(unknown, "; "))
		err.Detail = protocol.ShardUnavailable // other kinds of write continue
		return err
	}
	return nil
}
