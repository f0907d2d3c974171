package server

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/internal/cluster/shards"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/disk"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Options of a node. Dir is required; the zero value of all else works.
type Options struct {
	// Dir is the directory of the node's data. It is created if nothing is there.
	Dir string
	// Catalog is what a store without tables is filled with. Default: it stays without tables.
	Catalog []protocol.Table
	// Cluster makes the node one of a cluster. Default nil: it stands alone.
	Cluster *Cluster
	// Stream makes the node one of a cluster on an external log, instead of Cluster. Default nil.
	Stream *Stream
	// HoldRelease, such as "0.7.0", blocks the first write that would keep that release from
	// opening the data (docs/operate/upgrading.md). Default "": no write is blocked.
	HoldRelease string
	// Role is what a node that stands alone calls itself to clients. Default "standalone".
	Role string
	// Program is the version of this program, which backups name. Default "".
	Program string
	// HTTP is the address of the JSON endpoints, which the figures of the node name. Default "":
	// the node has none, and gateways ask it nothing in JSON (AnswerJSON).
	HTTP string
	// Listen is the address of the native protocol, host:port; port 0 is any free one. Default: no
	// listener.
	Listen string
	// Guard knows who may do what. Default nil: nobody is asked for credentials.
	Guard *auth.Guard
	// TLS has the certificates for connections of clients and of other nodes. Default nil: they are
	// not encrypted.
	TLS *certs.Store
	// Insecure lets Listen be beyond loopback without a Guard: whoever reaches the port can then
	// read and write everything.
	Insecure bool
	// Limits bound what clients can take.
	Limits Limits
	// Ports are told to clients that speak another protocol than that of the port. Default: none is
	// known.
	Ports *sniff.Ports
	// Sockets bounds the file descriptors of clients' connections; further ones wait in the
	// system's queue. Default: what the limit of the process allows one port.
	Sockets int
	// EventLoops is how many goroutines serve connections. Default maxprocs.Processors.
	EventLoops int
	// ReplyBytes bounds the off-heap memory of encoded replies that are kept for equal requests.
	// Default 128 MiB, at least 32 MiB; negative = none are kept.
	ReplyBytes int
	// BlockBytes bounds the off-heap memory of histories that do not fit the heap. Default 128 MiB,
	// at least 32 MiB; negative = none are kept. It counts only where Engine or MemoryBytes bounds
	// what the heap holds.
	BlockBytes int
	// SnapshotPath is a file to which the kept replies are written, and from which they are read at
	// the next start if they still hold. Default: none.
	SnapshotPath string
	// SnapshotInterval is the time between two writes of that file; one more is at the end. Default
	// 10 min.
	SnapshotInterval time.Duration
	// MemoryBytes bounds the memory of the whole node, off-heap caches included: history gives way,
	// and Open fails with engine.ErrHeapBytes where the columns do not fit. Memory returns how it
	// is divided. Default 0: no bound.
	MemoryBytes int64
	// ProgramBytes is the part of MemoryBytes that the process takes without a node: its code, and
	// the tables of its packages and of the Go runtime. Default 0.
	ProgramBytes int64
	// Workers is how many goroutines answer reads that are too expensive for an event loop. Default
	// maxprocs.Processors.
	Workers int
	// Store, Engine and Log are those of the parts. Their Logger is this one unless set.
	Store  store.Options
	Engine engine.Options
	Log    replica.Options
	// Disk says when the file system of Dir has too little space and when it is slow. Its Dir is
	// that of the node.
	Disk disk.Options
	// ScrubEvery is the time between two rounds in which a node reads its files against their
	// checksums. Default 0: it does not.
	ScrubEvery time.Duration
	// ScrubRate bounds how many bytes a second it reads for that. Default 8 MiB.
	ScrubRate int64
	// OnDisk is called before anything is opened, with a function that returns why a write of the
	// node waits for space, or nil. With it the caller can say what the node is waiting for.
	// Default nil: it is not called.
	OnDisk func(waits func() error)
	// Observe shows operators single requests. Default nil: none are shown.
	Observe *reqtrace.Requests
	// Logger is told what operators should know. Clients' faults are logged at debug. Default
	// slog.Default().
	Logger *slog.Logger

	sender *backup.Sender // set by Open before the log, which may apply a hold record at once
	peers  *shards.Client // of a node on a stream
}

// Limits of the native protocol's clients.
type Limits = wire.Limits

const (
	defaultRole             = "standalone"
	defaultReplyBytes       = 128 << 20
	defaultSnapshotInterval = 10 * time.Minute
)

// Validate refuses options that cannot work. The error wraps ErrOptions or ErrInsecure.
func (o Options) Validate() error {
	if o.Dir == "" {
		return fmt.Errorf("%w: Dir is empty; it must name the data directory", ErrOptions)
	}
	if err := upgradehold.Release(o.HoldRelease).Validate(); err != nil {
		return fmt.Errorf("%w: HoldRelease is %q: %w", ErrOptions, o.HoldRelease, err)
	}
	if o.EventLoops < 0 || o.Workers < 0 {
		return fmt.Errorf("%w: EventLoops (%d) and Workers (%d) must not be negative", ErrOptions, o.EventLoops, o.Workers)
	}
	if o.SnapshotInterval < 0 {
		return fmt.Errorf("%w: SnapshotInterval is %v, must not be negative", ErrOptions, o.SnapshotInterval)
	}
	if o.ScrubEvery < 0 || o.ScrubRate < 0 {
		return fmt.Errorf("%w: ScrubEvery (%v) and ScrubRate (%d) must not be negative", ErrOptions, o.ScrubEvery, o.ScrubRate)
	}
	if o.MemoryBytes < 0 || o.ProgramBytes < 0 {
		return fmt.Errorf("%w: MemoryBytes (%d) and ProgramBytes (%d) must not be negative", ErrOptions, o.MemoryBytes, o.ProgramBytes)
	}
	if err := o.Disk.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrOptions, err)
	}
	w := o.wire()
	if err := w.Validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrOptions, err)
	}
	return o.validateCluster()
}

func (o Options) withDefaults() Options {
	if o.Role == "" {
		o.Role = defaultRole
	}
	if o.EventLoops == 0 {
		o.EventLoops = maxprocs.Processors
	}
	if o.Workers == 0 {
		o.Workers = maxprocs.Processors
	}
	if o.ReplyBytes == 0 {
		o.ReplyBytes = defaultReplyBytes
	}
	if o.BlockBytes == 0 {
		o.BlockBytes = defaultBlocks
	}
	if o.ScrubRate == 0 {
		o.ScrubRate = defaultScrubRate
	}
	if o.SnapshotInterval == 0 {
		o.SnapshotInterval = defaultSnapshotInterval
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.Store.Logger == nil {
		o.Store.Logger = o.Logger
	}
	if o.Disk.Logger == nil {
		o.Disk.Logger = o.Logger
	}
	o.Disk.Dir = o.Dir
	if guard := o.Guard; guard != nil {
		o.Engine.PrivateNames = func() bool { return auth.Restricts(guard) }
	}
	if o.Engine.MaxLongQueries == 0 && o.Limits.MaxQueueAge > 0 {
		o.Engine.MaxLongQueries = running.DefaultMaxLong
	}
	if o.Log.MaxQueueAge == 0 {
		o.Log.MaxQueueAge = o.Limits.MaxQueueAge
	}
	if o.Log.Logger == nil {
		o.Log.Logger = o.Logger
	}
	return o
}

// wire returns the options of the listener.
func (o *Options) wire() wire.Options {
	limits := o.Limits
	if m, err := o.Memory(); err == nil && m.Working > 0 {
		limits = limits.Within(m.Working)
	}
	return wire.Options{
		Who: "node", Listen: o.Listen, Guard: o.Guard, TLS: o.TLS, Insecure: o.Insecure, Limits: limits, EventLoops: o.EventLoops, LoopBudget: loopBudget, JSON: o.HTTP != "",
		Sockets: o.Sockets, Ports: o.Ports, Observe: o.Observe, Logger: o.Logger,
	}
}
