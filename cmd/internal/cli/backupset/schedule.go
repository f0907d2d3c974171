package backupset

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

// The pause after a failure doubles from minRetry to maxRetry.
const minRetry, maxRetry = 15 * time.Second, time.Hour

// Schedule repeats a backup. It continues the schedule of earlier processes, because a backup at
// each start would let a few restarts push out all older backups.
type Schedule struct {
	Every time.Duration
	// Latest returns the result of Set.Latest for the cluster.
	Latest func(context.Context) (History, error)
	// Check returns the result of the function Check for a backup.
	Check func(ctx context.Context, location string) error
	// Add adds one backup.
	Add func(context.Context) error
	// Out receives the time of the first backup, and Err the failures.
	Out, Err io.Writer
}

// Run takes backups until ctx ends.
func (s Schedule) Run(ctx context.Context) {
	var wait time.Duration
	s.retry(ctx, func() (err error) {
		wait, err = s.firstWait(ctx)
		return err
	})
	for pause.For(ctx, wait) == nil {
		s.retry(ctx, func() error {
			began := time.Now()
			err := s.Add(ctx)
			wait = s.Every - time.Since(began)%s.Every
			return err
		})
	}
}

// firstWait returns the time until the next backup is due, which is at most s.Every.
func (s Schedule) firstWait(ctx context.Context) (time.Duration, error) {
	h, err := s.Latest(ctx)
	if errors.Is(err, ErrNoBackup) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	age := time.Since(h.Time)
	switch {
	case age >= s.Every:
		return 0, nil
	case age < -s.Every: // waiting at each start might postpone backups until that date
		fmt.Fprintf(s.Err, "warning: %s is dated in the future, so a backup is taken now; check the clocks of this host and the nodes\n", h.Newest)
		return 0, nil
	}
	if err := s.Check(ctx, h.Newest); errors.Is(err, backup.ErrDamaged) {
		fmt.Fprintf(s.Err, "warning: %v; a backup is taken now; delete %s, and check its storage\n", err, h.Newest)
		return 0, nil
	} else if err != nil && ctx.Err() == nil {
		fmt.Fprintf(s.Err, "warning: cannot read the newest backup: %v; try kamaitachi verify %s\n", err, shellword.Quote(h.Newest))
	}
	wait := s.Every - max(time.Since(h.Time), 0)
	fmt.Fprintf(s.Out, "%s is the newest backup; the next is due at %s\n", h.Newest, time.Now().Add(wait).UTC().Format(time.RFC3339))
	return wait, nil
}

// retry calls attempt until it succeeds or ctx ends.
func (s Schedule) retry(ctx context.Context, attempt func() error) {
	for backoff := minRetry; ctx.Err() == nil; backoff = min(2*backoff, maxRetry) {
		err := attempt()
		if err == nil || ctx.Err() != nil {
			return
		}
		wait := min(backoff, s.Every)
		fmt.Fprintf(s.Err, "the backup failed, and is repeated in %v: %v\n", wait, err)
		_ = pause.For(ctx, wait) // the loop checks ctx
	}
}
