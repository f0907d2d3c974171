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

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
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
}

// supported returns the highest level that this program can apply.
func (r *Raft) supported() uint64 { return uint64(len(r.o.kinds)) }

// checkLevel rejects a log that requires a higher level than a program with these kinds supports.
func checkLevel(required uint64, kinds []writeKind) error {
	if required <= uint64(len(kinds)) {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrFormat, newer.Errorf("the cluster uses write level %d, this program supports up to %d", required, len(kinds)))
}

// loadLevels reads the stored levels, and rejects a directory that requires a newer program.
func (r *Raft) loadLevels(state *raftfiles.FoundState) error {
	required := state.Uint64(string(keyRequired))
	if err := checkLevel(required, r.o.kinds); err != nil {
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
	if required == 0 {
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

// exchangeLevels asks a node to store the levels, and returns the level that it supports.
func (r *Raft) exchangeLevels(ctx context.Context, s raft.Server, required, enabled uint64) (supported uint64, err error) {
	node, err := parseID(string(s.ID))
	if err != nil {
		return 0, err
	}
	if node == r.node {
		err := r.raiseLevels(required, enabled)
		return r.offered(), err
	}
	ctx, cancel := context.WithTimeout(ctx, levelsTimeout)
	defer cancel()
	request := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(node[:], required), enabled)
	answer, err := r.control.ask(ctx, string(r.book.find(s.ID, s.Address)), askLevels, request)
	if e, ok := errors.AsType[*protocol.Error](err); ok && strings.HasSuffix(e.Message, fmt.Sprintf("question %d is not known here", askLevels)) {
		return 0, nil // the response of release 0.1.0, which has no error codes here
	}
	if err != nil {
		return 0, err
	}
	if len(answer) != 8 {
		return 0, fmt.Errorf("its write level has %d bytes, expected 8", len(answer))
	}
	return binary.BigEndian.Uint64(answer), nil
}

// levelRound is one request to a set of nodes.
type levelRound struct {
	needed            uint64 // that each node must support
	required, enabled uint64 // that each node is to store
}

// checkNodes sends a round to all nodes at once. Its error names each node that is too old or did
// not respond.
func (r *Raft) checkNodes(ctx context.Context, nodes []raft.Server, round levelRound) error {
	var wg sync.WaitGroup
	problems := make([]error, len(nodes))
	for i, s := range nodes {
		wg.Go(func() {
			switch supported, err := r.exchangeLevels(ctx, s, round.required, round.enabled); {
			case err != nil:
				problems[i] = fmt.Errorf("%s did not report its version: start it or remove it (%w)", r.describe(s), err)
			case supported < round.needed:
				problems[i] = r.explainLowLevel(ctx, s)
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

// allowKind returns nil if every member can apply w. It enables the level of w if necessary.
func (r *Raft) allowKind(ctx context.Context, w *protocol.Write) error {
	return r.allowLevel(ctx, levelOf(r.o.kinds, w))
}

// AllowCatalog returns nil if every present and future member can open a store of the extended
// format with these tables. Call it before Install of such a store.
func (r *Raft) AllowCatalog(ctx context.Context, tables []protocol.Table) error {
	return r.allowLevel(ctx, min(max(extendedLevel, catalogLevel(tables)), r.supported()))
}

// AllowSteps returns nil if every present and future member can apply the steps of long writes, and
// open a store that requires them.
func (r *Raft) AllowSteps(ctx context.Context) error { return r.allowKind(ctx, logstep.Sample()) }

// AllowLevel returns nil if every present and future member supports a write level. It is for a
// write that needs a higher level than WriteLevel can tell without the catalog.
func (r *Raft) AllowLevel(ctx context.Context, level uint64) error {
	if level > r.supported() {
		return protocol.Errorf(protocol.CodeUnsupported, "this program does not support write level %d", level)
	}
	return r.allowLevel(ctx, level)
}

// allowLevel returns nil if every member supports a level. It enables the level if necessary.
func (r *Raft) allowLevel(ctx context.Context, level uint64) error {
	if level <= r.levels.enabled.Load() {
		return nil
	}
	reject := func(err error) error {
		return protocol.Errorf(protocol.CodeUnsupported, "%s requires support from all members of the cluster, so nothing was written: %v",
			r.o.kinds[level-1].name, err)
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
	r.o.Logger.Info("a new kind of write is enabled; older versions can no longer be members",
		"kind", r.o.kinds[level-1].name, "write_level", level)
	return nil
}

// UsedLevel returns the write level that a program needs for this node's log and data.
func (r *Raft) UsedLevel() uint64 {
	required := r.levels.required.Load()
	// The data of a standalone node that became a cluster did not pass through this log.
	if m, ok := r.o.Machine.(interface{ Extended() bool }); ok && m.Extended() {
		required = max(required, min(extendedLevel, r.supported()))
	}
	if m, ok := r.o.Machine.(interface{ Tables() []protocol.Table }); ok {
		required = max(required, min(catalogLevel(m.Tables()), r.supported()))
	}
	if m, ok := r.o.Machine.(interface{ RequiresSteps() bool }); ok && m.RequiresSteps() {
		required = max(required, levelOf(r.o.kinds, logstep.Sample()))
	}
	if m, ok := r.o.Machine.(interface{ RequiresHiding() bool }); ok && m.RequiresHiding() {
		required = max(required, levelOf(r.o.kinds, hidden.SampleWrite()))
	}
	return required
}

// addSupporting adds a node without a vote, once the node has stored the level that the cluster
// requires. r.deciding must be held.
func (r *Raft) addSupporting(ctx context.Context, s raft.Server) raft.Future {
	if required := r.UsedLevel(); required > 0 {
		round := levelRound{needed: required, required: required, enabled: r.levels.enabled.Load()}
		if err := r.checkNodes(ctx, []raft.Server{s}, round); err != nil {
			err = fmt.Errorf("the cluster requires support for %s: %w", r.o.kinds[required-1].name, err)
			r.lines.Warn("level "+string(s.ID), "rejected a node that asked to join", "error", err)
			return failedFuture{err}
		}
	}
	return r.lib().AddNonvoter(s.ID, s.Address, 0, controlTimeout)
}
