// Package stream is a log that an external service orders and stores, such as NATS JetStream. It
// has no master: every node appends to the one stream, applies all of it, and reports the outcome
// of its own apply. The index of an entry is its position in the stream.
//
//	Append -> queue -> one record -> Driver.Append -> the service
//	                                                      |
//	outcome <- by nonce <- Machine.ApplyAll <- checks <- Driver.Follow
//
// The service is trusted to order records, but not to keep them: DESIGN.md lists the checks by
// which a node detects a stream that was trimmed, cut, recreated or damaged.
package stream

import (
	"context"
	"errors"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
)

// Record is one element of a stream. Indexes begin at 1 and have no gaps.
type Record struct {
	Index uint64
	Data  []byte
}

// Driver connects a Log to a service. Its methods are safe for concurrent use, and all but Follow
// have a timeout of their own. While the stream does not exist, their errors wrap ErrNoStream.
type Driver interface {
	// Check returns the maximum size of a record. It changes nothing. For settings under which
	// acknowledged records can be lost, the error wraps ErrUnsafe.
	Check(ctx context.Context) (maxRecord int, err error)
	// Begin creates the stream if there is none, and appends data if it has never had a record. Of
	// concurrent calls, one appends and all succeed.
	Begin(ctx context.Context, data []byte) error
	// Append stores a record durably, at most once. If the error does not wrap ErrNotStored, the
	// record may be stored.
	Append(ctx context.Context, data []byte) (index uint64, err error)
	// Follow passes the records from an index on to each, which owns them, and waits for more. It
	// returns the error of each, ErrTrimmed for a missing record, and another error whenever the
	// stream may have changed unobserved, as after a reconnect.
	Follow(ctx context.Context, from uint64, each func(Record) error) error
	// Bounds returns the indexes of the oldest and the newest record. last includes every record
	// that was acknowledged or followed before the call. Without records, first > last or last = 0.
	Bounds(ctx context.Context) (first, last uint64, err error)
	// Trim removes the records before an index.
	Trim(ctx context.Context, before uint64) error
	// Info describes the stream, without contacting the service.
	Info() Info
	// Close ends the connection. It may be called more than once.
	Close() error
}

// Info describes a stream to operators.
type Info struct {
	Service string // "jetstream"
	Name    string
	Risks   string // unsafe settings that the latest Check tolerated; "" = none
	// Warnings are settings, found by the latest Check, under which a full stream cannot recover.
	Warnings string
	Space    Space // as of the latest Bounds or Append
}

// Keeper stores checkpoints of the state outside the node. Errors of Recover and Install stop the
// node if they wrap ErrNoCheckpoint, ErrDamaged, ErrNewer or ErrForeign; others are retried.
type Keeper interface {
	// Recover replaces the state with the newest undamaged checkpoint of this shard whose index is
	// at least atLeast. The error wraps ErrNoCheckpoint if there is none.
	Recover(ctx context.Context, cluster string, atLeast uint64) error
	// Stage uploads every shard's share of the whole store in dir.
	Stage(ctx context.Context, dir string) (name string, err error)
	// Install replaces the state with this shard's staged share, renumbered to index.
	Install(ctx context.Context, name string, index uint64) error
	// Run saves checkpoints and trims the log until ctx ends. It may overlap the other methods.
	Run(ctx context.Context, trim func(ctx context.Context, before uint64) error)
	// Status returns the current state.
	Status() KeeperStatus
}

// Host is the log as its Keeper sees it. Open passes it to a Keeper with a method Attach(Host).
type Host interface {
	// Status is Log.Status.
	Status() Status
}

// KeeperStatus describes the checkpoints of a node's shard.
type KeeperStatus struct {
	Index         uint64    // of the newest one; 0 = there is none
	Time          time.Time // when it was saved
	Bytes         int64     // its size
	Saved, Failed uint64    // attempts of this process
	Err           error     // of the latest attempt
	Uploaded      int64     // bytes of files that this process has uploaded
	Damaged       uint64    // checkpoints that this process has found damaged
}

// Errors for errors.Is.
var (
	// ErrNoCheckpoint: no checkpoint is new enough to continue the log from.
	ErrNoCheckpoint = errors.New("there is no usable checkpoint")
	// ErrTrimmed: records that the node needs were removed from the stream.
	ErrTrimmed = errors.New("the stream was trimmed")
	// ErrRecreated: the stream no longer has the history that a node has applied.
	ErrRecreated = errors.New("the stream was cut or recreated")
	// ErrForeign: the stream or a checkpoint belongs to another cluster or another program.
	ErrForeign = errors.New("the data belongs to another cluster or program")
	// ErrDamaged: a record or a checkpoint is corrupt.
	ErrDamaged = errors.New("the data is damaged")
	// ErrNewer: a newer version of the program wrote a record or a checkpoint.
	ErrNewer = newer.Err
	// ErrUnsafe: the settings of the stream can lose acknowledged writes, or limit their size.
	ErrUnsafe = errors.New("the settings of the stream are unsafe")
	// ErrShards: the configured shard or number of shards is not that of the log or the data.
	ErrShards = errors.New("the shards do not match")
	// ErrAccess: the service and the node reject each other's credentials.
	ErrAccess = errors.New("access was denied")
	// ErrNoStream: the stream does not exist.
	ErrNoStream = errors.New("the stream does not exist")
	// ErrFull: the stream has no room for a record.
	ErrFull = errors.New("the stream is full")
	// ErrNotStored: a record is certainly not in the stream.
	ErrNotStored = errors.New("the record was not stored")
)
