package examples_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// buildOutside builds an example as a module of its own, which cannot import internal packages. The
// module has the requirements of this one, so it needs no network.
func buildOutside(t *testing.T, example string) (program string) {
	t.Helper()
	const module = "github.com/kamaitachi/kamaitachi"
	root, err := filepath.Abs("..")
	check(t, err)
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(example)))
	mod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	check(t, err)
	own := strings.Replace(string(mod), "module "+module, "module example.com/"+example, 1) +
		fmt.Sprintf("\nrequire %s v0.0.0\n\nreplace %[1]s => %q\n", module, root)
	check(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte(own), 0o600))
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir, "go.sum"), sums, 0o600))

	// With -trimpath, the build cache keys a package by its module's version. In a workspace this
	// module has none, as in its own tests, so that its packages are not compiled again.
	work := filepath.Join(dir, "go.work")
	version := regexp.MustCompile(`(?m)^go .*`).Find(mod)
	check(t, os.WriteFile(work, fmt.Appendf(nil, "%s\n\nuse .\nuse %q\n", version, root), 0o600))

	program = filepath.Join(dir, example+".exe")
	build := raceflag.Build("-o", program, ".")
	build.Dir, build.Env = dir, append(build.Env, "GOPROXY=off", "GOWORK="+work)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return program
}

// startEmbedded runs the example in dir, and returns the addresses that it prints.
func startEmbedded(t *testing.T, dir, peerToken string) (node, gateway, api string) {
	t.Helper()
	program := buildOutside(t, "embedded")
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, program)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), "KAMAITACHI_TOKEN="+peerToken), t.Output()
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() {
		if runtime.GOOS == "windows" { // it cannot send an interrupt
			cancel()
			_ = cmd.Wait()
		} else if err := errors.Join(cmd.Process.Signal(os.Interrupt), cmd.Wait()); err != nil {
			t.Errorf("stopping: %v", err)
		}
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	check(t, err)
	_, err = fmt.Sscanf(line, "node %s gateway %s HTTP %s", &node, &gateway, &api)
	check(t, err)
	return node, gateway, api
}

func TestEmbeddedFromAnotherModule(t *testing.T) {
	dir := t.TempDir()
	certDir := filepath.Join(dir, "certs")
	authority, err := certs.OpenAuthority(certDir)
	check(t, err)
	check(t, authority.Issue(certDir, "node", []string{"127.0.0.1"}, certs.StartEarly(), time.Now().AddDate(1, 0, 0)))
	ca := filepath.Join(certDir, certs.AuthorityCert)
	user := func(name string, roles protocol.Role) string {
		token, err := auth.Add(filepath.Join(dir, "users"), auth.NewUser{Name: name, Roles: roles})
		check(t, err)
		return token
	}
	admin, reader := user("admin", protocol.RoleAdmin), user("reader", protocol.RoleRead)
	node, gateway, api := startEmbedded(t, dir, user("gateway", protocol.RolePeer))

	for _, addr := range []string{node, gateway} {
		for token, want := range map[string]error{admin: nil, reader: protocol.ErrForbidden, "wrong": protocol.ErrUnauthenticated} {
			c, err := client.Open(client.Options{Addresses: []string{addr}, TLS: client.TLS{CAFile: ca}, Credentials: client.Credentials{Token: token}})
			check(t, err)
			_, err = c.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "t", Indicators: []protocol.Indicator{{ID: "revenue"}}}}})
			if !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", addr, err, want)
			}
			check(t, c.Close())
		}
	}

	config, err := certs.Client(certs.Files{CA: ca})
	check(t, err)
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	for token, want := range map[string]int{reader: http.StatusOK, "wrong": http.StatusUnauthorized} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, api+"/api/v2/tables", nil)
		check(t, err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := web.Do(request)
		check(t, err)
		check(t, response.Body.Close())
		if response.StatusCode != want {
			t.Errorf("%s: status %d, want %d", api, response.StatusCode, want)
		}
	}
}
