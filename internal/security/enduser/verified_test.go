package enduser

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// cachedToken returns a token of an hour that the authority has verified and cached.
func cachedToken(t *testing.T, a *Authority, secret string) string {
	t.Helper()
	token, err := Sign([]byte(secret), "ann", time.Now().Add(time.Hour), "movers")
	check(t, err)
	before := a.verified.users.Len()
	parsed, err := Verify(a, token, auth.Client{})
	check(t, err)
	cached, err := Verify(a, token, auth.Client{})
	check(t, err)
	if a.verified.users.Len() != before+1 || cached.Grant != parsed.Grant || cached.account != parsed.account {
		t.Fatalf("the second request has the user %+v, and the first has %+v", cached, parsed)
	}
	return token
}

func TestACachedTokenExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := open(t)
		token := cachedToken(t, a, first)
		time.Sleep(time.Hour - time.Nanosecond)
		_, err := Verify(a, token, auth.Client{})
		check(t, err)
		time.Sleep(time.Nanosecond)
		if _, err := Verify(a, token, auth.Client{}); err == nil || !strings.Contains(err.Error(), "expired") {
			t.Errorf("after an hour: %v", err)
		}
	})
}

func TestACachedTokenIsValidOnlyWhileItsSecretIsListed(t *testing.T) {
	a := open(t)
	token := cachedToken(t, a, first)
	for _, secrets := range []string{second + "\n" + first, second, first} {
		check(t, os.WriteFile(a.secrets.name, []byte(secrets), 0o600))
		check(t, a.Reload())
		u, err := Verify(a, token, auth.Client{})
		if strings.Contains(secrets, first) {
			check(t, err)
			check(t, u.secret.listed.Err())
		} else if !errors.Is(err, protocol.ErrUnauthenticated) {
			t.Errorf("without its secret: %v", err)
		}
	}
}

func TestOnlyTheExactValidTokenIsCached(t *testing.T) {
	a := open(t)
	token := cachedToken(t, a, first)
	forged, err := Sign([]byte(second), "ann", time.Now().Add(time.Hour), "movers")
	check(t, err)
	unsigned := token[:strings.LastIndex(token, ".")+1]
	for _, other := range []string{forged, forged, unsigned, token + "A"} {
		if _, err := Verify(a, other, auth.Client{}); !errors.Is(err, protocol.ErrUnauthenticated) || a.verified.users.Len() != 1 {
			t.Errorf("%s: %v, and %d tokens are cached", other, err, a.verified.users.Len())
		}
	}
}

func TestTheCacheOfTokensIsBounded(t *testing.T) {
	a := open(t)
	long, err := Sign([]byte(first), "ann", time.Now().Add(time.Hour), strings.Repeat("x", maxVerifiedBytes))
	check(t, err)
	if _, err := Verify(a, long, auth.Client{}); err != nil || a.verified.users.Len() != 0 {
		t.Errorf("a long token: %v, and %d tokens are cached", err, a.verified.users.Len())
	}
	for i := range maxVerifiedTokens + 10 {
		login(t, a, first, strconv.Itoa(i))
	}
	if n := a.verified.users.Len(); n != maxVerifiedTokens {
		t.Errorf("%d tokens are cached, want %d", n, maxVerifiedTokens)
	}
}
