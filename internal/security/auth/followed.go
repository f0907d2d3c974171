package auth

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// CheckInterval is the time between two checks of whether a followed file has changed.
const CheckInterval = time.Second

// FollowedFile loads a file again whenever it changes. It is safe for concurrent use.
type FollowedFile struct {
	name   string
	load   func() error
	report func(error)

	mu      sync.Mutex // serializes loads
	seen    os.FileInfo
	failure string // the error of the last load; "" = it succeeded

	stop      context.CancelFunc
	following sync.WaitGroup
}

// Follow calls load, and again after each change of a file, until Close. A load that fails must
// change nothing. Follow returns the error of the first load. It passes each different error of a
// later load to report, and nil once the file is valid again.
func Follow(name string, load func() error, report func(error)) (*FollowedFile, error) {
	f := &FollowedFile{name: name, load: load, report: report}
	if err := f.statAndLoad(); err != nil {
		return nil, err
	}
	var ctx context.Context
	ctx, f.stop = context.WithCancel(context.Background())
	f.following.Go(func() {
		for pause.For(ctx, CheckInterval) == nil {
			if !f.unchanged() {
				_ = f.Reload() // it has reported the error
			}
		}
	})
	return f, nil
}

// statAndLoad looks at the file first, so that a change during the load causes another load.
func (f *FollowedFile) statAndLoad() error {
	f.seen, _ = os.Stat(f.name) // load reports the error
	return f.load()
}

func (f *FollowedFile) unchanged() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	info, err := os.Stat(f.name)
	return err == nil && f.seen != nil && os.SameFile(info, f.seen) &&
		info.ModTime().Equal(f.seen.ModTime()) && info.Size() == f.seen.Size() && info.Mode() == f.seen.Mode()
}

// Reload loads the file now, even if it seems unchanged.
func (f *FollowedFile) Reload() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	var failure string
	err := f.statAndLoad()
	if err != nil {
		failure = err.Error()
	}
	if failure != f.failure {
		f.failure = failure
		f.report(err)
	}
	return err
}

// Close stops following the file.
func (f *FollowedFile) Close() {
	f.stop()
	f.following.Wait()
}
