package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// A node that cannot apply an entry must stop, so a write of a new kind (writekinds.go) enters the
// log only when every present and future member can apply it. Before the first write of a level the
// master takes three steps:
//
//  1. It asks every member which level it supports. If one is too old or does not respond, the
//     write is rejected and nothing has changed.
//  2. Every member stores the level as required. From then on an older program rejects the member's
//     directory, and the member, as master, admits only nodes that store the level too.
//  3. It confirms that it is still the master, so its list of members was complete, and tells all
//     members that the level is enabled. A master that knows this skips the steps.
//
// A member that misses step 3 merely repeats the steps when it is the master.

// Keys of the levels in the votes file; a missing value is 0.
var (
	keyRequired = []byte("kamaitachi/writes-required")
	keyEnabled  = []byte("kamaitachi/writes-enabled")
)

const (
	// levelsTimeout bounds one round of askLevels. It is well below the time that a client or a
	// joining node waits, so that they receive the reason for a rejection.
	levelsTimeout = controlTimeout / 2
	// levelsRequest is the length of the payload of askLevels.
	levelsRequest = idBytes + 16
)

// levels are the write levels that this node has stored. Both only rise.
type levels struct {
	mu       sync.Mutex    // serializes changes
	required atomic.Uint64 // a program needs this level to open the directory
	enabled  atomic.Uint64 // all members have stored this level as required

	// nextAttempt is the earliest time at which upgradeWhenDue asks the members again.
	nextAttempt time.Time
}

// supported returns the highest level that this program can apply.
func (r *Raft) supported() uint64 { return r.o.Log.Release.MaxLevel() }

// checkLevel rejects a log that requires a higher level than a program supports.
func checkLevel(required, supported uint64) error {
	if required <= supported {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("the cluster uses write level %d, this program supports up to %d", required, supported))
}

// loadLevels reads the stored levels, and rejects a directory that requires a newer program.
func (r *Raft) loadLevels(state *raftfiles.FoundState) error {
	required := state.Uint64(string(keyRequired))
	if err := checkLevel(required, r.supported()); err != nil {
		return err
	}
	r.levels.required.Store(required)
	r.levels.enabled.Store(state.Uint64(string(keyEnabled)))
	return nil
}

// raiseLevels stores the levels durably, unless this node already has higher ones.
func (r *Raft) raiseLevels(required, enabled uint64) error {
	l := &r.levels
	l.mu.Lock()
	defer l.mu.Unlock()
	required, enabled = max(required, l.required.Load()), max(enabled, l.enabled.Load())
	if required == l.required.Load() && enabled == l.enabled.Load() {
		return nil
	}
	err := r.files.SetAll(map[string][]byte{
		string(keyFormat):   binary.BigEndian.AppendUint64(nil, formatFor(required)),
		string(keyRequired): binary.BigEndian.AppendUint64(nil, required),
		string(keyEnabled):  binary.BigEndian.AppendUint64(nil, enabled),
	})
	if err == nil {
		l.required.Store(required)
		l.enabled.Store(enabled)
	}
	return err
}

// answerLevels answers askLevels with the level that this node offers. It stores the levels of the
// request if this program supports them.
func (r *Raft) answerLevels(payload []byte) ([]byte, error) {
	if len(payload) != levelsRequest {
		return nil, fmt.Errorf("a request for write levels has %d bytes, expected %d", len(payload), levelsRequest)
	}
	if !bytes.Equal(payload[:idBytes], r.node[:]) {
		return nil, fmt.Errorf("this address now belongs to node %s", r.node)
	}
	required, enabled := binary.BigEndian.Uint64(payload[idBytes:]), binary.BigEndian.Uint64(payload[idBytes+8:])
	if required <= r.supported() {
		if err := r.raiseLevels(required, min(enabled, required)); err != nil {
			return nil, err
		}
	}
	return binary.BigEndian.AppendUint64(nil, r.offered()), nil
}

// levelRound is one request to a set of nodes.
type levelRound struct {
	needed            uint64 // that each node must support
	required, enabled uint64 // that each node is to store
}

// offer is a node's response to a levelRound.
type offer struct {
	node  id
	level uint64
	held  upgradehold.Release // asked for only if the level is too low
}

// check returns why the offer lacks a level, or nil. who names the node.
func (o offer) check(needed uint64, who string) error {
	switch {
	case o.level >= needed:
		return nil
	case o.held != "":
		return errors.New(o.held.Explain(who))
	case o.level < BaseLevel:
		return errors.New(upgradehold.ExplainTooOld(who))
	}
	return fmt.Errorf("%s runs a version that is too old: upgrade it", who)
}

// askOffer sends a round to the node at an address, which must be member unless that is "". It has
// a connection of its own, so that it neither waits for other requests nor delays them.
func (r *Raft) askOffer(ctx context.Context, address string, member raft.ServerID, round levelRound) (offer, error) {
	ctx, cancel := context.WithTimeout(ctx, levelsTimeout)
	defer cancel()
	if err := ctx.Err(); err != nil {
		return offer{}, err
	}
	deadline, _ := ctx.Deadline()
	nc, g, err := r.stream.dialPeer(address, purposeControl, max(time.Until(deadline), time.Millisecond))
	if err != nil {
		return offer{}, err
	}
	defer nc.Close()
	if member != "" && g.node.String() != string(member) {
		return offer{}, fmt.Errorf("%s now belongs to node %s", address, g.node)
	}
	l, o := &line{nc: nc}, offer{node: g.node}
	request := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(g.node[:], round.required), round.enabled)
	word, response, err := r.control.exchange(l, address, deadline, askLevels, request)
	switch {
	case err != nil:
		return offer{}, err
	case word != answerOK && round.required == 0:
		return o, nil // with nothing to store, only a program without levels rejects the request
	case word != answerOK:
		return offer{}, errors.New(string(response))
	case len(response) != 8:
		return offer{}, fmt.Errorf("its write level has %d bytes, expected 8", len(response))
	}
	o.level = binary.BigEndian.Uint64(response)
	if o.level < round.needed {
		word, response, err = r.control.exchange(l, address, deadline, askHold, nil)
		if err == nil && word == answerOK { // releases without the setting reject the question
			o.held = upgradehold.Release(response)
		}
	}
	return o, nil
}

// askMember sends a round to a member, which may be this node.
func (r *Raft) askMember(ctx context.Context, s raft.Server, round levelRound) (offer, error) {
	if string(s.ID) != r.node.String() {
		return r.askOffer(ctx, string(r.book.find(s.ID, s.Address)), s.ID, round)
	}
	err := r.raiseLevels(round.required, round.enabled)
	return offer{node: r.node, level: r.offered(), held: r.activeHold()}, err
}

// checkNodes sends a round to all nodes at once. Its error names each node that is too old or did
// not respond.
func (r *Raft) checkNodes(ctx context.Context, nodes []raft.Server, round levelRound) error {
	var wg sync.WaitGroup
	problems := make([]error, len(nodes))
	for i, s := range nodes {
		wg.Go(func() {
			o, err := r.askMember(ctx, s, round)
			if err != nil {
				problems[i] = fmt.Errorf("%s did not report its version: start it or remove it (%w)", r.describe(s), err)
			} else {
				problems[i] = o.check(round.needed, r.describe(s))
			}
		})
	}
	wg.Wait()
	if err := errors.Join(problems...); err != nil {
		return errors.New(strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	return nil
}

// describe names a node by its id and by the address that its operator is most likely to know.
func (r *Raft) describe(s raft.Server) string {
	if native := r.peers.native(string(s.ID)); native != "" {
		return fmt.Sprintf("node %s at %s", s.ID, native)
	}
	return fmt.Sprintf("node %s at %s", s.ID, s.Address)
}

// AllowLevel returns nil if every present and future member supports a write level. It enables the
// level if necessary. Append calls it; others do for a restore, or if the level of a write depends
// on the catalog.
func (r *Raft) AllowLevel(ctx context.Context, level uint64) error {
	switch {
	case level <= max(BaseLevel, r.levels.enabled.Load()):
		return nil
	case level > r.supported():
		return protocol.Errorf(protocol.CodeUnsupported, "this program does not support write level %d", level)
	}
	return r.enableLevel(ctx, level)
}

// enableLevel takes the three steps for a level.
func (r *Raft) enableLevel(ctx context.Context, level uint64) error {
	reject := func(err error) error {
		return protocol.Errorf(protocol.CodeUnsupported, "write level %d requires support from all members of the cluster, so nothing was written: %v",
			level, err)
	}
	if err := r.Lead(ctx); err != nil { // membership changes of earlier masters are committed then
		return err
	}
	term := r.marked.Load()
	// Step 1 runs without the lock: waiting for a dead member must not delay its removal.
	if err := r.checkNodes(ctx, r.members().Servers, levelRound{needed: level}); err != nil {
		return reject(err)
	}
	r.deciding.Lock()
	defer r.deciding.Unlock()
	if level <= r.levels.enabled.Load() {
		return nil // by a concurrent write
	}
	members := r.members().Servers
	if err := r.checkNodes(ctx, members, levelRound{needed: level, required: level}); err != nil {
		return reject(err)
	}
	if _, err := r.readIndex(ctx); err != nil {
		return err
	}
	if r.lib().CurrentTerm() != term {
		return ErrHandover
	}
	if err := r.checkNodes(ctx, members, levelRound{needed: level, required: level, enabled: level}); err != nil {
		r.o.Logger.Warn("not all members were notified of the new write level", "error", err)
	}
	r.o.Logger.Info("a write level is enabled; versions without it can no longer be members", "write_level", level)
	return nil
}

// UsedLevel returns the write level that a program needs for this node's log and data.
func (r *Raft) UsedLevel() uint64 {
	// The data of a standalone node that became a cluster did not pass through this log.
	var tables []protocol.Table
	if m, ok := r.o.Machine.(interface{ Tables() []protocol.Table }); ok {
		tables = m.Tables()
	}
	return max(r.levels.required.Load(), r.o.Log.Release.StoredLevel(tables))
}

// addSupporting adds a node without a vote, once the node has stored the level that the cluster
// requires. r.deciding must be held.
func (r *Raft) addSupporting(ctx context.Context, s raft.Server) raft.Future {
	required := r.UsedLevel()
	// The first round stores nothing, so that a node which is too old stays as it is.
	for _, round := range []levelRound{{needed: BaseLevel}, {needed: required, required: required, enabled: r.levels.enabled.Load()}} {
		if err := r.checkNodes(ctx, []raft.Server{s}, round); err != nil {
			err = fmt.Errorf("the cluster requires write level %d: %w", required, err)
			r.lines.Warn("level "+string(s.ID), "rejected a node that asked to join", "error", err)
			return failedFuture{err}
		}
	}
	return r.lib().AddNonvoter(s.ID, s.Address, 0, controlTimeout)
}
