package enduser

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var first, second = strings.Repeat("a", 32), strings.Repeat("b", 40)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T) *Authority {
	file := filepath.Join(t.TempDir(), "secrets")
	check(t, os.WriteFile(file, []byte(first), 0o600))
	a, err := Open(file, Limits{RequestsPerSecond: 2, RowsPerMinute: 60, Rows: 10, Watches: 3, Cursors: 1}, nil)
	check(t, err)
	t.Cleanup(a.Close)
	return a
}

func login(t *testing.T, a *Authority, secret, sub string) *User {
	t.Helper()
	token, err := Sign([]byte(secret), sub, time.Now().Add(time.Hour), "movers")
	check(t, err)
	u, err := Verify(a, token, auth.Client{})
	check(t, err)
	return u
}

func openStream(t *testing.T, u *User, watches int, hungUp bool) *Stream {
	t.Helper()
	s, err := u.OpenStream(watches, func() bool { return hungUp }, func() {})
	check(t, err)
	t.Cleanup(s.Close)
	return s
}

func TestClaimsAreRequired(t *testing.T) {
	a, in := open(t), func(d time.Duration) int64 { return time.Now().Add(d).Unix() }
	for _, c := range []struct {
		claim string
		value any
		want  string
	}{
		{"aud", []string{"other", "kamaitachi"}, ""}, {"exp", in(23 * time.Hour), ""}, {"screens", []string{}, ""},
		{"sub", nil, "sub must"}, {"sub", 7, "sub must be a text"}, {"sub", "a\x1b[2J", "sub must"}, {"sub", strings.Repeat("x", 253), "sub must"},
		{"exp", nil, "exp claim is required"}, {"exp", in(-time.Minute), "expired"}, {"exp", in(25 * time.Hour), "24 hours"},
		{"exp", 1000 * in(time.Hour), "in seconds"}, {"nbf", in(time.Hour), "not valid yet"},
		{"nbf", in(time.Minute), ""}, {"nbf", in(2 * time.Minute), "not valid yet"}, {"exp", in(0), "expired"},
		{"exp", in(24*time.Hour + time.Minute), ""}, {"exp", in(24*time.Hour + 2*time.Minute), "24 hours"},
		{"aud", nil, "aud claim is required"}, {"aud", "other", "audience"}, {"screens", nil, "screens must"}, {"screens", "movers", "screens"},
	} {
		claims := jwt.MapClaims{"sub": "ann", "exp": in(time.Hour), "aud": "kamaitachi", "screens": []string{"movers"}}
		if claims[c.claim] = c.value; c.value == nil {
			delete(claims, c.claim)
		}
		token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(first))
		check(t, err)
		_, err = Verify(a, token, auth.Client{})
		if c.want == "" {
			check(t, err)
		} else if !errors.Is(err, protocol.ErrUnauthenticated) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s = %v: %v, want %q", c.claim, c.value, err, c.want)
		}
	}
}

func TestFilesOfSecrets(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secrets")
	for text, want := range map[string]string{
		"\ufeff" + first + " \r\n\r\n# " + second + "\r\n": "[" + first + "] <nil>",
		first + "\nshort\n":           "secrets:2: the secret has 5 bytes",
		"\n":                          "has 0 secrets",
		strings.Repeat(first+"\n", 9): "has 9 secrets",
	} {
		check(t, os.WriteFile(file, []byte(text), 0o600))
		keys, err := ReadSecrets(file)
		if got := fmt.Sprintf("%s %v", keys, err); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestStreamsEndWithTheirSecretOrToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := open(t)
		rewrite := func(text string) {
			check(t, os.WriteFile(a.secrets.name, []byte(text), 0o600))
			time.Sleep(2 * auth.CheckInterval)
			synctest.Wait()
		}
		old := openStream(t, login(t, a, first, "ann"), 1, false)
		rewrite(first + "\n" + second)
		rewrite("invalid")
		renewed := openStream(t, login(t, a, second, "ann"), 1, false)
		check(t, old.Err())

		rewrite(second)
		check(t, renewed.Err())
		token, _ := Sign([]byte(first), "ann", time.Now().Add(time.Hour), "movers")
		if _, err := Verify(a, token, auth.Client{}); err == nil || old.Err() != errSecretRemoved {
			t.Errorf("with a removed secret: %v; its stream: %v", err, old.Err())
		}
		time.Sleep(time.Hour)
		if renewed.Err() != errExpired {
			t.Errorf("after its expiry: %v", renewed.Err())
		}
	})
}

func TestRatesBelongToTheSub(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := open(t)
		wantLimit := func(of string, wait time.Duration) {
			t.Helper()
			err := login(t, a, first, "ann").Admit()
			if limit, ok := errors.AsType[*LimitError](err); !ok || limit.Of != of || limit.RetryAfter != wait {
				t.Fatalf("%#v, want %s and %v", err, of, wait)
			}
			check(t, login(t, a, first, "bob").Admit())
			time.Sleep(wait)
			check(t, login(t, a, first, "ann").Admit())
		}
		ann := login(t, a, first, "ann")
		for range 2 * burstSeconds {
			check(t, ann.Admit())
		}
		wantLimit("requests per second", time.Second)
		ann.CountRows(150)
		wantLimit("rows per minute", 91*time.Second)

		for i := range maxAccounts + 10 {
			a.accounts.accountOf(fmt.Sprint(i))
		}
		if n := a.accounts.recent.Len(); n != maxAccounts {
			t.Errorf("%d accounts", n)
		}
	})
}

func TestOnlyLiveStreamsCount(t *testing.T) {
	a := open(t)
	ann := login(t, a, first, "ann")
	live, gone := openStream(t, ann, 1, false), openStream(t, ann, 2, true)
	next := openStream(t, ann, 2, false)
	if _, err := ann.OpenStream(1, nil, nil); err == nil || gone.Err() == nil || live.Err() != nil {
		t.Errorf("one more: %v; the closed connection: %v; the open one: %v", err, gone.Err(), live.Err())
	}
	for _, s := range []*Stream{live, gone, next, openStream(t, login(t, a, first, "bob"), 3, false)} {
		s.Close()
	}
	if len(a.accounts.streams) > 0 {
		t.Errorf("streams remain: %v", a.accounts.streams)
	}
}

func TestNoMessageOfANodeReachesTheUser(t *testing.T) {
	ann := login(t, open(t), first, "ann")
	for code := protocol.CodeBadRequest; code <= protocol.CodeExpired; code++ {
		got := protocol.AsError(ann.Redact(fmt.Errorf("private: %w", protocol.Errorf(code, "cursor: private"))))
		if got.Code != code || strings.Contains(got.Message, "private") {
			t.Errorf("%s: %+v", code, got)
		}
	}
}
