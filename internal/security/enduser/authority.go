// Package enduser verifies the tokens that an application signs for its end users, limits what each
// of them may use, and decides what they may request and read (docs/reference/end-users.md).
package enduser

import (
	"log/slog"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
)

// Authority knows the secrets and the accounts of the end users of one process. It is safe for
// concurrent use.
type Authority struct {
	secrets  secretFile
	accounts *accounts
	verified verifiedTokens
	lines    *throttle.Log // anybody can cause its lines without end
	followed *auth.FollowedFile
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
	verified, err := newVerifiedTokens()
	if err != nil {
		return nil, err
	}
	a := &Authority{secrets: secretFile{name: file, log: log}, accounts: accounts, verified: verified, lines: throttle.New(log)}
	if a.followed, err = auth.Follow(file, a.secrets.load, a.secrets.reportReload); err != nil {
		return nil, err
	}
	return a, nil
}

// Reload reads the file again. If it is invalid, the previous secrets stay.
func (a *Authority) Reload() error { return a.followed.Reload() }

// Close stops following the file. The Authority may be nil.
func (a *Authority) Close() {
	if a != nil {
		a.followed.Close()
	}
}
