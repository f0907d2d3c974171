package httpcompat

import (
	"encoding/base64"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
)

var endUserSecret = []byte(strings.Repeat("s", 32))

func endUserServer(t *testing.T) (url string, tokens map[string]string) {
	file, o := filepath.Join(t.TempDir(), "secrets"), quiet()
	err := os.WriteFile(file, endUserSecret, 0o600)
	if err == nil {
		o.EndUsers, err = enduser.Open(file, enduser.Limits{RequestsPerSecond: 100, RowsPerMinute: 1000, Rows: 10, Watches: 1, Cursors: 1}, o.Logger)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(o.EndUsers.Close)
	o.Prefix = "/data"
	return guardedServerWith(t, newModelBackend().load(t), io.Discard, o)
}

// signed returns a token whose sub is also the name of a user of the users file.
func signed(t *testing.T, method jwt.SigningMethod, key any, lifetime time.Duration, history ...string) string {
	claims := jwt.MapClaims{"sub": "peer", "aud": "kamaitachi", "exp": time.Now().Add(lifetime).Unix(), "screens": []string{"movers"}}
	if history != nil {
		claims["history"] = history
	}
	token, err := jwt.NewWithClaims(method, claims).SignedString(key)
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func TestEndUsersAreDeniedOnAllOtherRoutes(t *testing.T) {
	t.Run("without history", func(t *testing.T) { checkRoutesOfEndUser(t) })
	t.Run("with history", func(t *testing.T) { checkRoutesOfEndUser(t, "movers") })
}

func checkRoutesOfEndUser(t *testing.T, history ...string) {
	url, tokens := endUserServer(t)
	token := signed(t, jwt.SigningMethodHS256, endUserSecret, time.Hour, history...)
	allowed := []string{"POST /api/v2/screen", "GET /api/v2/screens/{name}", "POST /api/v2/watch", "GET /api/v2/subjects"}
	if history != nil {
		allowed = append(allowed, "POST /api/v2/history")
	}
	for _, r := range routes {
		path := strings.NewReplacer(subjectParameter, "33:1", nameParameter, "movers").Replace(r.path)
		body, denial := aRanking, "does not allow "+r.method
		if path == "/api/v2/history" {
			body, denial = `{"saved":"movers","subject":"33:1"}`, "claim history"
		}
		for _, way := range []string{url + path, url + path + "/", url + "/data" + path} {
			ask(t, r.method, way, body, "Authorization: Bearer "+tokens["read"]) // a response may now be cached
			got := ask(t, r.method, way, body, "Authorization: Bearer "+token)
			denied := got.status == 403 && strings.Contains(got.body, denial)
			if denied == (r.public() || slices.Contains(allowed, r.method+" "+r.path)) || got.status == 401 {
				t.Errorf("%s %s: %d %s", r.method, way, got.status, got.body)
			}
		}
	}
}

func TestInvalidTokensOpenNoPasswordDialog(t *testing.T) {
	url, _ := endUserServer(t)
	without, _ := guardedServer(t, newModelBackend(), io.Discard)
	const search = "/api/v2/subjects?q=33"
	valid := signed(t, jwt.SigningMethodHS256, endUserSecret, time.Hour)
	for what, c := range map[string][2]string{
		"expired":           {url, signed(t, jwt.SigningMethodHS256, endUserSecret, -time.Minute)},
		"unsigned":          {url, signed(t, jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, time.Hour)},
		"without signature": {url, valid[:strings.LastIndex(valid, ".")+1]},
		"wrongly signed":    {url, signed(t, jwt.SigningMethodHS256, []byte(strings.Repeat("x", 32)), time.Hour)},
		"another algorithm": {url, signed(t, jwt.SigningMethodHS512, endUserSecret, time.Hour)},
		"no token":          {url, "undefined"},
		"not configured":    {without, valid},
	} {
		got := ask(t, "GET", c[0]+search, "", "Authorization: Bearer "+c[1])
		if got.status != 401 || !slices.Equal(got.header.Values("WWW-Authenticate"), []string{enduser.Challenge}) {
			t.Errorf("%s: %d %v", what, got.status, got.header)
		}
	}
	if got := ask(t, "GET", url+search, "", "Authorization: Basic "+base64.StdEncoding.EncodeToString([]byte("peer:"+valid))); got.status != 401 {
		t.Errorf("as a password: %d %s", got.status, got.body)
	}
	if got := ask(t, "GET", url+search, "", "Authorization: Bearer "+valid); got.status != 200 {
		t.Errorf("valid: %d %s", got.status, got.body)
	}
}
