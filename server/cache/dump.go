package cache

import (
	"errors"
	"io/fs"
	"path/filepath"
	"time"
)

// ErrUnfinished is why a store is not saved: writing a snapshot has hung, now or earlier, and has
// not ended. After a write that failed it never does.
var ErrUnfinished = errors.New("writing the snapshot is stuck, which happens after a full disk; restart the node to save the caches again")

const (
	lookEvery = 100 * time.Millisecond // at the size of what is written
	// hungAfter is how long nothing may be written until a snapshot is given up.
	hungAfter = 3 * time.Second
)

// dump has fastcache write its entries into a directory that does not exist yet. Nothing else may
// be written beside it.
//
// SaveToFileConcurrent of fastcache 1.13 does not return after a write that failed, on a full disk
// for one: it hands the next part to a goroutine that has ended. A node that closed waited for it
// until it was ended by force, so dump leaves it behind. The store is not saved again then, unless
// fastcache returns after all: a store has one such goroutine at most.
func (s *Store) dump(dir string) error {
	if !s.dumping.CompareAndSwap(false, true) {
		return ErrUnfinished
	}
	done := make(chan error, 1)
	go func() {
		err := s.c.SaveToFileConcurrent(dir, 1)
		s.dumping.Store(false)
		done <- err
	}()
	look := time.NewTicker(lookEvery)
	defer look.Stop()
	written, grown := int64(-1), time.Now()
	for {
		select {
		case err := <-done:
			return err
		case now := <-look.C:
			if size := sizeBelow(filepath.Dir(dir)); size != written {
				written, grown = size, now
			} else if now.Sub(grown) > hungAfter {
				return ErrUnfinished
			}
		}
	}
}

// sizeBelow returns the bytes of all files below a directory, as far as they can be read.
func sizeBelow(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return nil
		}
		if info, err := e.Info(); err == nil {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}
