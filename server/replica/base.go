package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Writes of BaseLevel wait for no member, although a member that is down may be too old for them.
// Such a member could apply one differently, and diverge without an error. A new cluster has the
// level enabled from its start, and the master of an upgraded cluster enables it once all members
// respond. An older program then opens no member's directory, and cannot join. Until then:
//
//   - A node asks the peer of each of the library's connections for its level, and closes the
//     connection to one that is too old.
//   - Each entry ends with baseStamp. A master of the previous release refuses no member, and may
//     pass the entry on to one that is too old, which then stops.

// baseEnabled reports whether all members are known to have stored BaseLevel as required.
func (r *Raft) baseEnabled() bool { return r.levels.enabled.Load() >= BaseLevel }

// baseStamp returns a write that no program below BaseLevel can decode, because it has a field that
// the previous release added. All others reject it without an effect, since its table has no name.
func baseStamp() *protocol.Write {
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Overdue: protocol.NoSetting}}}}
}

// errNoOffer marks the failure to learn the level of a peer.
var errNoOffer = errors.New("cannot ask for the write level")

// checkPeer returns an error unless the node at an address offers BaseLevel. The node must be
// member, unless that is "". If it did not respond, the error wraps errNoOffer.
func (r *Raft) checkPeer(ctx context.Context, address string, member raft.ServerID) error {
	if r.baseEnabled() {
		return nil
	}
	o, err := r.askOffer(ctx, address, member, levelRound{needed: BaseLevel})
	if err != nil {
		return fmt.Errorf("%w of %s: %w", errNoOffer, address, err)
	}
	node := o.node.String()
	err = o.check(BaseLevel, r.describe(raft.Server{ID: raft.ServerID(node), Address: raft.ServerAddress(address)}))
	r.peers.refuse(node, err)
	if err != nil {
		r.lines.Report(slog.LevelError, "base "+node, "refused a member of the cluster", "error", err)
	}
	return err
}

// refusesCaller reports whether a node that has connected to this one is too old. One that cannot
// be asked is served, since it may have moved, and its entries can do no harm here.
func (r *Raft) refusesCaller(node id) bool {
	if r.baseEnabled() {
		return false
	}
	for _, s := range r.members().Servers {
		if string(s.ID) == node.String() {
			err := r.checkPeer(r.ctx, string(r.book.find(s.ID, s.Address)), s.ID)
			return err != nil && !errors.Is(err, errNoOffer)
		}
	}
	return false
}

// Refusal returns why this node refuses to work with another node, or nil.
func (r *Raft) Refusal() error {
	if r.baseEnabled() {
		return nil
	}
	return r.peers.anyRefusal()
}
