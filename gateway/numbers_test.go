package gateway

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// openDir starts a node on disk.
func openDir(t *testing.T, dir string) *server.Node {
	t.Helper()
	n, err := server.Open(server.Options{Dir: dir, Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler),
		Catalog: []protocol.Table{{Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "a"}}}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n
}

// diskNode starts a node on disk with the subjects s0 to s9, which are numbered from first on.
func diskNode(t *testing.T, dir string, first int) *server.Node {
	t.Helper()
	n, put := openDir(t, dir), &protocol.Put{}
	for i := range 10 {
		i = (i + first) % 10
		put.Reports = append(put.Reports, protocol.Report{Subject: fmt.Sprint("s", i), ReportDate: 1, Values: []float64{float64(i)}})
	}
	if _, err := n.Put(t.Context(), put); err != nil {
		t.Fatal(err)
	}
	return n
}

// straightTo returns a client of a node.
func straightTo(t *testing.T, n *server.Node) *client.Client {
	t.Helper()
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{n.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// Two copies of a node are restored one after the other from data in which each subject has another
// number. Until both are, every second query may meet the other epoch.
func TestNodesAreRestoredOneAfterTheOtherBehindAGateway(t *testing.T) {
	one, two := filepath.Join(t.TempDir(), "one"), filepath.Join(t.TempDir(), "two")
	if err := diskNode(t, one, 0).Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(two, os.DirFS(one)); err != nil {
		t.Fatal(err)
	}
	nodes := []*server.Node{openDir(t, one), openDir(t, two)}
	var saved bytes.Buffer
	if _, err := straightTo(t, diskNode(t, t.TempDir(), 4)).Backup(t.Context(), &saved, nil); err != nil {
		t.Fatal(err)
	}
	c := sdkOf(t, before(t, wire.Limits{}, nodes[0].Addr().String(), nodes[1].Addr().String()))
	ask := func(when string) {
		t.Helper()
		for i := range 50 {
			q := protocol.Snapshot{View: protocol.View{IDs: []string{"a"}}, Subjects: []string{"s3", "s8", fmt.Sprint("s", i%3), "s5"}}
			var r protocol.Result
			if err := c.Snapshot(t.Context(), &q, &r); err != nil || fmt.Sprint(r.Values) != fmt.Sprint([]float64{8, 5, 3, float64(i % 3)}) {
				t.Fatalf("%s: %v, %v", when, r.Values, err)
			}
		}
	}
	ask("before")
	for i, n := range nodes {
		if _, err := straightTo(t, n).Restore(t.Context(), bytes.NewReader(saved.Bytes()), true, nil); err != nil {
			t.Fatal(err)
		}
		ask(fmt.Sprint("with ", i+1, " restored"))
	}
	if nodes[0].Engine().Epoch() == nodes[1].Engine().Epoch() {
		t.Error("both restores began the same epoch: this says little")
	}
}

// TestNumbersPassThroughAGatewayAndEndWithARestore asks a list directly and through a gateway
// while what the numbers mean changes. A query that takes two attempts had sent numbers.
func TestNumbersPassThroughAGatewayAndEndWithARestore(t *testing.T) {
	n := diskNode(t, t.TempDir(), 0)
	g := before(t, wire.Limits{}, n.Addr().String())
	straight := straightTo(t, n)
	var saved bytes.Buffer
	if _, err := straight.Backup(t.Context(), &saved, nil); err != nil {
		t.Fatal(err)
	}
	epoch := n.Engine().Epoch()
	for name, addr := range map[string]string{"node": n.Addr().String(), "gateway": g.Addr().String()} {
		t.Run(name, func(t *testing.T) {
			var attempts atomic.Int64
			c, err := client.Connect(t.Context(), client.Options{Addresses: []string{addr}, Pool: client.Pool{Conns: 1},
				OnRequest: func(_ context.Context, s client.RequestStats) { attempts.Store(int64(s.Attempts)) }})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			ask := func(what string, tries int64, want ...float64) {
				t.Helper()
				var r protocol.Result
				q := protocol.Snapshot{View: protocol.View{IDs: []string{"a"}}, Subjects: []string{"s3", "s8", "s5", "s1"}}
				if err := c.Snapshot(t.Context(), &q, &r); err != nil || fmt.Sprint(r.Values) != fmt.Sprint(want) || attempts.Load() != tries {
					t.Errorf("%s: %v after %d attempts, %v; want %v after %d", what, r.Values, attempts.Load(), err, want, tries)
				}
			}
			ask("by key", 1, 8, 5, 3, 1)
			ask("by number", 1, 8, 5, 3, 1)
			if _, err := straight.Rename(t.Context(), &protocol.Rename{From: "s8", To: "other"}); err != nil {
				t.Fatal(err)
			}
			ask("by a former key, which has no number", 2, 8, 5, 3, 1)
			ask("again", 1, 8, 5, 3, 1)
			if _, err := straight.Rename(t.Context(), &protocol.Rename{From: "other", To: "s8"}); err != nil {
				t.Fatal(err)
			}
			ask("after it has its key again", 1, 8, 5, 3, 1)
			if _, err := straight.Restore(t.Context(), bytes.NewReader(saved.Bytes()), true, nil); err != nil {
				t.Fatal(err)
			}
			if now := n.Engine().Epoch(); now == epoch || now == 0 {
				t.Errorf("the epoch is %x after a restore, and was %x", now, epoch)
			}
			epoch = n.Engine().Epoch()
			ask("after a restore", 2, 8, 5, 3, 1)
			ask("and again", 1, 8, 5, 3, 1)
		})
	}
}
