//go:build unix

package api_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

var typescript = flag.Bool("typescript", false, "test the TypeScript client, whose node_modules must be installed")

// blocks returns the code blocks of a language in a page.
func blocks(t *testing.T, page, language string) (code string) {
	text, err := os.ReadFile(page)
	for _, m := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllSubmatch(text, -1) {
		code += string(m[1])
	}
	if code == "" {
		t.Fatalf("%s has no %s (%v)", page, language, err)
	}
	return code
}

// startNginx runs the configuration of the docs, and a server with only defaults.
func startNginx(t *testing.T, c *clustertest.Cluster) (proxy, plain string) {
	dir, proxy, plain := t.TempDir(), testport.Address(t), testport.Address(t)
	servers := strings.NewReplacer("127.0.0.1:8080", c.Nodes[0].HTTP, "127.0.0.1:8081", c.Nodes[1].HTTP, "127.0.0.1:8082", c.Nodes[2].HTTP,
		"listen 80", "listen "+proxy).Replace(blocks(t, "../../../../docs/guides/applications.md", "nginx"))
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		servers += kind + "_temp_path temp;\n"
	}
	check(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, `daemon off; master_process off; pid pid; events {}
http { access_log off; %s server { listen %s; location / { proxy_pass http://%s; } } }`, servers, plain, c.Nodes[0].HTTP), 0o600))
	nginx := exec.CommandContext(t.Context(), need.Program(t, "nginx"), "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	nginx.Stderr = t.Output()
	check(t, nginx.Start())
	t.Cleanup(func() { nginx.Wait() })
	c.Within("nginx serves", func() bool { status, _ := clustertest.Ask(proxy, "GET", "/readyz", ""); return status == 200 })
	return "http://" + proxy, "http://" + plain
}

func TestTypeScriptClient(t *testing.T) {
	if !*typescript {
		t.Skip("make typescript-test runs it")
	}
	c, app := clustertest.Start(t, clustertest.Options{}), t.TempDir()
	rollingRestart(c)
	proxy, plain := startNginx(t, c)
	source, err := filepath.Abs("../../../../clients/typescript")
	example := strings.ReplaceAll(blocks(t, source+"/README.md", "ts"), "http://localhost:8080", proxy)
	check(t, err, os.CopyFS(app, os.DirFS(source+"/test")), os.WriteFile(app+"/package.json", []byte(`{"type":"module"}`), 0o600),
		os.WriteFile(app+"/example.ts", []byte(example), 0o600))
	run(t, source, nil, "npm", "pack", "--pack-destination", app)
	run(t, app, nil, "sh", "-c", "npm install --prefer-offline --no-audit --no-fund ./kamaitachi-*.tgz")

	run(t, app, nil, "sh", "-c", `"$0" generate -subjects 200 | "$0" import -addr "$1" -`, clustertest.Program(t), c.Master().Native)
	c.Level()
	run(t, app, nil, source+"/node_modules/.bin/tsc", "--strict", "--module", "nodenext", "--target", "es2022", "example.ts")
	run(t, app, nil, "node", "example.js")
	run(t, app, nil, "node", "stale.test.mjs")
	run(t, app, nil, "node", "dates.test.mjs")
	run(t, app, nil, "node", "own-writes.test.mjs")

	var nodes []any
	for _, n := range c.Nodes {
		nodes = append(nodes, map[string]any{"url": "http://" + n.HTTP, "pid": n.PID()})
	}
	cluster, _ := json.Marshal(map[string]any{"proxy": proxy, "plainProxy": plain, "nodes": nodes})
	run(t, app, []string{"CLUSTER=" + string(cluster)}, "node", "client.test.mjs")
	t.Run("tokens", func(t *testing.T) { testTokens(t, app) })
	t.Run("own writes", func(t *testing.T) { testOwnWrites(t, app) })
}

// testTokens tests the renewal of tokens with the client that is installed in the directory app.
func testTokens(t *testing.T, app string) {
	secret, file := strings.Repeat("secret", 6), filepath.Join(t.TempDir(), "jwt.secret")
	check(t, os.WriteFile(file, []byte(secret), 0o600))
	t.Setenv("KAMAITACHI_AUTH_JWT_SECRET_FILE", file)
	c, tokens := startWithUsers(t, 1)
	cluster, _ := json.Marshal(map[string]string{
		"node": "http://" + c.Nodes[0].HTTP, "gateway": "http://" + withGateway(c).HTTP, "secret": secret, "adminToken": tokens["root"],
	})
	run(t, app, []string{"CLUSTER=" + string(cluster)}, "node", "tokens.test.mjs")
}
