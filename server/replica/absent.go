package replica

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// After each failure to send entries to a member, the library (1.8.0) sleeps twice as long, up to
// 10 s, and nothing wakes it. If connections fail at once, that limit is reached after 10 s, and a
// member that returns stays behind for the rest of the sleep. Heartbeats are retried much sooner.
// A failure is therefore reported only when the member accepts a heartbeat, which keeps the number
// of failures low.

// isHeartbeat reports whether a request comes from the library's goroutine for heartbeats.
func isHeartbeat(r *raft.AppendEntriesRequest) bool {
	return r.PrevLogEntry == 0 && len(r.Entries) == 0
}

// awaitReturn waits until a member accepts a new heartbeat of the term, or needs no more entries
// from this node. It ends when the request that was sent at the given time would have timed out, so
// the library waits no longer than on a silent link: a transfer of leadership may depend on it.
func (r *Raft) awaitReturn(member raft.ServerID, term uint64, sent time.Time) {
	lib, since := r.lib(), ack{term: term, epoch: r.acks.begin()}
	needed := func() bool {
		return lib != nil && lib.State() == raft.Leader && lib.CurrentTerm() == term &&
			slices.ContainsFunc(r.members().Servers, func(s raft.Server) bool { return s.ID == member })
	}
	for time.Since(sent) < transportTimeout && needed() && !r.acks.has(member, since) {
		time.Sleep(markEvery)
	}
}
