package disktest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// smallMiB is the size of a node's file system in MiB.
const smallMiB = "96"

// endsWithin bounds the time from SIGTERM to the end of a node on a busy machine.
const endsWithin = 45 * time.Second

// ledger has the acknowledged values by subject.
type ledger struct {
	mu     sync.Mutex
	values map[string]float64
}

func (l *ledger) note(subject string, value float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.values == nil {
		l.values = map[string]float64{}
	}
	l.values[subject] = value
}

// copy returns what was acknowledged so far.
func (l *ledger) copy() *ledger {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &ledger{values: maps.Clone(l.values)}
}

// holds checks that a node returns every acknowledged value.
func (l *ledger) holds(t *testing.T, n *clustertest.Node) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	for subject, value := range l.values {
		status, body := read(n, subject)
		if status != 200 || !strings.Contains(body, fmt.Sprintf(":[%v]", value)) && !strings.Contains(body, fmt.Sprintf(":[%v,", value)) {
			t.Errorf("%s shows %d %s for %s, %v was acknowledged", n.Name, status, body, subject, value)
		}
	}
}

// save writes a value through a node's JSON endpoints. It returns the status and the answer.
func save(n *clustertest.Node, l *ledger, subject string, value float64) (status int, body string) {
	status, body = n.Post("/data/v1/save?id=1", fmt.Sprintf(`{"id":%q,"data":{"1672502400":[%v]}}`, subject, value))
	if status == http.StatusOK {
		l.note(subject, value)
	}
	return status, body
}

// read reads a subject through a node's JSON endpoints. It returns the status and the answer.
func read(n *clustertest.Node, subject string) (status int, body string) {
	return n.Get("/data/v1/get/" + subject + "?tableId=1")
}

// put writes a value through the SDK.
func put(ctx context.Context, sdk *client.Client, l *ledger, subject string, value float64) error {
	ctx, cancel := context.WithTimeout(ctx, clustertest.Timeout)
	defer cancel()
	_, err := sdk.Put(ctx, &protocol.Put{Reports: []protocol.Report{{Subject: subject,
		ReportDate: 1_672_502_400, Values: []float64{value}}}, IDs: []string{"1001"}})
	if err == nil {
		l.note(subject, value)
	}
	return err
}

// full reports whether a node is ready, and says in its checks, metrics and log that its disk is
// full.
func full(n *clustertest.Node) bool {
	if status, _ := n.Get("/readyz"); status != 200 {
		return false
	}
	_, checks := n.Get("/readyz?verbose")
	_, metrics := n.Get("/metrics")
	return strings.Contains(checks, "[!]disk warns: ") && strings.Contains(metrics, "\nkamaitachi_disk_low 1\n") &&
		n.Said("rejecting writes until there is space, still serving reads") > 0
}

// roomy reports whether a node says in its checks and metrics that its disk has room.
func roomy(n *clustertest.Node) bool {
	_, checks := n.Get("/readyz?verbose")
	_, metrics := n.Get("/metrics")
	return strings.Contains(checks, "[+]disk ok") && strings.Contains(metrics, "\nkamaitachi_disk_low 0\n")
}

// terminate sends SIGTERM to a node, and checks that it stops in time with that status.
func terminate(t *testing.T, n *clustertest.Node, want int) {
	t.Helper()
	began := time.Now()
	status, ended := n.Terminate(endsWithin)
	if !ended {
		t.Fatalf("%s was told to end and has not after %v", n.Name, endsWithin)
	}
	if status != want {
		t.Errorf("%s ended with status %d after %v, want %d", n.Name, status, time.Since(began), want)
	}
}

// onSmallDisks puts every node of a new cluster on a small file system, and returns the roots.
func onSmallDisks(t *testing.T, o clustertest.Options) (c *clustertest.Cluster, roots []string) {
	t.Helper()
	for range max(o.Nodes, 1) {
		roots = append(roots, faultfs.Small(t, smallMiB))
	}
	c = clustertest.New(t, o)
	for i, n := range c.Nodes {
		n.Dir = filepath.Join(roots[i], "data")
	}
	return c, roots
}

var errNotFull = errors.New("it was taken")

// refusesForSpace returns an error unless a write fails with the code of a full disk.
func refusesForSpace(ctx context.Context, sdk *client.Client, l *ledger, subject string) error {
	err := put(ctx, sdk, l, subject, 1)
	if err == nil {
		return errNotFull
	}
	if !errors.Is(err, protocol.ErrDiskFull) {
		return err
	}
	return nil
}
