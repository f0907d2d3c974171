package compat

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// tokenSecret is valid base64, so the test fails if a node decodes it.
const tokenSecret = "dGhlIHNlY3JldCBvZiB0aGUgY29tcGF0IHRlc3RzLi4="

// TestReleaseTokens sends the requests of tokens.txt, with tokens signed as an application does.
func TestReleaseTokens(t *testing.T) {
	t.Parallel()
	program := product(t)
	c := startAlone(t, clustertest.Options{Program: program})
	node := c.Nodes[0]
	load(t, program, node.Native, node.HTTP)
	for _, line := range []string{
		`kamaitachi catalog save above 'operating_income > $min' -params {"min":0} -columns net_profit`,
		"kamaitachi catalog save private 'net_profit > 0'",
		"kamaitachi user add -role read -token users reader",
	} {
		runLine(t, program, c.Dir, node.Native, line)
	}
	secrets := filepath.Join(c.Dir, "jwt.secret")
	check(t, os.WriteFile(secrets, []byte("# a comment\n"+tokenSecret+"\n"), 0o600))
	node.Stop()
	node.Args = []string{"-set", "auth.users_file=" + filepath.Join(c.Dir, "users"), "-set", "auth.jwt_secret_file=" + secrets}
	node.Start()
	c.Within("the node is ready", node.Ready)
	for _, release := range releasesWith(t, "tokens.txt") {
		requests, _ := parseRequests(read(t, filepath.Join("testdata", release, "tokens.txt")))
		current := facts{}
		for _, r := range requests {
			current.add(r.name, r.shape(t, node.HTTP)...)
		}
		guard(t, release, "endusers", current.String(), lostFacts)
	}
}

var relativeTime = regexp.MustCompile(`NOW[+-]\d+`)

// sign returns a token with claims from tokens.txt.
func sign(t *testing.T, text string) string {
	t.Helper()
	text = relativeTime.ReplaceAllStringFunc(text, func(match string) string {
		seconds, err := strconv.ParseInt(match[len("NOW"):], 10, 64)
		check(t, err)
		return fmt.Sprint(time.Now().Unix() + seconds)
	})
	var claims jwt.MapClaims
	check(t, json.Unmarshal([]byte(text), &claims))
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(tokenSecret))
	check(t, err)
	return token
}
