// Command pebble-log-promise shows that Pebble loses synced commits in silence after one flipped
// bit in its log: what README.md reports. It needs nothing but Pebble. It prints what it sees and
// ends with status 1 if commits were lost in silence.
package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const commits = 200

// scene is a way to fill a log and to damage it.
type scene struct {
	name    string
	before  int  // so many bytes are committed in one record first
	rotated bool // the log is not the first one of the database
	fromEnd int  // where a bit is flipped, in bytes before the end of the log
}

var scenes = []scene{
	{"control: a later log, small records, a flip in an early block", 0, true, 100 << 10},
	{"after a 1 MiB record: the synced offset lags", 1 << 20, true, 100 << 10},
	{"the first log of a database: no synced offsets", 0, false, 100 << 10},
	{"the last 32 KiB: the damaged block is not searched", 0, true, 10 << 10},
}

func main() {
	lost, err := run(scenes)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	if lost > 0 {
		os.Exit(1)
	}
}

// run plays scenes and returns in how many of them synced commits were lost in silence.
func run(scenes []scene) (lost int, err error) {
	for _, sc := range scenes {
		got, opening, err := sc.play()
		if err != nil {
			return lost, fmt.Errorf("%s: %w", sc.name, err)
		}
		switch {
		case opening != nil:
			fmt.Printf("%s: rejected: %v\n", sc.name, opening)
		case got < commits:
			lost++
			fmt.Printf("%s: opened without an error, %d of %d synced commits remain\n", sc.name, got, commits)
		default:
			fmt.Printf("%s: all commits remain\n", sc.name)
		}
	}
	return lost, nil
}

// play commits, takes a copy of the files as kill -9 would leave them, flips a bit in the copy's
// newest log, and opens it. It returns how many commits are there, or the error of opening.
func (s scene) play() (got int, opening, err error) {
	mem := vfs.NewMem()
	db, err := pebble.Open("db", options(mem))
	if err != nil {
		return 0, nil, err
	}
	if s.rotated {
		err = db.Flush()
	}
	if s.before > 0 {
		err = errors.Join(err, db.Set([]byte("before"), make([]byte, s.before), pebble.Sync))
	}
	for i := range commits {
		err = errors.Join(err, db.Set(binary.BigEndian.AppendUint32(nil, uint32(i)), make([]byte, 1<<10), pebble.Sync))
	}
	left := vfs.NewMem()
	if _, copying := vfs.Clone(mem, left, "db", "db"); err != nil || copying != nil {
		return 0, nil, errors.Join(err, copying, db.Close())
	}
	if err := errors.Join(db.Close(), s.flip(left)); err != nil {
		return 0, nil, err
	}
	db, opening = pebble.Open("db", options(left))
	if opening != nil {
		return 0, opening, nil
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	for i := range commits {
		_, closer, err := db.Get(binary.BigEndian.AppendUint32(nil, uint32(i)))
		if err == nil {
			got++
			err = closer.Close()
		}
		if err != nil && !errors.Is(err, pebble.ErrNotFound) {
			return got, nil, err
		}
	}
	return got, nil, nil
}

// flip flips a bit in the newest log.
func (s scene) flip(fs vfs.FS) error {
	names, err := fs.List("db")
	if err != nil {
		return err
	}
	newest := ""
	for _, name := range names {
		if filepath.Ext(name) == ".log" {
			newest = max(newest, name)
		}
	}
	f, err := fs.OpenReadWrite(fs.PathJoin("db", newest), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	at := info.Size() - int64(s.fromEnd)
	var b [1]byte
	if _, err := f.ReadAt(b[:], at); err != nil {
		return errors.Join(err, f.Close())
	}
	b[0] ^= 1
	_, err = f.WriteAt(b[:], at)
	return errors.Join(err, f.Close())
}

func options(fs vfs.FS) *pebble.Options {
	return &pebble.Options{FS: fs, FormatMajorVersion: pebble.FormatNewest, Logger: silent{}}
}

// silent is a logger that says nothing.
type silent struct{}

func (silent) Infof(string, ...any)  {}
func (silent) Errorf(string, ...any) {}
func (silent) Fatalf(format string, args ...any) {
	panic(fmt.Sprintf(format, args...))
}
