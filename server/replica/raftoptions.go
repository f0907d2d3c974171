package replica

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Defaults of RaftOptions.
const (
	DefaultRaftEntryBytes  = 512 << 10
	DefaultInFlight        = 2
	DefaultTrailingLogs    = 16_384
	DefaultTrailingBytes   = 1 << 30
	DefaultSnapshotBytes   = 256 << 20
	DefaultSnapshotEntries = 65_536
	DefaultPromoteAfter    = time.Second
	DefaultPromoteLag      = 64
	DefaultTransferEvery   = time.Minute
	DefaultDiskTimeout     = 20 * time.Second
	DefaultHeartbeat       = time.Second
	DefaultElection        = time.Second
	DefaultLease           = 500 * time.Millisecond
	DefaultCommitEvery     = 50 * time.Millisecond
	DefaultPollEvery       = 500 * time.Millisecond
)

// RaftOptions are the options of a replicated log. Dir, Machine and Listen are required; the zero
// value of every other field works.
type RaftOptions struct {
	// Dir holds only the log, the votes and the snapshots. It is created if needed. It must be on
	// the file system of the machine's data, since Machine.Restore moves files from there.
	Dir string
	// Machine applies the entries. It must outlive the log.
	Machine Machine
	// Listen is the address, host:port, at which other nodes reach this log; port 0: any free one.
	Listen string
	// Advertise is the address that other nodes are told. Default: the address listened at.
	Advertise string
	// Peers are the current addresses of the nodes, at which members that have moved are looked for
	// while there is no master. Default: only a master learns of a move.
	Peers []string
	// MaxPeers bounds the incoming connections of other nodes; further ones wait. Default 1,024.
	MaxPeers int
	// Dialer makes the connections to other nodes. Default: an unlimited sockets.Dialer.
	Dialer Dialer
	// Listener accepts the connections of other nodes, and is closed with the log. Default: one
	// that listens at Listen.
	Listener net.Listener
	// Native is the address, host:port, at which clients reach this node; SetNative changes it.
	// Default "": not known.
	Native string
	// Ports are named in answers to clients of other protocols. Default: none.
	Ports *sniff.Ports
	// ClusterID is the id of the cluster, 32 hexadecimal digits. A node without data adopts it; a
	// node with data of another cluster is refused. It is required to join. Default: the id in the
	// data.
	ClusterID string
	// Secret is what nodes prove to each other before anything else is read, the same on all of
	// them; at least MinSecret bytes. Default: no proof is needed, and whoever reaches the port can
	// change and remove everything.
	Secret []byte
	// TLS has the certificates for connections between nodes, for which nodes also prove the
	// secret. Default nil: they are not encrypted.
	TLS *certs.Store
	// Describe returns the response to a request for the node's description, which anybody may send
	// to the port. Default: such requests are rejected.
	Describe func(challenge string) []byte
	// Bootstrap forms a cluster of this node alone if there is no log yet. The data of a standalone
	// node are kept.
	Bootstrap bool
	// Expect is the number of voters that must have joined before the first write is accepted.
	// Default 1.
	Expect int
	// Learner keeps the node without a vote, as a read copy. Default false: it gets a vote when it
	// has caught up.
	Learner bool
	// Prefer makes other masters hand leadership over to this node when it has caught up.
	Prefer bool

	// Log has the limits of the queue and of entries. Its EntryBytes is 512 KiB by default here.
	Log Options
	// InFlight is how many entries may be on their way to a majority at once. Default 2.
	InFlight int

	// Heartbeat is how long a slave waits for a sign of the master before it stands for election,
	// Election is the time between elections, and Lease is how long a master leads without a
	// majority. Defaults 1 s, 1 s, 500 ms.
	Heartbeat, Election, Lease time.Duration
	// CommitEvery is half the longest time until slaves learn that the last entry is committed, if
	// they were not told at once (commits.go). Default 50 ms.
	CommitEvery time.Duration
	// SnapshotBytes and SnapshotEntries are the size of the log at which a snapshot is taken. The
	// log may always grow to the size of the latest snapshot. Defaults 256 MiB, 65,536.
	SnapshotBytes   int64
	SnapshotEntries uint64
	// TrailingLogs and TrailingBytes are how much of the log is kept behind a snapshot for slaves
	// that were away; the smaller counts. Defaults 16,384, 1 GiB.
	TrailingLogs  uint64
	TrailingBytes int64
	// PromoteAfter is how long a node must have been at most PromoteLag entries behind to get a
	// vote. Defaults 1 s, 64.
	PromoteAfter time.Duration
	PromoteLag   uint64
	// TransferEvery is the least time between two handovers to a node that prefers to lead. Default
	// 1 min.
	TransferEvery time.Duration
	// PollEvery is how often the master asks the others for their reports. Default 500 ms.
	PollEvery time.Duration
	// CompareEvery is how often the master compares a piece of the rows of all nodes. Default 0:
	// never.
	CompareEvery time.Duration
	// DiskTimeout is how long a write to the log may take until the disk counts as hanging. Default
	// 20 s.
	DiskTimeout time.Duration
	// HoldRelease blocks the first use of a write level that this release lacks. Default "": none.
	HoldRelease string
	// Fatal is called once when the node cannot continue because its disk failed or hangs, or its
	// log cannot be read. It should end the process, so that another node becomes the master.
	// Default: os.Exit(1).
	Fatal func(error)
	// Logger gets messages for operators. Default slog.Default().
	Logger *slog.Logger
	// FS is the file system of Dir. Default: the operating system's.
	FS vfs.FS
}

// Dialer makes connections, as net.Dialer does.
type Dialer interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Validate returns an error for options that cannot work. It wraps ErrRaftOptions.
func (r RaftOptions) Validate() error {
	bad := func(format string, args ...any) error {
		return fmt.Errorf("%w: %s", ErrRaftOptions, fmt.Sprintf(format, args...))
	}
	switch {
	case r.Dir == "":
		return bad("Dir is empty; it must name the log directory")
	case r.Machine == nil:
		return bad("Machine is nil")
	case r.Listen == "":
		return bad("Listen is empty; it must be the host:port at which other nodes reach this one")
	case r.Expect < 0 || r.InFlight < 0 || r.SnapshotBytes < 0 || r.TrailingBytes < 0:
		return bad("Expect, InFlight, SnapshotBytes and TrailingBytes must not be negative")
	case len(r.Secret) > 0 && len(r.Secret) < MinSecret:
		return bad("Secret has %d bytes, must have at least %d", len(r.Secret), MinSecret)
	case len(r.Native) > maxAddress || len(r.Advertise) > maxAddress:
		return bad("Native and Advertise may have at most %d bytes", maxAddress)
	}
	if _, _, err := net.SplitHostPort(r.Listen); err != nil {
		return bad("Listen: %v", err)
	}
	if r.ClusterID != "" {
		if _, err := parseID(r.ClusterID); err != nil {
			return bad("ClusterID: %v", err)
		}
	}
	for name, d := range map[string]time.Duration{"Heartbeat": r.Heartbeat, "Election": r.Election, "Lease": r.Lease,
		"CommitEvery": r.CommitEvery, "PromoteAfter": r.PromoteAfter, "TransferEvery": r.TransferEvery,
		"PollEvery": r.PollEvery, "CompareEvery": r.CompareEvery, "DiskTimeout": r.DiskTimeout} {
		if d < 0 {
			return bad("%s is %v, must not be negative", name, d)
		}
	}
	if err := r.Log.Validate(); err != nil {
		return bad("%v", err)
	}
	if r.Log.EntryWrites > protocol.MaxEntryWrites {
		return bad("EntryWrites is %d, must be at most %d", r.Log.EntryWrites, protocol.MaxEntryWrites)
	}
	if err := raft.ValidateConfig(r.withDefaults().config("id")); err != nil {
		return bad("%v", err)
	}
	return nil
}

func (r RaftOptions) withDefaults() RaftOptions {
	setDefault(&r.Expect, 1)
	setDefault(&r.Log.EntryBytes, DefaultRaftEntryBytes)
	setDefault(&r.InFlight, DefaultInFlight)
	setDefault(&r.Heartbeat, DefaultHeartbeat)
	setDefault(&r.Election, DefaultElection)
	setDefault(&r.Lease, DefaultLease)
	setDefault(&r.CommitEvery, DefaultCommitEvery)
	setDefault(&r.SnapshotBytes, DefaultSnapshotBytes)
	setDefault(&r.SnapshotEntries, DefaultSnapshotEntries)
	setDefault(&r.TrailingLogs, DefaultTrailingLogs)
	setDefault(&r.TrailingBytes, DefaultTrailingBytes)
	setDefault(&r.PromoteAfter, DefaultPromoteAfter)
	setDefault(&r.PromoteLag, DefaultPromoteLag)
	setDefault(&r.TransferEvery, DefaultTransferEvery)
	setDefault(&r.PollEvery, DefaultPollEvery)
	setDefault(&r.DiskTimeout, DefaultDiskTimeout)
	if r.Logger == nil {
		r.Logger = slog.Default()
	}
	if r.Log.Logger == nil {
		r.Log.Logger = r.Logger
	}
	r.Log = r.Log.withDefaults()
	if r.FS == nil {
		r.FS = vfs.Default
	}
	if r.Dialer == nil {
		r.Dialer = sockets.NewDialer(0)
	}
	if r.Fatal == nil {
		r.Fatal = func(error) { os.Exit(1) }
	}
	return r
}

// listen returns the listener for other nodes.
func (r RaftOptions) listen() (net.Listener, error) {
	if r.Listener != nil {
		return r.Listener, nil
	}
	return sockets.Open(net.ListenConfig{}, r.Listen, r.Logger)
}

func setDefault[T comparable](value *T, standard T) {
	var zero T
	if *value == zero {
		*value = standard
	}
}

// config returns the configuration of the library. o must have its defaults.
func (r RaftOptions) config(id string) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(id)
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = r.Heartbeat, r.Election, r.Lease
	c.CommitTimeout = r.CommitEvery
	c.MaxAppendEntries = maxAppendEntries
	c.BatchApplyCh = true
	c.ShutdownOnRemove = false
	c.SnapshotThreshold, c.TrailingLogs = r.SnapshotEntries, r.TrailingLogs
	c.SnapshotInterval = max(r.PollEvery, 5*time.Millisecond)
	c.NoLegacyTelemetry = true
	c.Logger = hclogger(r.Logger)
	return c
}
