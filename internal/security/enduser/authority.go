// Package enduser verifies the tokens that an application signs for its end users, limits what each
// of them may use, and decides what they may request and read (docs/end-users.md).
package enduser

import (
	"context"
	"log/slog"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
)

// Authority knows the secrets and the accounts of the end users of one process. It is safe for
// concurrent use.
type Authority struct {
	secrets  secretFile
	accounts *accounts
	lines    *throttle.Log // anybody can cause its lines without end

	stop      context.CancelFunc
	following sync.WaitGroup
}

// Open reads a file of secrets, and follows its changes until Close. log may be nil.
func Open(file string, limits Limits, log *slog.Logger) (*Authority, error) {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	accounts, err := newAccounts(limits)
	if err != nil {
		return nil, err
	}
	a := &Authority{secrets: secretFile{name: file, log: log}, accounts: accounts, lines: throttle.New(log)}
	if err := a.Reload(); err != nil {
		return nil, err
	}
	var ctx context.Context
	ctx, a.stop = context.WithCancel(context.Background())
	a.following.Go(func() { a.secrets.follow(ctx) })
	return a, nil
}

// Reload reads the file again. If it is invalid, the previous secrets stay.
func (a *Authority) Reload() error { return a.secrets.reload() }

// Close stops following the file. The Authority may be nil.
func (a *Authority) Close() {
	if a != nil {
		a.stop()
		a.following.Wait()
	}
}
