package httpcompat

import (
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// rolesOf says of every endpoint without an operation which roles may ask it; "" = everybody. Those
// of operations are held by server/access_test.go.
var rolesOf = map[string]string{
	"health": "", "livez": "", "readyz": "",
	"breakers": "monitor", "breakers_monitor": "monitor", "monitor_status": "monitor", "metrics": "monitor",
	"openapi": "read write admin monitor peer backup", "whoami": "read write admin monitor peer backup", "export": "read", "sample": "admin",
}

// guardedServer serves a model for users with one role each, and returns their tokens.
func guardedServer(t *testing.T, b Backend, log io.Writer) (url string, tokens map[string]string) {
	return guardedServerWith(t, b, log, quiet())
}

func guardedServerWith(t *testing.T, b Backend, log io.Writer, o Options) (url string, tokens map[string]string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "users")
	tokens = map[string]string{}
	add := func(n auth.NewUser) {
		token, err := auth.Add(file, n)
		if err != nil {
			t.Fatal(err)
		}
		tokens[n.Name] = token
	}
	for name := range strings.SplitSeq(protocol.AllRoles.String(), ",") {
		role, err := protocol.ParseRoles(name)
		if err != nil {
			t.Fatal(err)
		}
		add(auth.NewUser{Name: name, Roles: role})
	}
	add(auth.NewUser{Name: "narrow", Roles: protocol.RoleRead | protocol.RoleWrite, Tables: []string{"ops"}})
	add(auth.NewUser{Name: "owner", Roles: protocol.RoleWrite | protocol.RoleAdmin})
	add(auth.NewUser{Name: "alice", Roles: protocol.RoleRead, Password: "a password: long"})
	g, err := auth.Open(file, slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Close)
	o.Guard, o.Browsers = g, &Browsers{Hosts: []string{"cache.example"}, Origins: []string{"https://console.example"}}
	_, url = start(t, b, o)
	return url, tokens
}

// ask sends a request with headers, "Name: value" each.
func ask(t *testing.T, method, url, body string, headers ...string) reply {
	t.Helper()
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if request.Header.Set(name, value); name == "Host" {
			request.Host = value
		}
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return reply{response.StatusCode, response.Header, string(text)}
}

func TestEveryEndpointAsksForItsRoles(t *testing.T) {
	url, tokens := guardedServer(t, newModelBackend().load(t), io.Discard)
	for i := range routes {
		r := &routes[i]
		allowed, listed := rolesOf[r.operation]
		if r.op != 0 {
			allowed = strings.ReplaceAll((r.op.Operation().Roles | protocol.RolePeer).String(), ",", " ")
		} else if !listed {
			t.Fatalf("%s has no row in rolesOf: who may ask it?", r.operation)
		}
		path := url + r.examplePath()
		for _, way := range []string{"", "/"} { // a slash at the end opens no other door
			got := ask(t, r.method, path+way, "{}")
			if (got.status == 401) == (allowed == "") || allowed != "" && (got.header.Get("WWW-Authenticate") == "" || !strings.Contains(got.body, "credentials are required")) {
				t.Errorf("%s without credentials: %d %s", r.operation, got.status, got.body)
			}
		}
		for role := range strings.SplitSeq(protocol.AllRoles.String(), ",") {
			got := ask(t, r.method, path, "{}", "Authorization: Bearer "+tokens[role])
			may := allowed == "" || strings.Contains(" "+allowed+" ", " "+role+" ")
			if (got.status == 403) == may || got.status == 401 {
				t.Errorf("%s by %s: %d %s", r.operation, role, got.status, got.body)
			}
			if got.header.Get("X-Content-Type-Options") != "nosniff" || strings.Contains(got.header.Get("Content-Type"), "html") {
				t.Errorf("%s: headers %v", r.operation, got.header)
			}
		}
	}
}

const aRanking = `{"ids":"operating_income","subjects":"33:00000009"}`

func TestTokensAndPasswordsAreTakenOverHTTP(t *testing.T) {
	log := &testlog.Log{}
	url, tokens := guardedServer(t, newModelBackend().load(t), log)
	basic := func(user, password string) string {
		r, err := http.NewRequest("GET", "/", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.SetBasicAuth(user, password)
		return r.Header.Get("Authorization")
	}
	for header, want := range map[string]int{
		"": 401, "Bearer": 401, "Bearer x": 401, "Basic !": 401, "Digest a": 401, "Bearer alice:a password: long": 401,
		basic("alice", "wrong password"): 401, basic("bob", "a password: long"): 401, basic("read", tokens["write"]): 401,
		"Bearer " + tokens["read"]: 200, "bearer  " + tokens["read"]: 200, basic("alice", "a password: long"): 200, basic("read", tokens["read"]): 200,
	} {
		for range 2 {
			got := ask(t, "POST", url+pathSnapshot, aRanking, "Authorization: "+header)
			if got.status != want || want == 401 && !strings.HasPrefix(got.body, `{"status_code":401,"status_msg":`) {
				t.Errorf("%q: %d %s, want %d", header, got.status, got.body, want)
			}
		}
	}
	if text := log.String(); strings.Contains(text, "a password: long") || strings.Contains(text, tokens["read"]) {
		t.Errorf("a secret is logged: %s", text)
	}
}

func TestTablesNarrowWhatIsAskedOverHTTP(t *testing.T) {
	t.Run("of a node", func(t *testing.T) { checkTables(t, newModelBackend().load(t)) })
	t.Run("of a gateway", func(t *testing.T) {
		b := ways["read by a node"](newModelBackend().load(t))
		t.Cleanup(b.(AsyncBackend).Printers().Close)
		checkTables(t, b)
	})
}

func checkTables(t *testing.T, b Backend) {
	log := &testlog.Log{}
	url, tokens := guardedServer(t, b, log)
	for range 4 { // so that an answer is kept, of which others have nothing
		if got := ask(t, "POST", url+pathSnapshot, aRanking, "Authorization: Bearer "+tokens["read"]); got.status != 200 {
			t.Fatalf("%d %s", got.status, got.body)
		}
	}
	narrow := "Authorization: Bearer " + tokens["narrow"]
	for _, c := range []struct {
		method, path, body string
		forbidden          bool
	}{
		{"POST", pathSnapshot, aRanking, true},
		{"POST", pathSnapshot, `{"ids":"operating_income","subjects":"33:00000009","table":"ops"}`, false},
		{"POST", pathPeriod, `{"ids":"operating_income","subjects":"33:00000009"}`, true},
		{"POST", "/data/v1/search", `{"subjects":["33:00000009"]}`, true},
		{"GET", "/data/v1/get/33:00000009", "", true},
		{"DELETE", "/data/v1/delete/33:00000009?table=finance", "", true},
		{"POST", "/api/v2/delete", `{"what":"subjects","subjects":["33:00000009"]}`, true},
		{"POST", "/api/v2/delete", `{"what":"table","table":"ops"}`, true},
		{"GET", "/api/v2/tables", "", false},
	} {
		if got := ask(t, c.method, url+c.path, c.body, narrow); strings.Contains(got.body, "may not use") != c.forbidden &&
			strings.Contains(got.body, "requires access to all tables") != c.forbidden && strings.Contains(got.body, "requires the role") != c.forbidden {
			t.Errorf("%s %s %s: %d %s", c.method, c.path, c.body, got.status, got.body)
		}
	}
	if got := ask(t, "DELETE", url+"/data/v1/delete/33:00000009?table=finance", "", "Authorization: Bearer "+tokens["write"]); got.status != 200 {
		t.Errorf("%d %s", got.status, got.body)
	}
	if text := log.String(); !strings.Contains(text, "event=DELETE user=write") || !strings.Contains(text, "event=refused") {
		t.Errorf("the audit log is %s", text)
	}
}

func TestPagesOfOtherSitesCannotWriteOrRead(t *testing.T) {
	b := newModelBackend().load(t)
	o := quiet()
	o.Browsers = &Browsers{Hosts: []string{"cache.example"}, Origins: []string{"https://console.example"}}
	_, url := start(t, b, o)
	host := strings.TrimPrefix(url, "http://")
	for _, c := range []struct {
		method, path string
		status       int
		headers      []string
	}{
		{"GET", "/api/v2/tables", 200, nil},
		{"GET", "/api/v2/tables", 200, []string{"Host: localhost:8080"}},
		{"GET", "/api/v2/tables", 200, []string{"Host: Cache.Example:8080"}},
		{"GET", "/api/v2/tables", 200, []string{"Host: [::1]:8080"}},
		{"GET", "/api/v2/tables", 421, []string{"Host: rebound.example"}},
		{"GET", "/api/v2/tables", 421, []string{"Host: 127.0.0.1.rebound.example:8080"}},
		{"GET", "/livez", 200, []string{"Host: whatever"}},
		{"POST", "/kamaitachi/api/data/v1/cache/reset", 200, nil},
		{"POST", "/kamaitachi/api/data/v1/cache/reset", 200, []string{"Origin: http://" + host}},
		{"POST", "/kamaitachi/api/data/v1/cache/reset", 200, []string{"Origin: https://console.example"}},
		{"POST", "/kamaitachi/api/data/v1/cache/reset", 403, []string{"Origin: https://other.example"}},
		{"POST", "/kamaitachi/api/data/v1/cache/reset", 403, []string{"Origin: null"}},
		{"DELETE", "/data/v1/delete/33:1?table=finance", 403, []string{"Origin: https://other.example"}},
		{"GET", "/api/v2/tables", 200, []string{"Origin: https://other.example"}},
	} {
		got := ask(t, c.method, url+c.path, "", c.headers...)
		if got.status != c.status {
			t.Errorf("%s %s %v: %d %s, want %d", c.method, c.path, c.headers, got.status, got.body, c.status)
		}
		allowed := got.header.Get("Access-Control-Allow-Origin")
		if want := strings.Contains(strings.Join(c.headers, ""), "console"); (allowed == "https://console.example") != want || allowed != "" && !want {
			t.Errorf("%s %s %v: the answer may be read by %q", c.method, c.path, c.headers, allowed)
		}
	}
	preflight := []string{"Access-Control-Request-Method: POST", "Access-Control-Request-Headers: authorization"}
	got := ask(t, "OPTIONS", url+pathSnapshot, "", append(preflight, "Origin: https://console.example")...)
	if got.status != 204 || got.header.Get("Access-Control-Allow-Methods") != "POST" || !strings.Contains(got.header.Get("Access-Control-Allow-Headers"), "Authorization") {
		t.Errorf("a preflight is answered %d %v", got.status, got.header)
	}
	if got := ask(t, "OPTIONS", url+pathSnapshot, "", append(preflight, "Origin: https://other.example")...); got.status != 405 || got.header.Get("Access-Control-Allow-Origin") != "" {
		t.Errorf("that of another site %d %v", got.status, got.header)
	}
}
