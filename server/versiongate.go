package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

const (
	// statWriteLevel is the statistic by which a node on a stream says what it reads.
	statWriteLevel = "write_level"
	// peersWait bounds the wait of a starting node for the list of nodes, and for each of them.
	peersWait = 3 * time.Second
	// refusalPause is the time between two looks at the nodes that are too old.
	refusalPause = time.Second
)

// peerLevels says which other nodes on a stream are not known to read a write level.
type peerLevels struct {
	old     []string // addresses
	held    []string // explanations
	unknown []string // explanations
}

// askPeers asks the registered nodes for a write level. self is the id of this node.
func (o *Options) askPeers(ctx context.Context, self string, level uint64) (found peerLevels) {
	s := o.Stream
	peers := s.otherPeers(self)
	if !s.peersKnown() {
		found.unknown = append(found.unknown, "the nodes cannot be listed")
	}
	for shard := range s.Shards {
		if shard != s.Shard && !slices.ContainsFunc(peers, func(p Peer) bool { return p.Shard == shard }) {
			found.unknown = append(found.unknown, fmt.Sprintf("shard %d has no node", shard))
		}
	}
	responses := make([]struct {
		stats protocol.StatList
		err   error
	}, len(peers))
	var asking sync.WaitGroup // a node that hangs must not use up the time of the others
	for i, p := range peers {
		if p.Native != "" {
			asking.Go(func() { responses[i].stats, responses[i].err = o.peers.Stats(ctx, p.Native) })
		}
	}
	asking.Wait()
	reads := func(stat protocol.Stat) bool { return stat.Name == statWriteLevel && stat.Number >= float64(level) }
	for i, p := range peers {
		switch stats, err := responses[i].stats, responses[i].err; {
		case p.Native == "":
			found.unknown = append(found.unknown, "node "+p.Node+" is not ready")
		case err != nil:
			found.unknown = append(found.unknown, fmt.Sprintf("%s does not respond (%v)", p.Native, err))
		case !slices.ContainsFunc(stats, reads):
			found.old = append(found.old, p.Native)
		case holdOf(stats).Blocks(level):
			found.held = append(found.held, holdOf(stats).Explain(p.Native))
		}
	}
	return found
}

func (s *Stream) peersKnown() bool { return s.PeersKnown == nil || s.PeersKnown() }

// checkLevel returns why not all nodes of a cluster on a stream are known to read a write level, or
// nil. self is the id of this node.
func (o *Options) checkLevel(ctx context.Context, self string, level uint64) error {
	const rejected = "nothing was written: this write needs a newer version on all nodes (write level %d), but %s"
	switch found := o.askPeers(ctx, self, level); {
	case found.old != nil:
		return protocol.Errorf(protocol.CodeUnsupported, rejected, level, "these are too old: "+strings.Join(found.old, ", ")+"; upgrade them")
	case found.held != nil:
		return errHeld(level, strings.Join(found.held, "; "))
	case found.unknown != nil:
		err := protocol.Errorf(protocol.CodeUnavailable, rejected, level, strings.Join(found.unknown, "; "))
		err.Detail = protocol.ShardUnavailable // other kinds of write continue
		return err
	}
	return nil
}

var errUnchecked = errors.New("it has not yet asked the other nodes for their release")

// mayAppend returns an error until awaitBase has returned.
func (s *streamMember) mayAppend() error {
	if refusal := s.refusal.Load(); refusal != nil {
		return protocol.Errorf(protocol.CodeUnavailable, "nothing was written, because this node is not ready: %v", *refusal)
	}
	return nil
}

// awaitBase returns once no running node is known to lack the base level, or with the error of ctx.
// Every record of this node has that level, so its first write would stop them all. A node that
// does not respond is not waited for: it stops at that record if it is too old.
func (s *streamMember) awaitBase(ctx context.Context) error {
	lines := throttle.New(s.o.Logger)
	for began := time.Now(); s.stream.UsedLevel() < replica.BaseLevel; {
		wait := settleEvery
		if s.o.Stream.peersKnown() || time.Since(began) > peersWait {
			refusal := s.checkBase(ctx)
			if refusal == nil {
				break
			}
			s.refusal.Store(&refusal)
			lines.Report(slog.LevelError, "base", "refused a member of the cluster", "error", refusal)
			wait = refusalPause
		}
		if err := pause.For(ctx, wait); err != nil {
			return err
		}
	}
	s.refusal.Store(nil)
	return nil
}

// checkBase returns an error that names each running node which lacks the base level, or nil.
func (s *streamMember) checkBase(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, peersWait)
	defer cancel()
	found := s.o.askPeers(ctx, s.nodeID, replica.BaseLevel)
	reasons := found.held
	for _, address := range found.old {
		reasons = append(reasons, upgradehold.ExplainTooOld("the node at "+address))
	}
	if reasons == nil {
		return nil
	}
	return errors.New(strings.Join(reasons, "; "))
}
