package reshard_test

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// rescued runs backup, whose output must have a text, and returns the file and its row hash.
func rescued(t *testing.T, text string, flags ...string) (path, hash string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "b.kama")
	run(t, 0, text, append([]string{"backup", path}, flags...)...)
	if left, _ := os.ReadDir(filepath.Dir(path)); len(left) != 1 {
		t.Errorf("the backup has left %v", left)
	}
	return path, rowHash.FindStringSubmatch(run(t, 0, "row hash", "verify", path))[1]
}

// rejected runs backup, which must fail with a text and leave nothing.
func rejected(t *testing.T, text string, flags ...string) {
	t.Helper()
	dir := t.TempDir()
	run(t, 1, text, append([]string{"backup", filepath.Join(dir, "b.kama")}, flags...)...)
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the failed backup has left %v", left)
	}
}

func (p pair) awaitCheckpoints() {
	for _, n := range p.Nodes {
		p.Within("a checkpoint of "+n.Name, func() bool { return n.Stats()["checkpoint_index"] == float64(p.Level()) })
	}
}

// documented runs a block of the procedure in docs/operate/recovery.md.
func (p pair) documented(t *testing.T, block int) {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/operate/recovery.md")
	must(t, err)
	blocks := regexp.MustCompile("(?s)```sh run by "+t.Name()+"\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 3 {
		t.Fatalf("the procedure has %d blocks, and the test runs 3", len(blocks))
	}
	c := exec.CommandContext(t.Context(), "sh", "-ec", `kamaitachi() { "$PROGRAM" "$@"; }; `+blocks[block][1])
	c.Dir, c.Env = p.Dir, append(os.Environ(), "PROGRAM="+clustertest.Program(t), "NODE="+p.Nodes[0].Native)
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%s%v:\n%s", blocks[block][1], err, out)
	}
}

func TestALostStreamIsRecoveredAsDocumented(t *testing.T) {
	t.Parallel()
	p := startPair(t, nil, "checkpoint.every=200ms", "jetstream.timeout=2s")
	undone := contentsOf(t, p.Client())
	importMore(t, p.Client())
	want, location, cluster := contentsOf(t, p.Client()), filepath.Join(p.Dir, "checkpoints"), p.Nodes[0].Stats()["cluster"].(string)
	_, hash := backUp(t, p.Nodes[0])
	put(t, p.Client(), day("daily", 1, 1)) // changes no row, but leaves the index that the nodes hold
	p.awaitCheckpoints()
	same := func(text string, flags ...string) {
		t.Helper()
		if _, got := rescued(t, text, flags...); got != hash {
			t.Errorf("%q saves the rows %s, want %s", flags, got, hash)
		}
	}

	p.nats.Kill(0)
	rejected(t, "-allow-missing-writes", "-addr", p.Nodes[1].Native)
	same("each shard is read at its own", "-addr", p.Nodes[1].Native, "-allow-missing-writes")
	rejected(t, "a running node uses", "-db", p.Nodes[0].Dir, "-db", p.Nodes[1].Dir)
	must(t, os.RemoveAll(p.nats.Dir(0)))
	p.nats.Restart(0)
	for _, n := range p.Nodes {
		p.Within(n.Name+" exits", func() bool { return !n.Running() && n.Said("the stream was cut or recreated") > 0 })
	}
	same("from its checkpoint", "-checkpoints", location)
	same("from "+p.Nodes[1].Dir, "-checkpoints", location, "-db", p.Nodes[1].Dir)
	rejected(t, "shard 0 of 2 is missing", "-db", p.Nodes[1].Dir, "-db", p.Nodes[1].Dir)
	rescued(t, "shard 0 has no copy", "-db", p.Nodes[1].Dir, "-allow-missing-shards")
	rejected(t, "has no checkpoints", "-checkpoints", t.TempDir())

	p.config(t, 0)
	p.documented(t, 0)
	p.documented(t, 1)
	p.StartAll()
	p.AwaitShards(1)
	p.documented(t, 2)
	has(t, p.Cluster, want)
	_, err := p.Client().UndoImport(t.Context(), theImport, false)
	must(t, err)
	has(t, p.Cluster, undone)

	p.awaitCheckpoints()
	rejected(t, "choose one with -cluster-id", "-checkpoints", location)
	same(cluster, "-checkpoints", location, "-cluster-id", cluster)
}

// relay forwards connections to an address until cut is called.
func relay(t *testing.T, to string) (address string, cut func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	var running sync.WaitGroup
	running.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			defer in.Close()
			if out, err := net.Dial("tcp", to); err == nil {
				defer out.Close()
				running.Go(func() { io.Copy(in, out) })
				running.Go(func() { io.Copy(out, in) })
			}
		}
	})
	cut = func() { l.Close(); running.Wait() }
	t.Cleanup(cut)
	return l.Addr().String(), cut
}

func TestShardsThatStoppedAtDifferentIndexes(t *testing.T) {
	t.Parallel()
	var cut func()
	p := startPair(t, func(p pair) {
		var address string
		address, cut = relay(t, strings.TrimPrefix(p.nats.URLs()[0], "nats://"))
		p.Nodes[0].Args = append(p.Nodes[0].Args, sets("jetstream.servers=nats://"+address)...)
	}, "jetstream.timeout=2s")
	ahead, err := client.Connect(t.Context(), client.Options{Addresses: []string{p.Nodes[1].Native}, Retry: client.Retry{Max: -1}})
	must(t, err)
	defer ahead.Close()
	put(t, ahead, day("daily", 1, 1)) // the node learns that shard 0 has room, and does not ask again
	p.Level()
	cut()
	importMore(t, ahead)
	p.nats.Kill(0)

	must(t, ahead.Screen(t.Context(), &protocol.Screen{Table: "yearly"}, new(protocol.ScreenResult)))
	if err := ahead.Screen(t.Context(), &protocol.Screen{Table: "daily"}, new(protocol.ScreenResult)); !errors.Is(err, protocol.ErrUnavailable) {
		t.Errorf("a screen of the split table: %v", err)
	}
	rejected(t, "-allow-inconsistent", "-addr", p.Nodes[0].Native, "-allow-missing-writes")
	path, hash := rescued(t, "shard 0 lacks writes of the import "+theImport.String(), "-addr", p.Nodes[0].Native, "-allow-inconsistent")
	p.Nodes[0].Stop()
	p.Nodes[1].Stop()
	dirs := []string{"-db", p.Nodes[0].Dir, "-db", p.Nodes[1].Dir}
	rejected(t, `in the split tables ["daily" "fed"]`, dirs...)
	if _, got := rescued(t, "shard 0 lacks the records", append(dirs, "-allow-inconsistent")...); got != hash {
		t.Errorf("the directories have the rows %s, and the running nodes %s", got, hash)
	}

	c := onJetStream(t, 3, 3, t.TempDir())
	run(t, 0, "restored into", "restore", "-addr", c.Nodes[0].Native, path)
	reports := strings.Join(contentsOf(t, c.Client()).Reports, "\n")
	if strings.Count(reports, "daily "+onShard(0)) != 2 || strings.Count(reports, "daily "+onShard(1)) != 3 {
		t.Errorf("only shard 1 should have the third day:\n%s", reports)
	}
	importMore(t, c.Client())
	whole := standalone(t)
	fill(t, whole.Client())
	importMore(t, whole.Client())
	_, want := backUp(t, whole.Nodes[0])
	if _, got := backUp(t, c.Nodes[0]); got != want {
		t.Error("repeating the import does not complete the data")
	}
	whole.Nodes[0].Stop()
	if _, got := rescued(t, "it is not a shard", append(dirs, "-db", whole.Nodes[0].Dir)...); got != want {
		t.Error("a last -db that is not a shard does not override the others")
	}
}
