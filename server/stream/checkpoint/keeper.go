// Package checkpoint keeps copies of each shard's store in an object store, so that the log can be
// trimmed and a node with an empty disk need not replay all of it. The objects are:
//
//	CLUSTER/shard-K-of-N/INDEX.json         the manifest of a store; INDEX has 20 digits
//	CLUSTER/shard-K-of-N/INDEX-TOKEN/FILE   its files, in format 1
//	CLUSTER/files/shard-K-of-N/SHA256       its files, in format 2, which checkpoints share
//	CLUSTER/shard-K-of-N/INDEX.damaged      written by a node that found one of them damaged
//	CLUSTER/shard-K-of-N/INDEX.verified     written by a node that read them all (trim.go)
//	CLUSTER/leases/shard-K-of-N/NODE.KIND   an upload or a deletion in progress (lease.go)
//	CLUSTER/staged/NAME/shard-K-of-N/FILE   a share of a backup that is being restored
//	CLUSTER/staged/NAME/shard-K-of-N.json   its manifest
//	CLUSTER/staged/NAME/installed-INDEX     the index of the record that installs it
//
// A manifest is written last, only if absent, and only after all its files were read back and
// compared. It is deleted first. A checkpoint therefore exists exactly while its manifest does.
// Damage to a shared file affects several checkpoints, so nodes keep reading them (audit.go).
//
// No node leads. Each saves when its shard needs a checkpoint (schedule.go), and each trims the log
// before the second newest checkpoint of every shard, or before the newest if the stream is full.
package checkpoint

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	// DefaultEvery is the default of Options.Every.
	DefaultEvery = 10 * time.Minute
	// minKeep is the number of checkpoints from which the log must allow a shard to continue.
	minKeep = 2
	// scratchName is the directory for temporary stores, below that of the node.
	scratchName = "checkpoint.tmp"
)

// Options of a Keeper.
type Options struct {
	// Bucket is required.
	Bucket Bucket
	// Every is the time between the checkpoints of a changing shard. Default DefaultEvery.
	Every time.Duration
	// Keep is the number of checkpoints retained for each shard. Default and minimum 2.
	Keep int
	// Logger defaults to slog.Default().
	Logger *slog.Logger
}

// Keeper saves and loads the checkpoints of one node.
type Keeper struct {
	o             Options
	state         *state.State
	scratch       string
	shard, shards int
	lines         *throttle.Log
	host          stream.Host // nil = not attached

	mu     sync.Mutex
	status stream.KeeperStatus
}

var _ stream.Keeper = (*Keeper)(nil)

// New returns the keeper of a state whose directory is dir, and removes the temporary files of an
// earlier one.
func New(o Options, st *state.State, dir string, share protocol.Share) *Keeper {
	if o.Every <= 0 {
		o.Every = DefaultEvery
	}
	o.Keep, o.Logger = max(o.Keep, minKeep), cmp.Or(o.Logger, slog.Default())
	k := &Keeper{o: o, state: st, scratch: filepath.Join(dir, scratchName), shard: share.Shard, shards: max(share.Shards, 1),
		lines: throttle.New(o.Logger)}
	k.discard(k.scratch)
	return k
}

// Attach connects the keeper to its log; stream.Open calls it before Run. Without it, checkpoints
// are saved by time alone.
func (k *Keeper) Attach(host stream.Host) { k.host = host }

// Status implements stream.Keeper.
func (k *Keeper) Status() stream.KeeperStatus {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.status
}

func (k *Keeper) update(change func(*stream.KeeperStatus)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	change(&k.status)
}

// shardName returns the folder of a shard.
func (k *Keeper) shardName(shard int) string { return shardName(shard, k.shards) }

func shardName(shard, shards int) string { return fmt.Sprintf("shard-%d-of-%d", shard, shards) }

// address returns the name of an object as an operator would look for it.
func (k *Keeper) address(name string) string {
	if b, ok := k.o.Bucket.(fmt.Stringer); ok {
		return b.String() + "/" + name
	}
	return name
}

// temporary returns an unused path on the node's file system.
func (k *Keeper) temporary() (string, error) {
	return filepath.Join(k.scratch, rand.Text()), os.MkdirAll(k.scratch, 0o700)
}

func (k *Keeper) discard(dir string) {
	if err := os.RemoveAll(dir); err != nil {
		k.o.Logger.Warn("cannot remove temporary checkpoint files", "error", err)
	}
}
