package replica

import (
	"github.com/hashicorp/raft"
)

// repairTransport is the transport of a node that repairs its log. It refuses requests for a vote
// and for taking the lead, and sends no vote requests. After the repair it passes everything
// through.
type repairTransport struct {
	keptTransport
	r   *Raft
	out chan raft.RPC
}

// newRepairTransport returns a transport for an instance of the library that is about to start.
func (r *Raft) newRepairTransport() repairTransport {
	if r.filtered == nil {
		r.filtered = make(chan raft.RPC)
		r.workers.spawn(func() { r.filter(r.filtered) })
	}
	return repairTransport{keptTransport: r.transport, r: r, out: r.filtered}
}

// filter passes on the requests that the library may answer, until the node is closed.
func (r *Raft) filter(out chan<- raft.RPC) {
	for {
		var rpc raft.RPC
		select {
		case rpc = <-r.transport.Consumer():
		case <-r.ctx.Done():
			return
		}
		if r.Repairing() != "" && r.refuse(rpc) {
			continue
		}
		select {
		case out <- rpc:
		case <-r.ctx.Done():
			rpc.Respond(nil, raft.ErrRaftShutdown)
			return
		}
	}
}

// refuse refuses a request that needs a complete log, and reports whether it did.
func (r *Raft) refuse(rpc raft.RPC) bool {
	head := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(r.node.String()), Addr: []byte(r.Addr())}
	term := uint64(0)
	if lib := r.lib(); lib != nil {
		term = lib.CurrentTerm()
	}
	switch rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		rpc.Respond(&raft.RequestVoteResponse{RPCHeader: head, Term: term}, nil)
	case *raft.RequestPreVoteRequest:
		rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: head, Term: term}, nil)
	case *raft.TimeoutNowRequest:
		rpc.Respond(&raft.TimeoutNowResponse{RPCHeader: head}, errRepairing)
	default:
		return false
	}
	return true
}

// Consumer implements raft.Transport.
func (r repairTransport) Consumer() <-chan raft.RPC { return r.out }

// RequestVote implements raft.Transport. It fails while the log is being repaired.
func (r repairTransport) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest,
	resp *raft.RequestVoteResponse) error {
	if r.r.Repairing() != "" {
		return errRepairing
	}
	return r.keptTransport.RequestVote(id, to, args, resp)
}

// RequestPreVote implements raft.WithPreVote. It fails while the log is being repaired.
func (r repairTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest,
	resp *raft.RequestPreVoteResponse) error {
	if r.r.Repairing() != "" {
		return errRepairing
	}
	return r.keptTransport.RequestPreVote(id, to, args, resp)
}

var _ raft.WithPreVote = repairTransport{}
