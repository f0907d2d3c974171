package e2e_test

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// logFormatOf returns the format of the raft log in a stopped member's directory.
func logFormatOf(t *testing.T, dir string) uint64 {
	t.Helper()
	state, err := raftfiles.ReadState(vfs.Default, filepath.Join(dir, "raft"))
	if err != nil {
		t.Fatal(err)
	}
	return state.Uint64("kamaitachi/format")
}

// The directory of a member that was killed after a join opens, offline and as a node.
func TestLogFormat2Opens(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "log-format-2")
	dir, want := unpack(t, formats, "member-killed"), string(read(t, filepath.Join(formats, "rows.csv")))
	if format := logFormatOf(t, dir); format != 2 {
		t.Fatalf("the fixture has log format %d", format)
	}
	if got := must(t, "export", "-db", dir, "-table", "codes"); got != want {
		t.Errorf("the stopped member has\n%s\nwant\n%s", got, want)
	}
	c := clustertest.New(t, clustertest.Options{Nodes: 1})
	n := c.Nodes[0]
	if err := os.CopyFS(n.Dir, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	c.StartEtcd()
	n.Start()
	c.AwaitReady()
	if got := must(t, "export", "-addr", n.Native, "-table", "codes"); got != want {
		t.Errorf("the running member has\n%s\nwant\n%s", got, want)
	}
}

// Old nodes and gateways reject a join and never apply one. Once all nodes are upgraded it
// succeeds, and the old program no longer opens a member's directory.
func TestJoinWaitsForTheUpgrade(t *testing.T) {
	if *oldProgram == "" {
		t.Skip("needs the program of an older version; run make upgrade")
	}
	t.Parallel()
	c, old := startWithOldFollower(t)
	master := c.Master()
	gateway := c.StartGatewayOf(*oldProgram, "old-gateway")
	c.Within("the gateway is ready", gateway.Ready)
	file := filepath.Join(t.TempDir(), "codes.csv")
	if err := os.WriteFile(file, []byte("subject,report_date,1001\nbefore,2023,100\nafter,2024,120\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	must(t, "import", file, "-addr", gateway.Native) // the check of limits does without the feature counts
	join := func(addr string) (int, string, string) {
		return run(t, "subject", "rename", "before", "after", "-join", "-yes", "-addr", addr)
	}
	for addr, want := range map[string]string{master.Native: "too old", gateway.Native: "without the feature join"} {
		if status, _, errs := join(addr); status != 1 || !strings.Contains(errs, want) {
			t.Errorf("a join at %s: status %d, want %q in: %s", addr, status, want, errs)
		}
	}
	const path, body = "/api/v2/subjects/rename", `{"from":"before","to":"after","join":true}`
	for addr, want := range map[string]string{master.HTTP: "too old", old.HTTP: "join", gateway.HTTP: "join"} {
		if status, got := clustertest.Ask(addr, http.MethodPost, path, body); status == http.StatusOK || !strings.Contains(got, want) {
			t.Errorf("a join at http://%s: want an error with %q: %s", addr, want, got)
		}
	}

	old.Stop()
	old.Program, old.Args = "", nil
	old.Start()
	c.AwaitReady()
	if _, got := c.Slaves()[0].Post(path, body); !strings.Contains(got, `"reports":1`) {
		t.Fatalf("a join after the upgrade: %s", got)
	}
	c.Level()
	if got := must(t, "export", "-addr", old.Native); strings.Count(got, "\nafter,") != 2 || strings.Contains(got, "before") {
		t.Errorf("after the join the upgraded node has\n%s", got)
	}
	old.Stop()
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Timeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, *oldProgram, "node", "-db", old.Dir, "-set", "server.mode=slave", "-set", "server.port=0",
		"-set", "server.native_port=0", "-set", "server.replication_port=0", "-set", "etcd.endpoints="+c.Etcd()).CombinedOutput()
	if logFormatOf(t, old.Dir) != 2 || err == nil || !strings.Contains(string(out), "use the version that wrote it") {
		t.Errorf("the old program on the directory: %v\n%s", err, out)
	}
}
