package replica_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/livefile"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// harm damages files below raft/.
type harm struct {
	name    string
	pattern string              // of the files, relative to raft/
	do      func([]byte) []byte // returns the new content; nil removes the file
}

func flipAt(part float64) func([]byte) []byte {
	return func(b []byte) []byte {
		end := len(bytes.TrimRight(b, "\x00"))
		b[int(part*float64(end-1))] ^= 1
		return b
	}
}

func flipByte(at int) func([]byte) []byte { return func(b []byte) []byte { b[at] ^= 1; return b } }

func away([]byte) []byte { return nil }

func half(b []byte) []byte { return b[:len(bytes.TrimRight(b, "\x00"))/2] }

// healed damages files that have a copy.
var healed = []harm{
	{"votes a", "state.a", flipByte(30)}, {"votes b", "state.b", half}, {"votes a removed", "state.a", away},
	{"mark a", "log/SYNCED.a", flipByte(12)}, {"mark b removed", "log/SYNCED.b", away}, {"mark a cut", "log/SYNCED.a", half},
	{"meta", "snapshots/*/META.a", flipAt(0.5)}, {"meta removed", "snapshots/*/META.b", away},
}

// lost damages files that a node cannot repair by itself.
var lost = []harm{
	{"entry head", "log/*.log", flipByte(9)}, {"entry in the middle", "log/*.log", flipAt(0.5)},
	{"last entry", "log/*.log", flipAt(1)}, {"segment header", "log/*.log", flipByte(2)},
	{"block boundary", "log/*.log", flipByte(32<<10 + 6)},
	{"log cut", "log/*.log", half}, {"log removed", "log/*.log", away}, {"marks", "log/SYNCED.*", flipByte(20)},
	{"marks removed", "log/SYNCED.*", away}, {"meta copies", "snapshots/*/META.*", flipAt(0.3)},
}

// apply does the damage, and reports whether there was a file for it.
func (h harm) apply(t *testing.T, dir string) (done bool) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "raft", h.pattern))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		done = livefile.Damage(t, path, h.do) || done
	}
	return done
}

// withSnapshot makes a node take snapshots but keep its whole log.
func withSnapshot(o *replica.RaftOptions) { o.SnapshotEntries = 20 }

// fill writes entries under and over 32 KiB.
func (c *cluster) fill(n int) {
	c.t.Helper()
	for i := range n {
		w := put(fmt.Sprint("s", i), float64(i))
		if i%8 == 5 {
			w.Put.Reports = append(w.Put.Reports, put("large", 1).Put.Reports...)
			for j := range 1_500 {
				w.Put.Reports = append(w.Put.Reports, put(fmt.Sprint("large", j), float64(i)).Put.Reports...)
			}
		}
		c.write(w)
	}
}

// With any damage of its log, after a clean stop or a kill, a standalone node either starts with
// everything that it acknowledged, or fails with an error that names the file, and changes nothing.
func TestDamageOfStandaloneLog(t *testing.T) {
	o := options()
	withSnapshot(&o)
	c := lone(t, o)
	c.write(createTable())
	c.fill(60)
	within(t, "a snapshot", func() bool { return c.nodes[0].Status().Snapshot > 0 })
	n := c.nodes[0]
	var killed string
	within(t, "a copy without a snapshot that is being written", func() bool {
		killed = t.TempDir()
		copyTree(t, n.dir, killed) // a copy of a running node is what a kill leaves
		_, err := replica.Verify(filepath.Join(killed, "raft"))
		return err == nil
	})
	n.stop()
	for state, dir := range map[string]string{"closed": n.dir, "killed": killed} {
		for i, h := range append(append([]harm{}, healed...), lost...) {
			t.Run(state+"/"+h.name, func(t *testing.T) {
				harmed := t.TempDir()
				copyTree(t, dir, harmed)
				if !h.apply(t, harmed) {
					t.Fatalf("there is no file %s", h.pattern)
				}
				before := snapshotOf(t, filepath.Join(harmed, "raft", "log"))
				_, verified := replica.Verify(filepath.Join(harmed, "raft"))
				got, err := openNode(t, harmed, o)
				if err == nil {
					defer got.stop()
				}
				name := strings.TrimPrefix(strings.TrimSuffix(filepath.Base(h.pattern), "*"), "*")
				switch {
				case i < len(healed) && err != nil:
					t.Fatalf("it does not start: %v", err)
				case i < len(healed) || err == nil:
					within(t, "it leads", func() bool { return got.Status().Role == replica.RoleMaster && got.Ready() })
					for i := range 60 {
						if v := got.value(fmt.Sprint("s", i)); v != float64(i) {
							t.Fatalf("s%d is %v", i, v)
						}
					}
				case !errors.Is(err, replica.ErrDamaged) || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "\n"):
					t.Fatalf("it refuses with %v, want %s to be named in one line", err, name)
				case !errors.Is(verified, raftfiles.ErrDamaged) || !strings.Contains(verified.Error(), name):
					t.Fatalf("it refuses with %v, and verify says %v", err, verified)
				default:
					if after := snapshotOf(t, filepath.Join(harmed, "raft", "log")); after != before {
						t.Errorf("the log was changed:\n%s\n%s", before, after)
					}
				}
				if i >= len(healed) && err == nil && h.name != "meta copies" {
					t.Errorf("it starts with a damaged log: %+v", got.Status())
				}
			})
		}
	}
}

// snapshotOf describes the files of a directory.
func snapshotOf(t *testing.T, dir string) string {
	t.Helper()
	names, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for _, n := range names {
		b, err := os.ReadFile(filepath.Join(dir, n.Name()))
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&out, "%s %d %x\n", n.Name(), len(b), bytes.TrimRight(b, "\x00"))
	}
	return out.String()
}

// With any damage of its log one of three nodes starts, names the file, repairs its log, and
// finally has the rows of the others.
func TestRepairOfOneOfThreeNodes(t *testing.T) {
	c := killable(t, withSnapshot)
	c.fill(40)
	for _, n := range c.nodes {
		within(t, "every node has a snapshot", func() bool { return n.Status().Snapshot > 0 })
	}
	for i, h := range append(append([]harm{}, healed...), lost...) {
		if testing.Short() && i%3 != 1 {
			continue
		}
		c.fill(14) // more than a block, whatever was dropped before
		c.same()
		slave := c.slaves()[i%2]
		at := 0
		for k, n := range c.nodes {
			if n == slave {
				at = k
			}
		}
		if i%2 == 0 {
			slave.kill()
		} else {
			slave.stop()
		}
		said := &testlog.Log{}
		slave.o.Logger = slog.New(slog.NewTextHandler(said, nil))
		if !h.apply(t, slave.dir) {
			t.Fatalf("%s: node %d has no file %s", h.name, at, h.pattern)
		}
		c.write(put("meanwhile", float64(i)))
		c.nodes[at] = slave.again()
		want := "level=ERROR"
		if i < len(healed) {
			want = "level=WARN"
		}
		if text := said.String(); !strings.Contains(text, want) || !strings.Contains(text, "file="+c.nodes[at].dir) {
			t.Fatalf("%s: it says %q, want %s and the file", h.name, text, want)
		}
		within(t, h.name+": it is ready", c.nodes[at].Ready)
		if damage := c.nodes[at].Repairing(); damage != "" {
			t.Fatalf("%s: it is ready and repairs %s", h.name, damage)
		}
		c.write(put(fmt.Sprint("after", i), 1))
		c.same()
		if _, err := os.Stat(filepath.Join(c.nodes[at].dir, "raft", "state.a")); err != nil {
			t.Fatal(err)
		}
	}
}

// A and B acknowledged writes while C was down. B's log is damaged and A is down: B and C must not
// elect a master without these writes. They are all there when A is back.
func TestRepairingNodeGivesNoVote(t *testing.T) {
	c := killable(t, nil)
	c.same()
	a := c.master()
	b, away := c.slaves()[0], c.slaves()[1]
	away.kill()
	for i := range 10 {
		c.write(put(fmt.Sprint("precious", i), float64(i)))
	}
	a.kill()
	b.kill()
	paths, err := filepath.Glob(filepath.Join(b.dir, "raft", "log", "*.log"))
	if err != nil || len(paths) == 0 {
		t.Fatal(paths, err)
	}
	text, err := os.ReadFile(paths[len(paths)-1])
	if err != nil {
		t.Fatal(err)
	}
	end := len(bytes.TrimRight(text, "\x00"))
	text[end-900] ^= 1
	if err := os.WriteFile(paths[len(paths)-1], text, 0o600); err != nil {
		t.Fatal(err)
	}
	for i, n := range c.nodes {
		if n != a {
			c.nodes[i] = n.again()
		}
		if n == b {
			b = c.nodes[i]
		}
	}
	if damage := b.Repairing(); !strings.Contains(damage, filepath.Base(paths[len(paths)-1])) {
		t.Fatalf("of its damage it says %q", damage)
	}
	for range 40 { // many election timeouts
		time.Sleep(options().Election / 10)
		for _, n := range c.nodes {
			if !n.down && n.Status().Role == replica.RoleMaster {
				t.Fatalf("node %s leads without what was acknowledged", n.NodeID())
			}
		}
	}
	b.kill() // the repair survives a restart
	for i, n := range c.nodes {
		if n == b {
			c.nodes[i] = n.again()
			b = c.nodes[i]
		}
	}
	if b.Repairing() == "" || b.Ready() {
		t.Error("after another start it calls itself whole")
	}
	for i, n := range c.nodes {
		if n == a {
			c.nodes[i] = n.again()
		}
	}
	within(t, "it is repaired", func() bool { return b.Repairing() == "" && b.Ready() })
	c.same()
	for _, n := range c.nodes {
		for i := range 10 {
			if v := n.value(fmt.Sprint("precious", i)); v != float64(i) {
				t.Errorf("precious%d is %v", i, v)
			}
		}
	}
}

// Without its votes a node does not start, so that it cannot vote twice.
func TestVotesLostPreventStart(t *testing.T) {
	c := three(t, nil)
	c.fill(5)
	slave := c.slaves()[0]
	slave.stop()
	for _, h := range []harm{{"removed", "state.*", away}, {"flipped", "state.*", flipByte(40)}, {"cut", "state.*", half}} {
		harmed := t.TempDir()
		copyTree(t, slave.dir, harmed)
		h.apply(t, harmed)
		_, err := openNode(t, harmed, slave.o)
		if !errors.Is(err, replica.ErrStateLost) || !strings.Contains(err.Error(), "state.a") || !strings.Contains(err.Error(), "join anew") {
			t.Errorf("votes %s: %v", h.name, err)
		}
		if _, err := replica.Verify(filepath.Join(harmed, "raft")); !errors.Is(err, raftfiles.ErrDamaged) {
			t.Errorf("votes %s: verify says %v", h.name, err)
		}
	}
}

// A damaged snapshot is not sent to slaves; the master takes a new one.
func TestSnapshotDamagedIsReplaced(t *testing.T) {
	c := three(t, often)
	slave := c.slaves()[0]
	slave.stop()
	c.outgrow(slave.state.Applied())
	master := c.master()
	id := master.Status().Snapshot
	within(t, "its snapshot is damaged", func() bool { // a newer one may be replacing it
		return harm{"state", "snapshots/*/state.bin", flipAt(0.5)}.apply(t, master.dir)
	})
	for i, n := range c.nodes {
		if n == slave {
			c.nodes[i] = n.again()
			slave = c.nodes[i]
		}
	}
	c.same()
	within(t, "it is ready", slave.Ready)
	if now := master.Status().Snapshot; now <= id {
		// a new snapshot of the same index is fine too
		t.Logf("the snapshot is of %d, it was of %d", now, id)
	}
}

// TestVotesOfOlderVersionCannotBeCastTwice converts votes of raft.db that a flipped bit may have
// changed.
func TestVotesOfOlderVersionCannotBeCastTwice(t *testing.T) {
	number := func(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }
	for name, tt := range map[string]struct {
		term, voted, last uint64
		want              uint64 // 0: refused
	}{
		"as it was":            {5, 5, 5, 5},
		"has not voted lately": {7, 5, 5, 7},
		"the term lost a bit":  {5, 7, 5, 7},
		"the vote lost a bit":  {7, 3, 6, 7},
		"the term got a bit":   {67, 2, 2, 0},
		"a very great term":    {1<<40 + 2, 2, 2, 0},
		"older than the log":   {2, 2, 6, 0},
		"nothing but the log":  {0, 0, 6, 0},
	} {
		got, err := replica.ConvertVotes(map[string][]byte{"CurrentTerm": number(tt.term), "LastVoteTerm": number(tt.voted),
			"LastVoteCand": []byte("x")}, tt.last)
		if tt.want == 0 {
			if !errors.Is(err, replica.ErrDamaged) || !strings.Contains(err.Error(), "raft.db") {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		if err != nil || !bytes.Equal(got["CurrentTerm"], number(tt.want)) || !bytes.Equal(got["LastVoteTerm"], number(tt.want)) ||
			len(got["LastVoteCand"]) == 0 {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}
