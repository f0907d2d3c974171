package checkpoint

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

const cluster = "00112233445566778899aabbccddeeff"

var quiet = slog.New(slog.DiscardHandler)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err, target error, texts ...string) {
	t.Helper()
	if !errors.Is(err, target) || slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(err.Error(), s) }) {
		t.Fatalf("got %v, want %v with %q", err, target, texts)
	}
}

// faulty is a bucket whose operations a test can intercept.
type faulty struct {
	Bucket
	get    func(name string) error
	create func(do func() error) error
	put    func(name string, do func() error) error
	flip   bool // uploads are corrupted
}

func (f *faulty) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if f.get != nil {
		if err := f.get(name); err != nil {
			return nil, err
		}
	}
	return f.Bucket.Get(ctx, name)
}

func (f *faulty) Create(ctx context.Context, name string, data []byte) error {
	do := func() error { return f.Bucket.Create(ctx, name, data) }
	if f.create != nil {
		return f.create(do)
	}
	return do()
}

func (f *faulty) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	if f.flip {
		r = bytes.NewReader(make([]byte, size))
	}
	do := func() error { return f.Bucket.Put(ctx, name, r, size) }
	if f.put != nil {
		return f.put(name, do)
	}
	return do()
}

// node is a state with a keeper whose cycles the test runs.
type node struct {
	saver
	t      *testing.T
	bucket *faulty
	log    testHost
}

func newBucket(t *testing.T) Bucket {
	t.Parallel()
	b, err := Dir(t.TempDir())
	must(t, err)
	return b
}

func newNode(t *testing.T, b Bucket, shard, shards int) *node {
	return newNodeOn(t, nil, b, shard, shards)
}

func newNodeOn(t *testing.T, fsys vfs.FS, b Bucket, shard, shards int) *node {
	dir, share := t.TempDir(), protocol.NewShare(shard, shards)
	st, err := state.Open(dir, store.Options{FS: fsys, CacheBytes: 1 << 20, MemTableBytes: 1 << 20, Logger: quiet}, engine.Options{NoSync: true})
	must(t, err)
	t.Cleanup(func() { must(t, st.Close()) })
	must(t, errors.Join(st.Adopt(cluster), st.SetShare(share)))
	n := &node{t: t, bucket: &faulty{Bucket: b}}
	n.Keeper = New(Options{Bucket: n.bucket, Every: time.Nanosecond, Logger: quiet}, st, dir, share)
	n.trim = func(context.Context, uint64) error { return nil }
	return n
}

const subjects = 20

// advance applies a fixed log up to an index: a split table, and then a day of it in each entry.
func (n *node) advance(to uint64) *node {
	n.t.Helper()
	for index := n.state.Applied() + 1; index <= to; index++ {
		w := &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "px", Placement: protocol.PlacementSplit,
			Indicators: []protocol.Indicator{{ID: "close"}}}}}}
		if index > 1 {
			w = &protocol.Write{Put: &protocol.Put{IDs: []string{"close"}}}
			for i := range subjects {
				w.Put.Reports = append(w.Put.Reports, protocol.Report{Subject: fmt.Sprint("s", i),
					ReportDate: int64(index) * protocol.SecondsPerDay, Values: []float64{float64(i)}})
			}
		}
		outcomes, err := n.state.Apply(index, []*protocol.Write{w})
		must(n.t, errors.Join(append(outcomes, err)...))
	}
	return n
}

// saveAt runs a cycle at each index.
func (n *node) saveAt(indexes ...uint64) *node {
	n.t.Helper()
	for _, index := range indexes {
		must(n.t, n.advance(index).cycle(n.t.Context()))
	}
	return n
}

func (n *node) stored() entries {
	return entriesOf(list(n.t, n.bucket, cluster+"/"), cluster+"/"+n.shardName(n.shard))
}

// wantStored checks the indexes for which the bucket has anything of the node's shard.
func (n *node) wantStored(want ...uint64) {
	n.t.Helper()
	var got []uint64
	for _, e := range n.stored() {
		got = append(got, e.index)
	}
	if !slices.Equal(got, want) {
		n.t.Fatalf("the bucket has %v, want %v", got, want)
	}
}

func (n *node) rows() [32]byte {
	hash, end, err := n.state.ViewRows()
	must(n.t, err)
	defer end()
	sum, _, err := hash(nil)
	must(n.t, err)
	return sum
}

// object returns the name of a file that only the newest checkpoint has.
func (n *node) object() string {
	stored := n.stored()
	older := n.objectsOf(stored[1])
	objects := n.objectsOf(stored[0])
	return objects[slices.IndexFunc(objects, func(o object) bool {
		return o.Size > 10 && !slices.ContainsFunc(older, func(other object) bool { return other.name == o.name })
	})].name
}

func TestAnEmptyNodeLoadsTheNewestCheckpoint(t *testing.T) {
	b := newBucket(t)
	empty := newNode(t, b, 1, 2)
	wantError(t, empty.Recover(t.Context(), cluster, 0), stream.ErrNoCheckpoint, "shard-1-of-2")
	a := newNode(t, b, 1, 2).saveAt(2, 3, 5, 5)
	a.wantStored(5, 3)
	if s := a.Status(); s.Index != 5 || s.Saved != 3 || s.Bytes == 0 || s.Time.IsZero() {
		t.Errorf("status %+v", s)
	}
	wantError(t, empty.Recover(t.Context(), cluster, 6), stream.ErrNoCheckpoint, "index 6")
	wantError(t, newNode(t, b, 0, 2).Recover(t.Context(), cluster, 0), stream.ErrNoCheckpoint)
	_, id := empty.state.Identity()
	must(t, empty.Recover(t.Context(), cluster, 5))
	if _, now := empty.state.Identity(); empty.state.Applied() != 5 || now != id || empty.advance(6).rows() != a.advance(6).rows() {
		t.Error("the recovered node differs")
	}
	if left, _ := os.ReadDir(empty.scratch); len(left) > 0 {
		t.Errorf("temporary files are left: %v", left)
	}
}

func TestTheLogIsKeptForTwoCheckpointsOfEveryShard(t *testing.T) {
	b := newBucket(t)
	first, second := newNode(t, b, 0, 2), newNode(t, b, 1, 2)
	var trimmed uint64
	first.trim = func(_ context.Context, before uint64) error {
		trimmed = before
		return nil
	}
	first.saveAt(4, 6)
	for _, step := range []struct{ save, want uint64 }{{2, 0}, {3, 2}, {7, 3}, {8, 4}} {
		second.saveAt(step.save)
		if first.saveAt(6); trimmed != step.want {
			t.Fatalf("after a checkpoint at %d, the log begins at %d, want %d", step.save, trimmed, step.want)
		}
	}
}

func TestADamagedCheckpointIsNamedSkippedAndReplaced(t *testing.T) {
	edit := func(old, replacement string) func(*node) string {
		return func(n *node) string {
			name := n.stored()[0].objects[0]
			write(n.t, n.bucket, name, bytes.Replace(read(n.t, n.bucket, name), []byte(old), []byte(replacement), 1))
			return name
		}
	}
	change := func(how func([]byte) []byte) func(*node) string {
		return func(n *node) string {
			name := n.object()
			write(n.t, n.bucket, name, how(read(n.t, n.bucket, name)))
			return name
		}
	}
	for says, damage := range map[string]func(*node) string{
		"SHA-256": change(func(data []byte) []byte { data[9] ^= 1; return data }),
		"size":    change(func(data []byte) []byte { return data[1:] }),
		"missing": func(n *node) string {
			name := n.object()
			must(n.t, n.bucket.Delete(n.t.Context(), name))
			return name
		},
		"not a manifest": edit("{", "["),
		"list of files":  edit(`"name": "`, `"name": "../`),
		"of cluster":     edit(`"cluster": "0`, `"cluster": "1`),
	} {
		t.Run(says, func(t *testing.T) {
			b := newBucket(t)
			a, empty := newNode(t, b, 0, 1).saveAt(2, 3), newNode(t, b, 0, 1)
			name, target := damage(a), stream.ErrDamaged
			if says == "of cluster" {
				target = stream.ErrForeign
			}
			wantError(t, empty.Recover(t.Context(), cluster, 3), target, "checkpoint 3", name, says)
			must(t, empty.Recover(t.Context(), cluster, 2))
			if floor := a.floor(cluster, list(t, b, cluster+"/"), minKeep); empty.state.Applied() != 2 || floor != 0 {
				t.Fatalf("recovered index %d; the log may be trimmed before %d", empty.state.Applied(), floor)
			}
			a.saveAt(3)
			must(t, empty.Recover(t.Context(), cluster, 3))
			if a.stored().intact(2) == nil || empty.rows() != a.rows() {
				t.Error("the checkpoint was not replaced")
			}
		})
	}
}

func TestANewerFormatIsNotDamage(t *testing.T) {
	a := newNode(t, newBucket(t), 0, 1).saveAt(2)
	write(t, a.bucket, a.stored()[0].objects[0], []byte(`{"format": 3, "files": {}}`))
	wantError(t, a.Recover(t.Context(), cluster, 0), stream.ErrNewer, "format 3")
	if err := a.Recover(t.Context(), cluster, 0); strings.Contains(err.Error(), "restore") {
		t.Errorf("the advice is destructive: %v", err)
	}
	if a.stored()[0].damaged {
		t.Error("it was marked as damaged")
	}
}

func TestOutagesAndPruningAreNotDamage(t *testing.T) {
	b := newBucket(t)
	a, empty := newNode(t, b, 0, 1).saveAt(2, 3), newNode(t, b, 0, 1)
	file, down := a.object(), errors.New("the bucket is down")
	for _, want := range []error{down, errPruned} {
		empty.bucket.get = func(name string) error {
			switch {
			case name != file:
				return nil
			case errors.Is(want, down):
				return down
			}
			return a.deleteAll(t.Context(), append(a.stored()[0].objects, file))
		}
		err := empty.Recover(t.Context(), cluster, 0)
		if wantError(t, err, want); errors.Is(err, stream.ErrDamaged) || a.stored()[0].damaged || empty.state.Applied() != 0 {
			t.Fatalf("taken for damage: %v", err)
		}
	}
}

func TestOnlyVerifiedUploadsArePublished(t *testing.T) {
	b := newBucket(t)
	a, rival := newNode(t, b, 0, 1).advance(2), newNode(t, b, 0, 1)
	a.bucket.flip = true
	wantError(t, a.cycle(t.Context()), stream.ErrDamaged, "SHA-256")
	a.wantStored()
	a.bucket.flip = false

	a.bucket.create = func(do func() error) error { return errors.Join(do(), do()) } // the first response is lost
	a.saveAt(2)
	must(t, rival.Recover(t.Context(), cluster, 2))

	a.bucket.create = func(do func() error) error {
		held, err := rival.acquire(t.Context(), uploadSuffix, nil)
		must(t, err)
		defer held.end(t.Context(), false)
		must(t, rival.advance(3).save(t.Context(), cluster, held))
		return do()
	}
	a.saveAt(3)
	if objects := a.stored()[0].objects; len(objects) != 1 || a.Status().Saved != 1 {
		t.Errorf("after a lost race: %q, %+v", objects, a.Status())
	}
	must(t, a.Recover(t.Context(), cluster, 3))
}

// damagingLinks damages each data file as a checkpoint links it. Any earlier, a compaction could
// replace the file.
type damagingLinks struct{ vfs.FS }

func (d damagingLinks) Link(from, to string) error {
	if err := d.FS.Link(from, to); err != nil || filepath.Ext(to) != ".sst" {
		return err
	}
	f, err := os.OpenFile(to, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt([]byte("damage"), 20)
	return errors.Join(err, f.Close())
}

func TestLocalDamageIsNotUploaded(t *testing.T) {
	a := newNodeOn(t, damagingLinks{vfs.Default}, newBucket(t), 0, 1).advance(3)
	must(t, a.state.SetMember()) // flushes
	wantError(t, a.cycle(t.Context()), store.ErrDamaged)
	a.wantStored()
}

func TestANodeWaitsForItsIntervalAndForOtherUploads(t *testing.T) {
	b := newBucket(t)
	newNode(t, b, 0, 1).saveAt(2)
	n := newNode(t, b, 0, 1)
	n.o.Every = time.Hour
	n.saveAt(4).wantStored(2)
	n.since = n.since.Add(-time.Hour)
	write(t, b, cluster+"/shard-0-of-1/"+indexName(3)+"-OTHER/file", nil)
	n.saveAt(4).wantStored(3, 2)
	n.progressed, n.wanted = n.progressed.Add(-time.Hour), n.wanted.Add(-time.Hour)
	n.saveAt(4, 5).wantStored(4, 3, 2)
	n.since = n.since.Add(-time.Hour)
	n.saveAt(5).wantStored(5, 4)
}

func TestRunReportsFailuresUntilTheyEnd(t *testing.T) {
	b := newBucket(t)
	n, root := newNode(t, b, 0, 1).advance(2), fmt.Sprint(b)
	n.o.Every = 4 * time.Millisecond
	must(t, os.Remove(root))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		n.Run(ctx, n.trim)
	}()
	defer func() { cancel(); <-ended }()
	wait.Until(t, "a failure", func() bool { s := n.Status(); return s.Err != nil && s.Failed > 0 })
	must(t, os.Mkdir(root, 0o700))
	wait.Until(t, "a checkpoint", func() bool { s := n.Status(); return s.Err == nil && s.Index == 2 })
}

func TestAStagedBackupStaysWhileTheLogNeedsIt(t *testing.T) {
	b := newBucket(t)
	whole := filepath.Join(t.TempDir(), "whole")
	must(t, newNode(t, b, 0, 1).advance(3).state.Checkpoint(whole))
	nodes := []*node{newNode(t, b, 0, 2), newNode(t, b, 1, 2)}
	name, err := nodes[1].Stage(t.Context(), whole)
	must(t, err)
	write(t, b, cluster+"/staged/20010101T000000Z-ABANDONED/file", nil)
	nodes[0].saveAt(0)
	for shard, n := range nodes {
		must(t, n.Install(t.Context(), name, 10))
		if n.state.Applied() != 10 || n.rows() != newNode(t, b, shard, 2).advance(3).rows() {
			t.Fatalf("shard %d has other rows, at index %d", shard, n.state.Applied())
		}
	}
	for _, index := range []uint64{10, 11, 12} {
		if len(list(t, b, cluster+"/staged/"+name+"/")) == 0 {
			t.Fatalf("it was deleted before index %d", index)
		}
		nodes[0].saveAt(index)
		nodes[1].saveAt(index)
	}
	if left := list(t, b, cluster+"/staged/"); len(left) > 0 {
		t.Errorf("%q are left", left)
	}
	wantError(t, nodes[0].Install(t.Context(), name, 10), fs.ErrNotExist)
	wantError(t, nodes[0].Install(t.Context(), "..", 10), stream.ErrDamaged)
}
