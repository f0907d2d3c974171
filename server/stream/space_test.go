package stream_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	js "github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/stream"
	"github.com/kamaitachi/kamaitachi/server/stream/checkpoint"
	"github.com/kamaitachi/kamaitachi/server/stream/jetstream"
)

const mebibyte = 1 << 20

// switched is a bucket whose uploads can fail.
type switched struct {
	checkpoint.Bucket
	dir  string
	down atomic.Bool
}

func (s *switched) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	if s.down.Load() {
		return errors.New("the bucket is down")
	}
	return s.Bucket.Put(ctx, name, r, size)
}

func (w *world) newBucket() *switched {
	dir := w.TempDir()
	b, err := checkpoint.Dir(dir)
	w.must(err)
	return &switched{Bucket: b, dir: dir}
}

// serveWithBucket returns two shards that save no checkpoint by time.
func (w *world) serveWithBucket(b checkpoint.Bucket, timeout time.Duration) []*server.Node {
	nodes, _ := w.serveTwoShards(func(all []server.Options) {
		for _, o := range all {
			o.Stream.Timeout, o.Stream.Checkpoints = timeout, checkpoint.Options{Bucket: b, Every: time.Hour}
		}
	})
	return nodes
}

// bulky returns a write of about 100 KB.
func bulky() *protocol.Put {
	p := &protocol.Put{}
	for i := range 500 {
		p.Reports = append(p.Reports, protocol.Report{Subject: fmt.Sprintf("%0180d", i), Values: []float64{rand.Float64()}})
	}
	return p
}

func (w *world) stat(n *server.Node, name string) float64 {
	stats, err := n.Stats(w.Context())
	w.must(err)
	return stats[slices.IndexFunc(stats, func(s protocol.Stat) bool { return s.Name == name })].Number
}

// fill writes until a write fails.
func (w *world) fill(n *server.Node) (err error) {
	for i := 0; i < 100 && err == nil; i++ {
		_, err = n.Put(w.Context(), bulky())
	}
	return err
}

func account(limits string) natstest.Options {
	return natstest.Options{Config: "accounts { A { jetstream { " + limits + " }, users: [{user: ann, password: s}] } }\nno_auth_user: ann"}
}

func TestAFullStreamRecovers(t *testing.T) {
	for limit, o := range map[string]natstest.Options{
		"maximum bytes":  {Servers: 3, JetStream: "max_file_store: 2MB"},
		"max_file_store": {JetStream: "max_file_store: 1MB"},
		"NATS account":   account("max_file: 1MB"),
	} {
		t.Run(limit, func(t *testing.T) {
			w := newWorld(t, o)
			if o.Servers == 3 {
				w.driver.MaxBytes = mebibyte
			}
			b := w.newBucket()
			b.down.Store(true)
			nodes := w.serveWithBucket(b, 4*time.Second)
			w.wantError(w.fill(nodes[0]), protocol.ErrDiskFull, "nothing was written", "the stream is full", limit)
			for _, n := range nodes { // the second has written nothing
				wait.Until(t, "the node reports it", func() bool { return w.stat(n, "stream_full") == 1 })
				if c, err := n.Cluster(t.Context()); err != nil || !strings.Contains(c.Problem, "the stream is full") {
					t.Errorf("status %+v: %v", c, err)
				}
				w.must(n.Barrier(t.Context()))
			}
			b.down.Store(false)
			for _, n := range nodes {
				wait.Until(t, "there is room", func() bool { return w.stat(n, "stream_full")+w.stat(n, "stream_unusable") == 0 })
			}
			index := w.mustPut(nodes[0], bulky())
			empty := w.serverOptions()
			empty.Stream.Shard, empty.Stream.Shards, empty.Stream.Checkpoints.Bucket = 1, 2, b
			if n := w.serve(empty)[0]; n.Applied() < index || w.stat(n, "stream_first_index") <= 1 {
				t.Errorf("an empty node has reached index %d of %d", n.Applied(), index)
			}
		})
	}
}

func (w *world) mustPut(n *server.Node, p *protocol.Put) uint64 {
	w.Helper()
	index, err := n.Put(w.Context(), p)
	w.must(err)
	return index
}

func (w *world) awaitCheckpoints(nodes []*server.Node, index uint64) {
	w.Helper()
	for _, n := range nodes {
		wait.Until(w, fmt.Sprint("a checkpoint includes record ", index), func() bool { return w.stat(n, "checkpoint_index") >= float64(index) })
	}
}

// wantRoom checks that a stream of one mebibyte gains room, and that each shard keeps a second
// usable checkpoint.
func (w *world) wantRoom(n *server.Node, b *switched) {
	w.Helper()
	wait.Until(w, "a fifth is free", func() bool { return n.Barrier(w.Context()) == nil && w.stat(n, "stream_bytes") < 0.8*mebibyte })
	if sole, _ := filepath.Glob(filepath.Join(b.dir, "*", "*", "*.verified")); len(sole) > 0 || w.stat(n, "stream_limit_bytes") != mebibyte {
		w.Fatalf("sole checkpoints %q, limit %v", sole, w.stat(n, "stream_limit_bytes"))
	}
}

func TestAStreamIsTrimmedBeforeItIsFull(t *testing.T) {
	w := trial(t)
	w.driver.MaxBytes = mebibyte
	b := w.newBucket()
	nodes := w.serveWithBucket(b, 4*time.Second)
	var written []uint64
	for i := range 25 {
		written = append(written, w.mustPut(nodes[0], bulky()))
		if i >= 2 { // three writes exceed a quarter of the limit
			w.awaitCheckpoints(nodes, written[i-2])
		}
		w.wantRoom(nodes[0], b)
	}
}

// The records after the second newest checkpoint must stay, and another checkpoint needs a record.
func TestABurstThatOutrunsCheckpointsIsTrimmedAfterTheNextWrite(t *testing.T) {
	w := trial(t)
	w.driver.MaxBytes = mebibyte
	b := w.newBucket()
	b.down.Store(true)
	nodes := w.serveWithBucket(b, 4*time.Second)
	var last uint64
	for range 9 { // 85 % of the limit
		last = w.mustPut(nodes[0], bulky())
	}
	b.down.Store(false)
	w.awaitCheckpoints(nodes, last)
	w.mustPut(nodes[0], put("s", 1).Put)
	w.wantRoom(nodes[0], b)
}

func TestWritesWaitForAQuickTrim(t *testing.T) {
	w := trial(t)
	w.driver.MaxBytes = 4 * mebibyte
	w.must(w.fill(w.serveWithBucket(w.newBucket(), patient)[0]))
}

func TestFullServersWithoutALeaderAreExplained(t *testing.T) {
	w := newWorld(t, natstest.Options{Servers: 3, JetStream: "max_file_store: 1MB"})
	w.driver.Timeout = 2 * time.Second
	n := w.filled(stream.Options{Timeout: 2 * time.Second})
	if warnings := n.Status().Warnings; !strings.Contains(warnings, "jetstream.max_bytes") {
		t.Errorf("the warnings are %q", warnings)
	}
	write := func() error {
		_, err := n.Append(t.Context(), &protocol.Write{Put: bulky()})
		return err
	}
	wait.Until(t, "the remedy is named", func() bool { return strings.Contains(fmt.Sprint(write()), "set jetstream.max_bytes") })
	t.Log(n.Status().Problem)
	w.nats.SetJetStream("max_file_store: 8MB")
	for i := range 3 {
		w.nats.Restart(i)
	}
	wait.Until(t, "writes resume", func() bool { return write() == nil })
	wait.Until(t, "the problem is gone", func() bool { return n.Status().Problem == nil })
}

func TestMaxBytesOfAnExistingStreamNeverRemovesRecords(t *testing.T) {
	w := trial(t)
	n := w.filled(stream.Options{})
	var last uint64
	for range 15 {
		last = n.write(protocol.Write{Put: bulky()})
	}
	w.driver.MaxBytes = mebibyte
	d := w.newDriver().(*jetstream.Driver)
	if err := d.Resize(t.Context()); err == nil || w.admin().CachedInfo().State.FirstSeq != 1 || d.Info().Space.Limit != mebibyte {
		t.Fatalf("a limit below the size: %v, %+v", err, d.Info())
	}
	n.close()
	s := w.admin()
	for _, limit := range []int64{mebibyte, 2 * mebibyte} {
		w.driver.MaxBytes = limit
		n = w.open(n.dir, stream.Options{Timeout: hasty})
		w.must(d.Trim(t.Context(), last))
		wait.Until(t, "the limit is set", func() bool {
			info, err := s.Info(t.Context())
			return err == nil && info.Config.MaxBytes == limit
		})
		n.close()
	}
}

func TestAnAccountMayRequireMaxBytes(t *testing.T) {
	w := newWorld(t, account("max_file: 8MB, max_bytes_required: true"))
	for limit, says := range map[int64]string{0: "set jetstream.max_bytes", 16 * mebibyte: "lower jetstream.max_bytes"} {
		w.driver.MaxBytes = limit
		if err := w.newDriver().Begin(t.Context(), nil); !strings.Contains(fmt.Sprint(err), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
	w.driver.MaxBytes = 4 * mebibyte
	w.wantSame(w.filled(stream.Options{}), w.open("", stream.Options{}))
}

func TestDenyPurgeIsAWarning(t *testing.T) {
	w := trial(t)
	_, err := w.nats.JetStream().CreateStream(t.Context(), js.StreamConfig{Name: name, Subjects: []string{"log"}, DenyPurge: true})
	w.must(err)
	status := w.filled(stream.Options{}).Status()
	err = w.newDriver().Trim(t.Context(), 2)
	if status.Problem != nil || !strings.Contains(status.Warnings, "deny_purge") || !strings.Contains(fmt.Sprint(err), "deny_purge") {
		t.Errorf("status %+v; trimming: %v", status, err)
	}
}
