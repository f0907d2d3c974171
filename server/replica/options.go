package replica

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/wallclock"
	"github.com/kamaitachi/kamaitachi/server/disk"
)

// Defaults of Options.
const (
	DefaultQueueWrites = 4_096
	DefaultQueueBytes  = 64 << 20
	DefaultEntryWrites = 1_024
	DefaultEntryBytes  = 4 << 20
)

// Options of a log. The zero value works.
type Options struct {
	// QueueWrites bounds the number of queued writes. Default 4,096.
	QueueWrites int
	// QueueBytes bounds the memory of queued writes, in bytes. An empty queue accepts one write of
	// any size. Default 64 MiB.
	QueueBytes int
	// EntryWrites bounds the writes of one entry. Default 1,024.
	EntryWrites int
	// EntryBytes bounds the memory of the writes of one entry, in bytes. A larger write gets an
	// entry of its own. Default 4 MiB.
	EntryBytes int
	// BurstBytes of queued writes do not count towards the wait that MaxQueueAge bounds. With them,
	// small entries do not make one import look like an overload. Default 0.
	BurstBytes int
	// MaxQueueAge is how long a write may wait while the queue stands; one that would wait longer,
	// or beyond its deadline, is refused. Default 0: any time.
	MaxQueueAge time.Duration
	// Disk watches the disk of the log and of the state machine. Writes are refused while it has no
	// room. Default nil: it is not watched.
	Disk *disk.Disk
	// Now is the clock for the timestamps of writes. Default time.Now.
	Now func() time.Time
	// Logger gets a line when the log fails. Default slog.Default().
	Logger *slog.Logger
	// Release says which writes the node can apply. Default: those of this program.
	Release Release

	gatherTime time.Duration // defaultGatherTime unless a test changes it
}

// Validate returns an error for options that cannot work.
func (o Options) Validate() error {
	for _, f := range []struct {
		name  string
		value int
	}{
		{"QueueWrites", o.QueueWrites}, {"QueueBytes", o.QueueBytes},
		{"EntryWrites", o.EntryWrites}, {"EntryBytes", o.EntryBytes}, {"BurstBytes", o.BurstBytes},
	} {
		if f.value < 0 {
			return fmt.Errorf("replica: %s is %d, must not be negative", f.name, f.value)
		}
	}
	return nil
}

func (o Options) withDefaults() Options {
	for _, f := range []struct {
		value        *int
		defaultValue int
	}{
		{&o.QueueWrites, DefaultQueueWrites}, {&o.QueueBytes, DefaultQueueBytes},
		{&o.EntryWrites, DefaultEntryWrites}, {&o.EntryBytes, DefaultEntryBytes},
	} {
		if *f.value == 0 {
			*f.value = f.defaultValue
		}
	}
	setDefault(&o.gatherTime, defaultGatherTime)
	if o.Now == nil {
		o.Now = wallclock.Now
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	return o
}
