package enduser

import (
	"crypto/sha256"
	"slices"
	"time"

	lru "github.com/hashicorp/golang-lru"
)

// These constants bound the memory of the verified tokens. Any other token is verified at each
// request.
const (
	maxVerifiedTokens = 10_000
	maxVerifiedBytes  = 2 << 10
)

// verifiedTokens remembers the users of the most recently used valid tokens, because parsing a
// token costs a tenth of a screen. It is safe for concurrent use.
type verifiedTokens struct {
	// users maps a tokenDigest to a User without an account. The digest keeps the time of a lookup
	// from revealing a token.
	users *lru.Cache
}

type tokenDigest [sha256.Size]byte

func newVerifiedTokens() (verifiedTokens, error) {
	users, err := lru.New(maxVerifiedTokens)
	return verifiedTokens{users}, err
}

// userOf returns the user of a token. It calls verify unless the token was verified earlier, has
// not expired, and was signed with one of the current secrets.
func (v verifiedTokens) userOf(token string, secrets []*secret, verify func() (User, error)) (User, error) {
	if len(token) > maxVerifiedBytes {
		return verify()
	}
	digest := tokenDigest(sha256.Sum256([]byte(token)))
	if found, ok := v.users.Get(digest); ok {
		if u := found.(*User); time.Until(u.expires) > 0 && slices.Contains(secrets, u.secret) {
			return *u, nil
		}
		v.users.Remove(digest)
	}
	u, err := verify()
	if err == nil {
		v.users.Add(digest, &u)
	}
	return u, err
}
