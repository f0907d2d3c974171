package auth

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"sync/atomic"

	"golang.org/x/crypto/argon2"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// How passwords are hashed: argon2id over 19 MiB, two passes, one thread.
const (
	passwordKiB    = 19 << 10
	passwordPasses = 2
	sumBytes       = 32
	saltBytes      = 16
	passwordPrefix = "$argon2id$v=19$m=19456,t=2,p=1$"
)

const (
	// tokenPrefix begins every token, so that scanners for leaked secrets can know one.
	tokenPrefix = "kt_"
	tokenBytes  = 32
	tokenText   = len(tokenPrefix) + (tokenBytes*8+5)/6
	// tokenHash begins the hash of a token in a users file.
	tokenHash = "sha256:"

	// maxPassword bounds a password, in bytes; a longer one costs no hash.
	maxPassword = 1 << 10
)

// secret is what a users file has of a password or token.
type secret struct {
	token bool
	salt  [saltBytes]byte // of a password
	sum   [sumBytes]byte
}

// newPassword returns the secret of a password, with a new salt.
func newPassword(password string) (s secret) {
	rand.Read(s.salt[:]) // never fails: it ends the process instead
	s.sum = hashPassword(password, &s.salt)
	return s
}

func hashPassword(password string, salt *[saltBytes]byte) (sum [sumBytes]byte) {
	copy(sum[:], argon2.IDKey([]byte(password), salt[:], passwordPasses, passwordKiB, 1, sumBytes))
	return sum
}

// newToken returns a new token and its secret.
func newToken() (token string, s secret) {
	var random [tokenBytes]byte
	rand.Read(random[:]) // never fails: it ends the process instead
	token = tokenPrefix + base64.RawURLEncoding.EncodeToString(random[:])
	return token, secret{token: true, sum: sha256.Sum256([]byte(token))}
}

// is reports whether two sums are the same, in a time that does not depend on where they differ.
func (s *secret) is(sum *[sumBytes]byte) bool {
	return subtle.ConstantTimeCompare(s.sum[:], sum[:]) == 1
}

// String returns the secret as a users file has it.
func (s secret) String() string {
	if s.token {
		return tokenHash + hex.EncodeToString(s.sum[:])
	}
	return passwordPrefix + base64.RawStdEncoding.EncodeToString(s.salt[:]) + "$" + base64.RawStdEncoding.EncodeToString(s.sum[:])
}

// parseSecret reads what String returns.
func parseSecret(text string) (s secret, ok bool) {
	if sum, found := strings.CutPrefix(text, tokenHash); found {
		s.token = true
		b, err := hex.DecodeString(sum)
		copy(s.sum[:], b)
		return s, err == nil && len(b) == sumBytes
	}
	rest, found := strings.CutPrefix(text, passwordPrefix)
	salt, sum, _ := strings.Cut(rest, "$")
	a, errSalt := base64.RawStdEncoding.DecodeString(salt)
	b, errSum := base64.RawStdEncoding.DecodeString(sum)
	if !found || errSalt != nil || errSum != nil || len(a) != saltBytes || len(b) != sumBytes {
		return s, false
	}
	copy(s.salt[:], a)
	copy(s.sum[:], b)
	return s, true
}

// Token returns the token that a text holds, whatever space is around it. where names the text for
// an error.
func Token(text, where string) (string, error) {
	token := strings.TrimSpace(text)
	random, isToken := strings.CutPrefix(token, tokenPrefix)
	_, err := base64.RawURLEncoding.DecodeString(random)
	if !isToken || err != nil || len(token) != tokenText {
		return "", fmt.Errorf("%s: %w: expected %s and %d letters, digits, - or _, as printed by `kamaitachi user add -token`",
			where, ErrToken, tokenPrefix, tokenText-len(tokenPrefix))
	}
	return token, nil
}

// maxTokenFile bounds the file of a token, in bytes.
const maxTokenFile = 4 << 10

// ReadToken returns the token in a file, which other users must not be able to read.
func ReadToken(file string) (string, error) {
	text, err := ReadPrivate(file, maxTokenFile)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrToken, err)
	}
	return Token(string(text), file)
}

// ReadPrivate reads a file of at most so many bytes that only its owner and his group may read.
func ReadPrivate(file string, most int64) ([]byte, error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", file)
	}
	if open := info.Mode().Perm() & othersMay; open != 0 {
		return nil, fmt.Errorf("%s: permissions %04o allow access by other users; chmod 600 %s", file, info.Mode().Perm(), shellword.Quote(file))
	}
	if info.Size() > most {
		return nil, fmt.Errorf("%s has %d bytes, the maximum is %d", file, info.Size(), most)
	}
	text, err := os.ReadFile(file)
	return textfile.Normalize(text), err
}

// gate bounds how many passwords are hashed at once, and how many wait for that.
type gate struct {
	inside  chan struct{}
	waiting atomic.Int32
}

const (
	// hashing is how many passwords are hashed at once: each takes a processor for 40 ms and 19
	// MiB.
	hashing = 2
	// maxWaiting is how many more may wait; the last of them does for 2 s.
	maxWaiting = 100
)

func newGate() *gate { return &gate{inside: make(chan struct{}, hashing)} }

// enter waits for its turn. After an error leave must not be called.
func (g *gate) enter(ctx context.Context) error {
	if g.waiting.Add(1) > maxWaiting+hashing {
		g.waiting.Add(-1)
		return errCrowd
	}
	select {
	case g.inside <- struct{}{}:
		return nil
	case <-ctx.Done():
		g.waiting.Add(-1)
		return fmt.Errorf("%w: %w", errEnded, ctx.Err())
	}
}

func (g *gate) leave() {
	<-g.inside
	g.waiting.Add(-1)
}
