package auth

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
)

// Guard knows the users of a file, which it reads again when that changes. It is safe for
// concurrent use.
type Guard struct {
	file string
	log  *slog.Logger
	// lines are those of failures, which anybody can make as often as he likes.
	lines *throttle.Log
	gate  *gate
	key   [sha256.Size]byte // of the hashes in verified
	// nobody stands in for a user that is not there, so that asking for one takes as long.
	nobody secret

	users    atomic.Pointer[users]
	verified atomic.Pointer[map[digest]verified]

	mu      sync.Mutex // of the writers of both, and of what follows
	changes []func()

	followed *FollowedFile
}

// digest is the keyed hash of credentials.
type digest [sha256.Size]byte

// verified is what is remembered of credentials that were right.
type verified struct {
	user *User
	when time.Time
}

const (
	// rememberFor is how long credentials need not be verified again.
	rememberFor = 5 * time.Minute
	// maxVerified bounds how many are remembered.
	maxVerified = 4_096
)

// Open reads a users file and follows its changes until Close. Without a log nothing is logged.
func Open(file string, log *slog.Logger) (*Guard, error) {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	g := &Guard{file: file, log: log, lines: throttle.New(log), gate: newGate()}
	rand.Read(g.key[:]) // never fails: it ends the process instead
	rand.Read(g.nobody.salt[:])
	rand.Read(g.nobody.sum[:])
	g.verified.Store(&map[digest]verified{})
	g.users.Store(&users{})
	var err error
	if g.followed, err = Follow(file, g.load, g.reportReload); err != nil {
		return nil, err
	}
	return g, nil
}

// Close ends following the file. A nil Guard has nothing to end.
func (g *Guard) Close() {
	if g != nil {
		g.followed.Close()
	}
}

// OnChange calls f when users change or are removed (see User.Revoked). f must not call Reload.
func (g *Guard) OnChange(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.changes = append(g.changes, f)
}

// Reload reads the file again. One that cannot be used changes nothing: its error is logged once,
// and returned.
func (g *Guard) Reload() error { return g.followed.Reload() }

func (g *Guard) reportReload(err error) {
	if err != nil {
		g.log.Error("cannot reload the users file; keeping the previous users", "error", err)
	} else {
		g.log.Info("the users file is readable again", "file", g.file)
	}
}

func (g *Guard) load() error {
	next, err := readUsers(g.file)
	if err != nil {
		return err
	}
	g.mu.Lock()
	changed := g.replace(next)
	changes := g.changes
	g.mu.Unlock()
	if changed {
		for _, f := range changes {
			f()
		}
	}
	return nil
}

// replace makes the users of a file count, and tells the audit log what is new. Users whose line
// has stayed are the same as before, all others are revoked. g.mu is held.
func (g *Guard) replace(next *users) (changed bool) {
	old := g.users.Load()
	if old.byName == nil { // the first time
		g.users.Store(next)
		g.log.Info("audit", "event", "users read", "users", len(next.all), "file", g.file)
		return false
	}
	for i, u := range next.all {
		was := old.byName[u.Name]
		switch {
		case was == nil:
			g.log.Info("audit", "event", "user added", "user", u.Name, "roles", u.Roles.String(), "file", g.file)
		case was.same(u):
			next.keep(i, was)
			continue
		default:
			g.log.Info("audit", "event", "user changed", "user", u.Name, "roles", u.Roles.String(), "file", g.file)
		}
		changed = true
	}
	g.users.Store(next)
	for _, u := range old.all {
		if next.byName[u.Name] == u {
			continue
		}
		if next.byName[u.Name] == nil {
			g.log.Info("audit", "event", "user removed", "user", u.Name, "file", g.file)
		}
		u.revoked.Store(true)
		changed = true
	}
	return changed
}

// keep puts a user in the place of one that is the same.
func (u *users) keep(i int, was *User) {
	is := u.all[i]
	u.all[i], u.byName[is.Name] = was, was
	for j, t := range u.tokens {
		if t == is {
			u.tokens[j] = was
		}
	}
}

// digestOf returns the keyed hash of credentials.
func (g *Guard) digestOf(credentials []byte) digest {
	var room [512]byte
	return sha256.Sum256(append(append(room[:0], g.key[:]...), credentials...))
}

// Remembered returns whose credentials these are if that was verified within the last five minutes,
// else nil. It takes no lock and does not wait.
func (g *Guard) Remembered(credentials []byte) *User { return g.remembered(g.digestOf(credentials)) }

func (g *Guard) remembered(d digest) *User {
	if v, ok := (*g.verified.Load())[d]; ok && !v.user.Revoked() && time.Since(v.when) < rememberFor {
		return v.user
	}
	return nil
}

// remember notes credentials that were right.
func (g *Guard) remember(d digest, u *User) {
	g.mu.Lock()
	defer g.mu.Unlock()
	next := maps.Clone(*g.verified.Load())
	maps.DeleteFunc(next, func(_ digest, v verified) bool { return v.user.Revoked() || time.Since(v.when) >= rememberFor })
	for old := range next {
		if len(next) < maxVerified {
			break
		}
		delete(next, old)
	}
	next[d] = verified{u, time.Now()}
	g.verified.Store(&next)
}

// Slow reports whether Verify computes the hash of a password for these credentials, which takes 40
// ms.
func Slow(credentials string) bool {
	_, password, named := strings.Cut(credentials, ":")
	return named && !strings.HasPrefix(password, tokenPrefix)
}

// Verify returns whose credentials these are: a token, or NAME:PASSWORD, where the password may be
// a token. It notes in the audit log who came, or that somebody was refused. The error is
// protocol.ErrUnauthenticated, protocol.ErrOverloaded, or protocol.ErrUnavailable where ctx has
// ended.
func (g *Guard) Verify(ctx context.Context, credentials string, from Client) (*User, error) {
	d := g.digestOf([]byte(credentials))
	if u := g.remembered(d); u != nil {
		return u, nil
	}
	name, password, named := strings.Cut(credentials, ":")
	var u *User
	var err error
	switch {
	case credentials == "":
		err = errMissing
	case !named:
		name = ""
		u, err = g.byToken(credentials)
	case strings.HasPrefix(password, tokenPrefix):
		if u, err = g.byToken(password); err == nil && name != "" && name != u.Name {
			err = errWrong
		}
	default:
		u, err = g.byPassword(ctx, d, name, password)
	}
	if err != nil {
		g.refused(name, from, err)
		return nil, err
	}
	g.remember(d, u)
	if u.Revoked() { // while it was verified
		return nil, ErrRevoked
	}
	g.log.Info("audit", "event", "login", "user", u.Name, "client", from.String(), "port", from.Port)
	return u, nil
}

// byToken returns the user of a token.
func (g *Guard) byToken(token string) (u *User, err error) {
	sum := sha256.Sum256([]byte(token))
	for _, t := range g.users.Load().tokens {
		if t.secret.is(&sum) {
			u = t
		}
	}
	if u == nil {
		return nil, errWrong
	}
	return u, nil
}

// byPassword returns the user of a name and password. It takes the same time whether there is one
// or not.
func (g *Guard) byPassword(ctx context.Context, d digest, name, password string) (*User, error) {
	if len(password) > maxPassword {
		return nil, errWrong
	}
	if err := g.gate.enter(ctx); err != nil {
		return nil, err
	}
	defer g.gate.leave()
	if u := g.remembered(d); u != nil { // another connection has shown the same meanwhile
		return u, nil
	}
	u, s := g.users.Load().byName[name], &g.nobody
	if u != nil && !u.secret.token {
		s = &u.secret
	}
	if sum := hashPassword(password, &s.salt); !s.is(&sum) || s == &g.nobody {
		return nil, errWrong
	}
	return u, nil
}

// refused notes that credentials were refused.
func (g *Guard) refused(name string, from Client, err error) {
	if errors.Is(err, context.Canceled) {
		return // the client has gone
	}
	client := from.String()
	g.lines.Warn("login "+hostOf(client), "audit", "event", "login refused", "user", shorten(name), "client", client, "port", from.Port, "error", err)
}
