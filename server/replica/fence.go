package replica

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// fence stops replication to the old address of a member while its address changes. The zero value
// stops nothing.
//
// The library (1.8.0) overwrites its record of the member under a lock, but reads it without one
// after an accepted request and after a failure of a pipeline. It does not after a failed plain
// request, so the record may change once the fence has rejected one.
type fence struct{ around atomic.Pointer[fenced] }

type fenced struct {
	member   raft.Server
	rejected chan struct{} // of capacity 1
}

var errMoving = errors.New("the member is moving to another address")

// fenceWait bounds the wait for a request. None comes while the library backs off from a member
// that is down, and then it does not read the record either.
const fenceWait = 500 * time.Millisecond

// during runs change behind the fence. Calls must not overlap.
func (f *fence) during(member raft.Server, change func()) {
	around := &fenced{member: member, rejected: make(chan struct{}, 1)}
	f.around.Store(around)
	defer f.around.Store(nil)
	select {
	case <-around.rejected:
	case <-time.After(fenceWait):
	}
	change()
}

// at returns the fence around an address of a member, or nil.
func (f *fence) at(id raft.ServerID, address raft.ServerAddress) *fenced {
	if around := f.around.Load(); around != nil && around.member.ID == id && around.member.Address == address {
		return around
	}
	return nil
}

// rejects reports whether a plain request must fail. Heartbeats, which another goroutine sends,
// pass.
func (f *fence) rejects(id raft.ServerID, address raft.ServerAddress, r *raft.AppendEntriesRequest) bool {
	around := f.at(id, address)
	if around == nil || isHeartbeat(r) {
		return false
	}
	select {
	case around.rejected <- struct{}{}:
	default:
	}
	return true
}
