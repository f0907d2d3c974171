// Package disk watches the file system that holds the data of a node: how much space is free, and
// how long syncs take.
//
//	d, err := disk.Open(disk.Options{Dir: dir})
//	fs := d.Guard(vfs.Default) // under Pebble: a file system that waits for space instead of failing
//	if err := d.Room(); err != nil { ... } // before a write is accepted
//
// The disk is low when less than its reserve is free, or when the file system can take only a few
// more files (inodes). A node then refuses writes; the reserve is for flushes, votes, entries that
// the other nodes have accepted, and the next start. Besides the reserve, a file called the ballast
// occupies space. It is deleted when such a write still finds no space because other programs have
// filled the disk.
//
// The disk is low as well while a file that Expect has named is gone: what a node writes into a
// directory that was deleted or replaced is lost with its process.
package disk

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/dustin/go-humanize"
)

// Errors of Room and RoomFor, which wrap them.
var (
	// ErrFull: there is no space. Errors of a guarded file system wrap it too.
	ErrFull = errors.New("the disk is full")
	// ErrGone: the files of the node were deleted, moved or replaced while it runs.
	ErrGone = errors.New("the data directory is gone")
)

const (
	reserveShare = 50      // the default reserve is a 50th of the file system
	maxReserve   = 1 << 30 // bytes; upper bound of the default reserve
	// floorShare is the divisor of the reserve that gives the floor. Below the floor only writes
	// that keep the node alive are made.
	floorShare = 4
	// leaveNum/leaveDen of the reserve must be free before the disk stops being low, so that the
	// state does not flap.
	leaveNum, leaveDen = 5, 4

	defaultEvery = time.Second
	// freshFor is how long a look at the file system stays valid for Room and RoomFor.
	freshFor = 50 * time.Millisecond
)

// Options of a Disk. Dir is required; the zero value of all else works.
type Options struct {
	// Dir is a directory on the file system. It need not exist yet.
	Dir string
	// Reserve is the free space, in bytes, below which writes are refused. Default 0: a 50th of the
	// file system, at most 1 GiB.
	Reserve int64
	// SlowSync is the median duration of recent syncs from which the disk counts as slow. Default
	// 150 ms; negative: it never does.
	SlowSync time.Duration
	// Every is the time between two looks at the file system. Default 1 s.
	Every time.Duration
	// Logger gets a line when the disk becomes low or slow, and when it recovers. Default
	// slog.Default().
	Logger *slog.Logger
}

// Validate returns an error for options that cannot work.
func (o Options) Validate() error {
	if o.Reserve < 0 || o.Every < 0 {
		return fmt.Errorf("disk: Reserve (%d) and Every (%v) must not be negative", o.Reserve, o.Every)
	}
	return nil
}

// State describes the file system.
type State struct {
	Free    int64 // bytes that may be used
	Total   int64 // bytes
	Reserve int64 // bytes
	Ballast int64 // bytes that the ballast occupies
	// Low is true while writes are refused because less than the reserve is free.
	Low bool
	// Slow is true while syncs take long. Sync is the median of the latest syncs.
	Slow bool
	Sync time.Duration
	// Waiting is the number of writes to files that wait for space.
	Waiting int
}

// Disk is a watched file system. Its methods are safe for concurrent use. A nil Disk always has
// room.
type Disk struct {
	o   Options
	log *slog.Logger
	syncs
	looked  atomic.Int64 // time of the latest look at the file system, in nanoseconds since began
	began   time.Time
	waiting waiting
	holds   atomic.Int32

	mu      sync.Mutex
	space   vfs.DiskUsage
	files   files
	expects map[*expected]struct{}
	gone    string // an expected file that is not there; "" = all are
	reserve int64  // bytes
	low     bool
	ballast ballast

	stop  chan struct{}
	ended sync.WaitGroup
	once  sync.Once
}

// Open looks at the file system of o.Dir and starts to watch it. Errors are those of the file
// system.
func Open(o Options) (*Disk, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	if o.Every == 0 {
		o.Every = defaultEvery
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	abs, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, err
	}
	o.Dir = abs
	d := &Disk{o: o, log: o.Logger, began: time.Now(), stop: make(chan struct{})}
	d.syncs.init(o.SlowSync)
	d.ballast.path = filepath.Join(o.Dir, BallastName)
	if err := d.look(); err != nil {
		return nil, fmt.Errorf("check free space on the file system of %s: %w", o.Dir, err)
	}
	d.ended.Go(d.watch)
	return d, nil
}

// Close ends the watch. Writes to guarded files that wait for space keep waiting.
func (d *Disk) Close() error {
	if d != nil {
		d.once.Do(func() { close(d.stop) })
		d.ended.Wait()
	}
	return nil
}

// watch looks at the file system periodically.
func (d *Disk) watch() {
	tick := time.NewTicker(d.o.Every)
	defer tick.Stop()
	failed := false
	for {
		select {
		case <-d.stop:
			return
		case <-tick.C:
		}
		if err := d.look(); err != nil && !failed {
			d.log.Warn("cannot read the free disk space", "dir", d.o.Dir, "error", err)
			failed = true
		} else if err == nil {
			failed = false
		}
		d.judgeSyncs()
	}
}

// judgeSyncs logs when the disk becomes slow and when it recovers.
func (d *Disk) judgeSyncs() {
	slow, median, changed := d.judge(time.Now())
	switch {
	case changed && slow:
		d.log.Warn("the disk is slow to sync; a master transfers leadership if another node's disk is faster",
			"dir", d.o.Dir, "sync", median.Round(time.Millisecond), "limit", d.limit)
	case changed:
		d.log.Info("the disk is no longer slow", "dir", d.o.Dir, "sync", median.Round(time.Millisecond))
	}
}

// look reads the free space of the file system.
func (d *Disk) look() error {
	dir := existing(d.o.Dir)
	usage, err := vfs.Default.GetDiskUsage(dir)
	if err != nil {
		return err
	}
	files, err := countFiles(dir)
	if err != nil {
		return err
	}
	gone := d.missing()
	d.looked.Store(int64(time.Since(d.began)) + 1)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.space, d.files, d.gone = usage, files, gone
	if d.reserve = d.o.Reserve; d.reserve == 0 {
		d.reserve = min(int64(usage.TotalBytes/reserveShare), maxReserve)
	}
	d.ballast.measure(int64(usage.TotalBytes), d.reserve)
	was := d.low
	d.low = d.gone != "" || d.short(1, 1) || d.low && d.short(leaveNum, leaveDen)
	if d.low != was {
		d.logChange()
	}
	if !d.low && d.ballast.wanted(d.left()-d.reserve*leaveNum/leaveDen) {
		d.ballast.restore(d.log)
	}
	return nil
}

// left returns the free space less what is owed to the ballast. d.mu must be held.
func (d *Disk) left() int64 {
	return int64(min(d.space.AvailBytes, 1<<62)) - d.ballast.owed()
}

// short reports whether less space or fewer files are free than num/den of their reserve. d.mu must
// be held.
func (d *Disk) short(num, den int64) bool {
	return d.left() < d.reserve*num/den || d.files.short(num, den)
}

// logChange logs that the disk became low or has recovered. d.mu must be held.
func (d *Disk) logChange() {
	attrs := []any{"dir", d.o.Dir, "free", humanize.IBytes(d.space.AvailBytes), "reserve", humanize.IBytes(uint64(d.reserve))}
	if d.files.short(leaveNum, leaveDen) {
		attrs = append(attrs, "free_files", d.files.free, "reserve_files", d.files.reserve())
	}
	switch {
	case d.gone != "":
		d.log.Error("the data directory was deleted or replaced while the node was running: rejecting writes, still serving reads",
			"dir", d.o.Dir, "missing", d.gone)
	case d.low:
		d.log.Error("the disk is full: rejecting writes until there is space, still serving reads", attrs...)
	default:
		d.log.Info("the disk has space again: accepting writes", attrs...)
	}
}

// existing returns dir, or its nearest ancestor that exists.
func existing(dir string) string {
	for {
		if _, err := vfs.Default.Stat(dir); err == nil {
			return dir
		}
		above := filepath.Dir(dir)
		if above == dir {
			return dir
		}
		dir = above
	}
}

// refresh looks at the file system unless the latest look is fresh.
func (d *Disk) refresh() {
	last := d.looked.Load()
	now := int64(time.Since(d.began)) + 1
	if now-last < int64(freshFor) || !d.looked.CompareAndSwap(last, now) {
		return
	}
	_ = d.look() // watch logs errors
}

// State returns the current state of the file system.
func (d *Disk) State() State {
	if d == nil {
		return State{}
	}
	slow, median := d.speed()
	d.mu.Lock()
	defer d.mu.Unlock()
	return State{Free: int64(min(d.space.AvailBytes, 1<<62)), Total: int64(min(d.space.TotalBytes, 1<<62)), Reserve: d.reserve,
		Ballast: d.ballast.size, Low: d.low || d.holds.Load() > 0, Slow: slow, Sync: median, Waiting: d.waiting.count()}
}

// Room returns nil while writes may be accepted; otherwise its error wraps ErrFull or ErrGone and
// says what to do. It makes at most one system call every 50 ms.
func (d *Disk) Room() error {
	if d == nil {
		return nil
	}
	d.refresh()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.low || d.waiting.count() > 0 || d.holds.Load() > 0 {
		return d.full()
	}
	return nil
}

// RoomFor returns nil if that many bytes can be written without going below the floor, a quarter of
// the reserve; otherwise its error wraps ErrFull or ErrGone. It is for entries that other nodes
// have accepted already, and for files that can be left out.
func (d *Disk) RoomFor(bytes int64) error {
	if d == nil {
		return nil
	}
	d.refresh()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.gone != "" || int64(min(d.space.AvailBytes, 1<<62))-bytes < d.reserve/floorShare || d.files.short(1, floorShare) {
		return d.full()
	}
	return nil
}

// full returns why the disk takes no writes. d.mu must be held.
func (d *Disk) full() error {
	if d.gone != "" {
		return fmt.Errorf("%w: %s was deleted, moved or replaced while the node was running, and only reads are served; restore the "+
			"directory, or export the tables (kamaitachi export) before the node stops", ErrGone, d.gone)
	}
	if d.files.short(leaveNum, leaveDen) && d.left() >= d.reserve {
		return fmt.Errorf("%w: the file system of %s has %d free inodes, the reserve is %d; to resume writes, delete "+
			"unrelated files there, never those of the data directory", ErrFull, d.o.Dir, d.files.free, d.files.reserve())
	}
	return fmt.Errorf("%w: %s has %s free, the reserve is %s; free up space there to resume writes", ErrFull, d.o.Dir,
		humanize.IBytes(d.space.AvailBytes), humanize.IBytes(uint64(d.reserve)))
}

// Hold makes Room fail until release is called. The store calls it while it cannot be opened for
// writing.
func (d *Disk) Hold() (release func()) {
	if d == nil {
		return func() {}
	}
	d.holds.Add(1)
	return sync.OnceFunc(func() { d.holds.Add(-1) })
}

// AwaitRoom waits until the disk is not low, whether or not Hold is in effect, and returns true. It
// returns false when stop is closed.
func (d *Disk) AwaitRoom(stop <-chan struct{}) bool {
	tick := time.NewTicker(waitEvery)
	defer tick.Stop()
	for {
		if !d.isLow() {
			return true
		}
		select {
		case <-tick.C:
		case <-stop:
			return false
		}
	}
}

func (d *Disk) isLow() bool {
	if d == nil {
		return false
	}
	d.refresh()
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.low
}
