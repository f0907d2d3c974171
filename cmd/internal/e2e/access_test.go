package e2e_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// getAs returns the status and body of a GET with a token; "" = without one.
func getAs(t *testing.T, host, path, token string) (int, string) {
	t.Helper()
	return askAs(t, "GET", host, path, token)
}

// askAs is getAs with another method.
func askAs(t *testing.T, method, host, path, token string) (int, string) {
	t.Helper()
	q, err := http.NewRequest(method, "http://"+host+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		q.Header.Set("Authorization", "Bearer "+token)
	}
	answer, err := http.DefaultClient.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(body)
}

// TestUsersFileGuardsNodeAndGateway runs both with one file, as docs/operate/security.md says.
func TestUsersFileGuardsNodeAndGateway(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	users, peer := filepath.Join(dir, "users"), filepath.Join(dir, "gateway.token")
	token := strings.TrimSpace(must(t, "user", "add", "-role", "read", "-token", users, "alice"))
	must(t, "user", "add", "-role", "peer", "-token-file", peer, users, "gateway")
	guard := []string{"-set", "auth.users_file=" + users, "-set", "auth.token_file=" + peer}
	logFile := filepath.Join(dir, "node.log")
	node := start(t, filepath.Join(dir, "node"), append(guard, "-set", "server.admin_port=0", "-set", "log.level=info", "-set", "log.file="+logFile)...)
	g := startGateway(t, []string{node.addrs["native"]}, guard...)
	for what, host := range map[string]string{"node": node.addrs["http"], "gateway": g.addrs["http"]} {
		for _, c := range []struct {
			path, token string
			want        int
		}{
			{"/api/v2/tables", "", 401}, {"/api/v2/tables", token, 200}, {"/api/v2/tables", token + "x", 401}, {"/metrics", token, 403},
			{"/livez", "", 200}, {"/health", "", 200},
		} {
			if got, body := getAs(t, host, c.path, c.token); got != c.want {
				t.Errorf("%s: %s is answered %d, want %d: %s", what, c.path, got, c.want, body)
			}
		}
	}
	if got, body := getAs(t, node.addrs["admin"], "/debug/pprof/cmdline", token); got != 403 {
		t.Errorf("profiles are answered %d: %s", got, body)
	}
	asked := []string{"query", "tables", "-addr", g.addrs["native"]}
	if status, _, errs := run(t, asked...); status != 1 || !strings.Contains(errs, "credentials are required") {
		t.Errorf("a command without credentials ends with %d: %s", status, errs)
	}
	file := filepath.Join(dir, "alice.token")
	if err := os.WriteFile(file, []byte(token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	must(t, append(asked, "-token-file", file)...)
	must(t, "query", "tables", "-addr", "kama://"+token+"@"+node.addrs["native"])
	must(t, "user", "add", "-role", "write", "-token-file", filepath.Join(dir, "writer.token"), users, "writer")
	for _, host := range []string{node.addrs["native"], g.addrs["native"]} { // which read the users file again by themselves
		for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
			status, _, errs := run(t, "delete", "-addr", host, "-token-file", filepath.Join(dir, "writer.token"), "-whole-subject", "1:none", "-yes")
			if status == 0 {
				break
			}
			if time.Since(began) > 30*time.Second {
				t.Fatalf("a new user is refused: %s", errs)
			}
		}
	}
	writer := strings.TrimSpace(string(read(t, filepath.Join(dir, "writer.token"))))
	for _, host := range []string{node.addrs["http"], g.addrs["http"]} {
		if got, body := askAs(t, "DELETE", host, "/data/v1/delete/1:none?table=1", writer); got != 200 {
			t.Errorf("a delete is answered %d: %s", got, body)
		}
	}
	log, err := os.ReadFile(logFile)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(log), `"event":"DELETE","user":"writer"`) || !strings.Contains(string(log), `"port":"native","for":"writer","table":"1"`) || strings.Contains(string(log), token) {
		t.Errorf("the node's log is %s", log)
	}
	if err := os.Chmod(users, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"-check-config"}, {}} {
		status, _, errs := run(t, append(append([]string{"node", "-db", filepath.Join(dir, "other")}, guard...), args...)...)
		if status != 1 || !strings.Contains(errs, "chmod 600 "+users) {
			t.Errorf("with a file that others read, %q: %d %s", args, status, errs)
		}
	}
	if got, body := getAs(t, node.addrs["http"], "/api/v2/tables", token); got != 200 {
		t.Errorf("a node that runs keeps its users: %d %s", got, body)
	}
}
