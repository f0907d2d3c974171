package checkpoint

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

// testHost is a log whose status the test sets.
type testHost struct{ status stream.Status }

func (t *testHost) Status() stream.Status { return t.status }

// uncompacted is a disk on which compactions wait until the test ends, so that a data file of one
// checkpoint is also in the next.
type uncompacted struct {
	vfs.FS
	ended <-chan struct{}
}

func (u uncompacted) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if category == "pebble-compaction" {
		<-u.ended
	}
	return u.FS.Create(name, category)
}

// sharing returns a node with a log, which has a data file with rows up to index 3.
func sharing(t *testing.T, b Bucket, shard, shards int) *node {
	n := newNodeOn(t, uncompacted{vfs.Default, t.Context().Done()}, b, shard, shards).advance(3)
	must(t, n.state.SetMember()) // flushes
	n.Attach(&n.log)
	return n
}

// dataObject returns the name of a data file of the newest checkpoint.
func (n *node) dataObject() string {
	objects := n.objectsOf(n.stored()[0])
	return objects[slices.IndexFunc(objects, func(o object) bool { return path.Ext(o.file) == ".sst" })].name
}

func (n *node) shared() []string {
	return list(n.t, n.bucket, sharedFolder(cluster, n.shard, n.shards)+"/")
}

// wantTidy checks that an empty node gets this one's rows, and that the bucket has exactly the
// shared files of the manifests.
func (n *node) wantTidy() {
	n.t.Helper()
	empty := newNode(n.t, n.bucket.Bucket, n.shard, n.shards)
	must(n.t, empty.Recover(n.t.Context(), cluster, n.state.Applied()))
	needed := map[string]bool{}
	for _, m := range n.manifests {
		for _, hash := range m.sharedHashes() {
			needed[sharedFolder(cluster, n.shard, n.shards)+"/"+hash] = true
		}
	}
	if got := n.shared(); empty.rows() != n.rows() || !maps.Equal(setOf(got), needed) {
		n.t.Errorf("the rows are equal: %v; the bucket has %q, want %v", empty.rows() == n.rows(), got, needed)
	}
}

// age makes the leases that the node has seen older.
func (n *node) age(by time.Duration) *node {
	for name, l := range n.leases {
		l.at = l.at.Add(-by)
		n.leases[name] = l
	}
	return n
}

// forbidRepeats fails the test if a shared file is uploaded twice. more may reject an upload.
func (n *node) forbidRepeats(more func() error) {
	var sent sync.Map
	n.bucket.put = func(name string, do func() error) error {
		if !strings.Contains(name, "/files/") {
			return do()
		}
		err := more()
		if err == nil {
			err = do()
		}
		if err != nil {
			return err
		}
		if _, again := sent.LoadOrStore(name, true); again {
			n.t.Errorf("%s was uploaded again", name)
		}
		return nil
	}
}

// CheckIncremental saves, prunes and loads checkpoints of two replicas in a bucket.
func CheckIncremental(t *testing.T, b Bucket) {
	a, replica := sharing(t, b, 0, 1), sharing(t, b, 0, 1)
	a.forbidRepeats(func() error { return nil })
	a.saveAt(4, 5, 6).wantStored(6, 5)
	a.wantTidy()
	replica.saveAt(7).wantStored(6, 5) // the first node has precedence
	replica.wanted = replica.wanted.Add(-minGrace)
	replica.saveAt(7).wantTidy() // its files have the same names, and other contents
	replica.saveAt(8).wantTidy()
	if !a.probe(t.Context()) || len(list(t, b, cluster+"/leases/")) > 0 {
		t.Error("the probe failed, or leases are left")
	}
}

func TestCheckpointsShareFiles(t *testing.T) { CheckIncremental(t, newBucket(t)) }

func TestOnlyTheEndOfAGrowingFileIsUploaded(t *testing.T) {
	n, dir := sharing(t, newBucket(t), 0, 1), t.TempDir()
	held, err := n.acquire(t.Context(), uploadSuffix, nil)
	must(t, err)
	defer held.end(t.Context(), false)
	data := bytes.Repeat([]byte("0123456"), partBytes/3)
	for _, size := range []int{2*partBytes + 10, 2*partBytes + 30} {
		must(t, os.WriteFile(filepath.Join(dir, "1.log"), data[:size], 0o600))
		m, out := &manifest{Format: sharedFormat, ID: "id", Cluster: cluster, Shards: 1}, filepath.Join(t.TempDir(), "out")
		must(t, errors.Join(m.addFiles(t.Context(), dir), n.uploadShared(t.Context(), dir, m, nil, held), n.download(t.Context(), out, "", m)))
		if got, _ := os.ReadFile(filepath.Join(out, "1.log")); !m.wellFormed() || !bytes.Equal(got, data[:size]) {
			t.Fatalf("the file differs: %+v", m)
		}
	}
	if got := n.Status().Uploaded; got != 2*partBytes+40 {
		t.Errorf("%d bytes were uploaded", got)
	}
}

func TestADamagedSharedFileIsUploadedAgain(t *testing.T) {
	for _, how := range []string{"audit", "disk", "listing", "load"} {
		t.Run(how, func(t *testing.T) {
			b := newBucket(t)
			n := sharing(t, b, 0, 1).saveAt(4, 5)
			name := n.dataObject()
			intact := read(t, b, name)
			write(t, b, name, make([]byte, len(intact)))
			switch how {
			case "disk":
				n.bucket.get = func(wanted string) error {
					if wanted == name && !bytes.Equal(read(t, b, name), intact) {
						return syscall.EIO
					}
					return nil
				}
			case "listing":
				n.o.Every = time.Hour
				must(t, b.Delete(t.Context(), name))
			case "load":
				n.o.Every = time.Hour
				wantError(t, newNode(t, b, 0, 1).Recover(t.Context(), cluster, 0), stream.ErrDamaged, name)
			}
			n.saveAt(5, 5).wantTidy()
			if !bytes.Equal(read(t, b, name), intact) || n.stored()[0].damaged || how != "load" && n.Status().Damaged == 0 {
				t.Errorf("it was not repaired: %+v", n.Status())
			}
		})
	}
}

func TestAnInterruptedUploadIsKeptAndResumed(t *testing.T) {
	b := newBucket(t)
	n, collector, down := sharing(t, b, 0, 1), newNode(t, b, 0, 1), errors.New("the bucket is down")
	var left atomic.Int64
	n.forbidRepeats(func() error {
		if left.Add(-1) < 0 {
			return down
		}
		return nil
	})
	left.Store(transfers + 1)
	wantError(t, n.cycle(t.Context()), down)
	before := n.shared()
	if collector.saveAt(0).age(2 * minTerm).saveAt(0); len(before) == 0 || !slices.Equal(n.shared(), before) {
		t.Fatalf("of %q, %q are left", before, n.shared())
	}
	left.Store(100)
	n.saver = saver{Keeper: n.Keeper, trim: n.trim} // a restart
	n.bucket.create = func(do func() error) error {
		collector.saveAt(0)
		return do()
	}
	n.saveAt(3).wantTidy()
}

func TestFailedUploadsDoNotPileUp(t *testing.T) {
	b := newBucket(t)
	n := sharing(t, b, 0, 1)
	n.bucket.create = func(func() error) error { return fs.ErrPermission }
	for i := range 3 {
		wantError(t, n.advance(uint64(4+i)).cycle(t.Context()), fs.ErrPermission)
		if n.wantStored(); len(n.shared()) != len(n.leases[n.leaseName(uploadSuffix)].Hashes) {
			t.Fatalf("files of earlier attempts are left: %q", n.shared())
		}
	}
	newNode(t, b, 0, 1).saveAt(0).age(resumeTerms * minTerm).saveAt(0)
	if left := list(t, b, cluster+"/"); len(left) > 0 {
		t.Errorf("an abandoned upload has left %q", left)
	}
}

func TestUploadsAndCollectorsExcludeEachOther(t *testing.T) {
	b := newBucket(t)
	n, other := sharing(t, b, 0, 1), newNode(t, b, 0, 1)
	must(t, other.putJSON(t.Context(), other.leaseName(uploadSuffix), lease{Term: maxTerm}))
	n.saveAt(3).wantStored()
	must(t, other.putJSON(t.Context(), other.leaseName(collectSuffix), lease{Term: maxTerm}))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	reads := 0
	n.bucket.get = func(name string) error {
		if path.Ext(name) == collectSuffix {
			if reads++; reads == 4 { // two surveys, and two looks of the upload
				cancel()
			}
		}
		return nil
	}
	if wantError(t, n.age(maxTerm).cycle(ctx), context.Canceled); len(n.shared()) > 0 {
		t.Error("the upload did not wait")
	}
	n.age(maxTerm).saveAt(3).wantTidy()
}

func TestFilesOfANewerFormatAreKept(t *testing.T) {
	n := sharing(t, newBucket(t), 0, 1).saveAt(3)
	before := n.shared()
	write(t, n.bucket, n.stored()[0].objects[0], []byte(`{"format": 3}`))
	if got := n.saveAt(3).shared(); !slices.Equal(got, before) {
		t.Errorf("of %q, %q are left", before, got)
	}
}

func TestOnlyAFullStreamIsTrimmedUpToVerifiedSoleCheckpoints(t *testing.T) {
	b := newBucket(t)
	n, other := sharing(t, b, 0, 2), sharing(t, b, 1, 2).saveAt(4)
	n.log.status = stream.Status{First: 1, Last: 5, Applied: 5, Info: stream.Info{Space: stream.Space{Bytes: 99, Limit: 100}}}
	if n.saveAt(5, 5); n.trimmed != 0 {
		t.Fatal("a stream with room was trimmed")
	}
	n.log.status.Space.Full = stream.ErrFull
	write(t, b, other.dataObject(), []byte("damage"))
	wantError(t, n.cycle(t.Context()), stream.ErrDamaged, "checkpoint 4 of shard 1")
	if n.saveAt(5); n.trimmed != 0 {
		t.Fatal("the stream was trimmed up to a damaged checkpoint")
	}
	other.saveAt(4).wantTidy()
	if n.saveAt(5); n.trimmed != 4 {
		t.Errorf("the stream begins at %d", n.trimmed)
	}
}

func TestBucketsWithoutConditionalWritesAreReportedAndUsed(t *testing.T) {
	n := sharing(t, newBucket(t), 0, 1)
	var log bytes.Buffer
	n.o.Logger = slog.New(slog.NewTextHandler(&log, nil))
	if n.probe(t.Context()); log.Len() > 0 {
		t.Errorf("a directory: %s", &log)
	}
	for _, err := range []error{nil, errors.ErrUnsupported} {
		n.bucket.create = func(func() error) error { return err }
		n.probe(t.Context())
	}
	if text := log.String(); !strings.Contains(text, "ignores conditional") || !strings.Contains(text, "rejects conditional") {
		t.Errorf("the log is %s", text)
	}
	n.saveAt(4, 5, 6).wantTidy()
	wantError(t, n.publish(t.Context(), n.stored()[0].objects[0], &manifest{}), ErrExists)
}

var update = flag.Bool("update", false, "write the fixture of the current format, unless it exists")

// Every later version must load the fixtures, and continue from them.
func TestEveryFormatIsLoaded(t *testing.T) {
	for format, index := range map[int]uint64{wholeFormat: 3, sharedFormat: 5} {
		t.Run(fmt.Sprint(format), func(t *testing.T) {
			b, fixture := newBucket(t), filepath.Join("testdata", fmt.Sprint("format-", format))
			if _, err := os.Stat(fixture); err != nil && *update {
				writeFixture(t, fixture)
			}
			must(t, os.CopyFS(fmt.Sprint(b), os.DirFS(fixture)))
			n := newNode(t, b, 1, 2)
			must(t, n.Recover(t.Context(), cluster, index))
			if n.rows() != newNode(t, b, 1, 2).advance(index).rows() {
				t.Error("it has other rows")
			}
			n.Attach(&n.log)
			n.saveAt(index).wanted = time.Now().Add(-minGrace)
			n.saveAt(6, 7).wantStored(7, 6)
			n.wantTidy()
		})
	}
}

// writeFixture saves two checkpoints. The log of the second has parts, although it is small.
func writeFixture(t *testing.T, dir string) {
	b, err := Dir(dir)
	must(t, err)
	n := sharing(t, b, 1, 2).saveAt(4, 5)
	m, folder := n.manifests[5], sharedFolder(cluster, 1, 2)+"/"
	f := &m.Files[slices.IndexFunc(m.Files, func(f file) bool { return path.Ext(f.Name) == ".log" })]
	for data := range slices.Chunk(read(t, b, folder+f.SHA256), int(f.Size/2+1)) {
		part, _ := contentOf(bytes.NewReader(data))
		write(t, b, folder+part.SHA256, data)
		f.Parts = append(f.Parts, part)
	}
	name := n.stored()[0].objects[0]
	must(t, errors.Join(n.deleteAll(t.Context(), []string{name, folder + f.SHA256}), n.publish(t.Context(), name, m)))
}
