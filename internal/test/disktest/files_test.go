package disktest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
)

// TestFullDiskForWantOfFiles uses up the files (inodes) of a file system that has plenty of space.
func TestFullDiskForWantOfFiles(t *testing.T) {
	t.Parallel()
	root := faultfs.FewFiles(t, smallMiB, 400)
	c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true})
	n := c.Nodes[0]
	n.Dir = filepath.Join(root, "data")
	n.Start()
	var l ledger
	if status, body := save(n, &l, "s", 1); status != 200 {
		t.Fatalf("a write: %d %s", status, body)
	}
	refused := func() bool {
		status, body := save(n, &l, "refused", 1)
		return status == 507 && strings.Contains(body, "free inodes")
	}
	remove := faultfs.FillFiles(t, root)
	c.Within("it refuses writes and says why", func() bool { return refused() && full(n) })
	l.holds(t, n)
	n.Kill()
	n.Start()
	c.Within("it starts for reads", func() bool { return refused() && full(n) })
	l.holds(t, n)
	terminate(t, n, 0)
	n.Start()
	remove()
	c.Within("it takes writes by itself", func() bool {
		status, _ := save(n, &l, "again", 7)
		return status == 200 && roomy(n)
	})
	terminate(t, n, 0)
}

// TestDeletedDataDirectoryTakesNoWrites deletes or moves the directory of a running node. What the
// node acknowledged afterwards would be lost with its process.
func TestDeletedDataDirectoryTakesNoWrites(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true})
	n := c.Nodes[0]
	n.Start()
	var l ledger
	if status, body := save(n, &l, "s", 1); status != 200 {
		t.Fatalf("a write: %d %s", status, body)
	}
	refused := func() bool {
		status, body := n.Post("/data/v1/save?id=1", `{"id":"refused","data":{"1672502400":[1]}}`)
		return status == 507 && strings.Contains(body, "the data directory is gone")
	}
	aside := n.Dir + ".old"
	if err := os.Rename(n.Dir, aside); err != nil {
		t.Fatal(err)
	}
	c.Within("it refuses writes", refused)
	l.holds(t, n)
	if err := os.Rename(aside, n.Dir); err != nil {
		t.Fatal(err)
	}
	c.Within("it takes writes again", func() bool {
		status, _ := save(n, &l, "again", 7)
		return status == 200
	})

	names, err := os.ReadDir(n.Dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names { // rm -rf data/*
		if err := os.RemoveAll(filepath.Join(n.Dir, name.Name())); err != nil {
			t.Fatal(err)
		}
	}
	c.Within("it refuses writes again", refused)
	l.holds(t, n)
	file := filepath.Join(t.TempDir(), "rescued.csv")
	if out, err := exec.Command(clustertest.Program(t), "export", "-addr", n.Native, file).CombinedOutput(); err != nil {
		t.Errorf("an export of what it still has: %v: %s", err, out)
	}
	if text, err := os.ReadFile(file); err != nil || !strings.Contains(string(text), "again") {
		t.Errorf("the export has %q, %v", text, err)
	}
}
