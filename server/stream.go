package server

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/stream"
	"github.com/kamaitachi/kamaitachi/server/stream/checkpoint"
)

// Stream makes a node one of a cluster whose log is an external stream. Such a cluster has no
// members and no elections: every node accepts writes and has the role "master".
type Stream struct {
	// Driver reaches the stream. It is required, and the node closes it.
	Driver stream.Driver
	// Shard is the shard of this node, of Shards. Default: the only one.
	Shard, Shards int
	// Checkpoints let the log be trimmed and backups be restored. Default, without a Bucket: none.
	Checkpoints checkpoint.Options
	// Native is the address that others are told, as in Cluster.
	Native string
	// Peers returns all known nodes, with or without this one. It is called often and must not
	// block. Default: no other node is known.
	Peers func() []Peer
	// PeersKnown reports whether Peers has received a list yet. Default: always.
	PeersKnown func() bool
	// Secret is the secret of the cluster, and Token what this node presents to other nodes.
	Secret []byte
	Token  string
	// Dial connects to other nodes. Default: a plain TCP connection.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// The rest are as in stream.Options. Without Abort, Open waits for the stream forever.
	Timeout, MaxLag time.Duration
	Admit           func(cluster, node string) (id string, begin bool, err error)
	Abort           <-chan struct{}
	OnWait          func(reason error)
	OnFailure       func(error)
}

// Peer is a node of a cluster on a Stream.
type Peer struct {
	Node   string // its id
	Native string // "" = it is not ready
	Shard  int
}

// replicated reports whether the node belongs to a cluster, whose log makes writes durable.
func (o *Options) replicated() bool { return o.Cluster != nil || o.Stream != nil }

// validateStream rejects a stream that cannot work.
func (o *Options) validateStream() error {
	switch {
	case o.Cluster != nil:
		return fmt.Errorf("%w: Cluster and Stream are both set; a node has one log", ErrOptions)
	case o.Stream.Driver == nil:
		return fmt.Errorf("%w: Stream.Driver is nil", ErrOptions)
	case o.Stream.Shards > 1 && o.Listen == "":
		return fmt.Errorf("%w: a shard requires Listen, the address for other shards", ErrOptions)
	}
	share := protocol.NewShare(o.Stream.Shard, min(o.Stream.Shards, protocol.MaxShards+1))
	if err := share.Validate(); err != nil {
		return fmt.Errorf("%w: Stream: %w", ErrOptions, err)
	}
	return nil
}

// close closes the driver of a Stream that may be nil.
func (s *Stream) close() error {
	if s == nil {
		return nil
	}
	return s.Driver.Close()
}

// streamOptions returns the options of the log over a state.
func (o *Options) streamOptions(st *state.State) stream.Options {
	s := o.Stream
	return stream.Options{
		Driver: s.Driver, Machine: st, Shard: s.Shard, Shards: s.Shards, Queue: o.Log, Timeout: s.Timeout, MaxLag: s.MaxLag,
		Admit: s.Admit, Abort: s.Abort, OnWait: s.OnWait, OnFailure: s.OnFailure, OnHold: o.sender.Hold,
		Held: o.HoldRelease != "",
		Gate: func(ctx context.Context, level uint64) error {
			if len(o.Catalog) > 0 && len(st.Engine().Catalog().Tables) == 0 {
				return nil // no node is ready, and so none can be asked, before the first catalog is written
			}
			_, self := st.Identity()
			return o.checkLevel(ctx, self, level)
		},
	}
}

// openStream opens the log, and lowers the limit on requests to what fits in its records.
func (o *Options) openStream(st *state.State) (replica.Log, error) {
	if _, err := os.Stat(filepath.Join(o.Dir, LogDir)); err == nil {
		return nil, fmt.Errorf("open the node in %s: %w on the built-in log; back that cluster up, start with an empty directory, and "+
			"restore into the new cluster", o.Dir, ErrMember)
	}
	options := o.streamOptions(st)
	if c := o.Stream.Checkpoints; c.Bucket != nil {
		c.Logger = cmp.Or(c.Logger, o.Logger)
		options.Keeper = checkpoint.New(c, st, o.Dir, protocol.NewShare(o.Stream.Shard, o.Stream.Shards))
	}
	log, err := stream.Open(options)
	if err != nil {
		return nil, fmt.Errorf("open the node in %s: %w", o.Dir, err)
	}
	if limit := log.MaxWrite(); cmp.Or(o.Limits.MaxRequest, protocol.DefaultMaxRequest) > limit {
		o.Logger.Warn("the limit on requests is lowered to fit the records of the log; raise max_payload of the NATS servers or "+
			"jetstream.max_bytes", "max_request", limit)
		o.Limits.MaxRequest = limit
	}
	if risks := log.Status().Risks; risks != "" {
		o.Logger.Warn("the stream has unsafe settings, which allow_unsafe permits; use it only for a trial", "settings", risks)
	}
	if warnings := log.Status().Warnings; warnings != "" {
		o.Logger.Warn("the stream cannot recover by itself if it fills", "settings", warnings)
	}
	return log, nil
}

// Share returns the part of the split tables that the node holds; the zero value is a full copy.
func (n *Node) Share() protocol.Share { return n.share }

// OnStream reports whether the node's log is an external stream.
func (n *Node) OnStream() bool { return n.o.Stream != nil }
