package replica

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Errors of a log. Clients receive them as they are. errors.Is compares their codes, so ErrClosed
// and ErrFailed match each other.
var (
	// ErrFull is returned at once while the queue is full. Nothing was written; a retry may
	// succeed.
	ErrFull = protocol.Errorf(protocol.CodeOverloaded, "the write queue is full; nothing was written, try again later")
	// ErrAbandoned is returned if the context ended while the write was in the queue. Nothing was
	// written.
	ErrAbandoned = protocol.Errorf(protocol.CodeDeadline, "the write did not start in time; nothing was written")
	// ErrClosed is returned after Close. Nothing was written.
	ErrClosed = protocol.Errorf(protocol.CodeUnavailable, "the log is closed; nothing was written")
	// ErrUnknown is returned if the state machine failed while it applied the write's entry. The
	// write may or may not be durable. Writing it again does no harm for a Put of the same reports.
	ErrUnknown = protocol.Errorf(protocol.CodeUnknownOutcome, "the log stopped while this write was being made durable; its "+
		"outcome is unknown")
	// ErrDiskFull is returned while the disks of this node, or of a majority of the cluster, have
	// no room. Nothing was written.
	ErrDiskFull = protocol.Errorf(protocol.CodeDiskFull, "nothing was written")
	// ErrDiskFilled is returned if the disks of a majority became full while the write was on its
	// way. The write is carried out when there is space again, unless another node leads by then.
	ErrDiskFilled = protocol.Errorf(protocol.CodeUnknownOutcome, "the disks became full while this write was in flight; it may or may "+
		"not be applied")
	// ErrFailed is returned for every write after the log has failed. The node must be restarted.
	ErrFailed = protocol.Errorf(protocol.CodeUnavailable, "the log has stopped and nothing was written; restart the node")
)

// Errors of a replicated log that clients receive.
var (
	// ErrForming is returned while fewer voters than RaftOptions.Expect are in. Nothing was
	// written.
	ErrForming = protocol.Errorf(protocol.CodeUnavailable, "the cluster is forming; nothing was written")
	// ErrHandover is returned while leadership is handed over to another node. Nothing was written;
	// a retry soon succeeds.
	ErrHandover = protocol.Errorf(protocol.CodeUnavailable, "leadership is being transferred; nothing was written, try again")
	// ErrLeadershipLost is returned if the node lost its leadership before a write was
	// acknowledged. The next master may or may not carry it out.
	ErrLeadershipLost = protocol.Errorf(protocol.CodeUnknownOutcome, "this node lost its leadership before the write was acknowledged; "+
		"the next master may or may not apply it")
	// ErrNoQuorum is returned for a linearizable read while the master cannot reach a majority.
	ErrNoQuorum = protocol.Errorf(protocol.CodeUnavailable, "no majority of the nodes responds")
)

// Errors of opening and changing a cluster, for errors.Is.
var (
	// ErrRaftOptions is wrapped by RaftOptions.Validate.
	ErrRaftOptions = errors.New("invalid options for the replicated log")
	// ErrStateLost: the data belong to a log that is missing, ends too early or belongs to another
	// node. Its data must be saved before it leaves its cluster and joins again without them.
	ErrStateLost = errors.New("the log does not match the data")
	// ErrFormat: a newer version of the program wrote the log.
	ErrFormat = errors.New("the log's format is not supported")
	// ErrDamaged: a file of the log, the votes or the snapshots is damaged, and no copy can replace
	// it.
	ErrDamaged = errors.New("the log is damaged")
	// ErrHasData: a node that is to join a cluster already has data.
	ErrHasData = errors.New("the node has data of its own; bootstrap a cluster with it, or save the data " +
		"(kamaitachi backup -db DIR FILE) and then move its directory away to join one")
	// ErrOtherCluster: a peer or the data belong to another cluster.
	ErrOtherCluster = errors.New("in another cluster")
	// ErrSecret: a node does not know RaftOptions.Secret, or has another one.
	ErrSecret = errors.New("the nodes do not have the same secret")
	// ErrMember: a node cannot be added or removed; the text says why.
	ErrMember = errors.New("cannot change the members")
	// ErrDamagedSnapshot: a snapshot has a wrong checksum, or exceeds a limit.
	ErrDamagedSnapshot = errors.New("the snapshot is damaged")
	// ErrDiskHangs: a write to the log did not end within RaftOptions.DiskTimeout.
	ErrDiskHangs = errors.New("the disk of the log hangs")
)
