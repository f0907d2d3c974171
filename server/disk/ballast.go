package disk

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
)

const (
	// BallastName is the file in the data directory that occupies the ballast. It holds no data,
	// and an operator may delete it.
	BallastName = "BALLAST"
	maxBallast  = 64 << 20 // bytes
	minBallast  = 1 << 20  // bytes, where the file system is at least ballastShare times as large
	// ballastShare bounds the ballast on a small file system: at most a 12th of its size.
	ballastShare = 12
)

// ballast is a file that occupies disk space. It is deleted when a write that must not fail finds
// no space. Calls of its methods must not overlap.
type ballast struct {
	path string
	want int64 // bytes
	size int64 // bytes that it occupies now
	// it was deleted to make space, and must exist again before the disk counts as having space
	removed bool
	known   bool // the file was looked for
	kept    bool // the file is to be created
}

// measure sets the wanted size, and finds the file of an earlier start.
func (b *ballast) measure(total, reserve int64) {
	b.want = min(max(reserve/2, minBallast), maxBallast, total/ballastShare)
	if b.known {
		return
	}
	b.known = true
	if info, err := os.Stat(b.path); err == nil {
		b.size = info.Size()
	}
}

// owed returns how much of the free space is set aside for a ballast that was given up.
func (b *ballast) owed() int64 {
	if !b.removed {
		return 0
	}
	return b.want - min(b.want, b.size)
}

// wanted reports whether the ballast is to be created, given spare free bytes.
func (b *ballast) wanted(spare int64) bool {
	return b.kept && b.size < b.want && (b.removed || spare >= b.want)
}

// restore creates the ballast in the data directory. A failure is logged at debug level only: the
// next look at the disk tries again.
func (b *ballast) restore(log *slog.Logger) {
	f, err := os.OpenFile(b.path, os.O_CREATE|os.O_WRONLY, 0o600)
	if errors.Is(err, fs.ErrNotExist) {
		return // the node has no directory yet
	}
	if err == nil {
		err = errors.Join(occupy(f, b.want), f.Close())
	}
	if err != nil {
		log.Debug("cannot set aside space for a full disk", "file", b.path, "error", errors.Join(err, os.Remove(b.path)))
		b.size = 0
		return
	}
	b.size, b.removed = b.want, false
}

// remove deletes the ballast and reports whether there was one.
func (b *ballast) remove() bool {
	had := b.size > 0
	if err := os.Remove(b.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	b.size, b.removed = 0, true
	return had
}

// KeepBallast lets the disk create the ballast as soon as there is space. A node calls it once the
// data directory is its own.
func (d *Disk) KeepBallast() {
	if d == nil {
		return
	}
	d.mu.Lock()
	d.ballast.kept = true
	d.mu.Unlock()
	_ = d.look() // watch logs errors
}

// Unload gives the ballast up if less than the floor is free, so that the node can start. Room
// fails until the ballast exists again.
func (d *Disk) Unload() {
	if d == nil || d.look() != nil || d.RoomFor(0) == nil {
		return
	}
	d.removeBallast("the node is starting on a full disk")
}

// removeBallast deletes the ballast and reports whether there was one.
func (d *Disk) removeBallast(why string) bool {
	d.mu.Lock()
	had := d.ballast.remove()
	d.mu.Unlock()
	if had {
		d.log.Warn("the disk is full: released the space that was set aside", "why", why, "file", d.ballast.path)
	}
	_ = d.look() // watch logs errors
	return had
}

// write fills a file with bytes that no file system can compress or skip.
func write(f *os.File, bytes int64) error {
	block := make([]byte, 1<<20)
	seed := uint64(1)
	for done := int64(0); done < bytes; {
		for i := range block {
			seed ^= seed << 13
			seed ^= seed >> 7
			seed ^= seed << 17
			block[i] = byte(seed)
		}
		n, err := f.Write(block[:min(int64(len(block)), bytes-done)])
		if err != nil {
			return err
		}
		done += int64(n)
	}
	return f.Sync()
}
