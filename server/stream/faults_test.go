package stream_test

import (
	"encoding/binary"
	"encoding/hex"
	"flag"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	js "github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

// Offsets in a record, as DESIGN.md gives them.
const atChecksum, atVersion, atKind, atLevel, atCluster, atNonce, atBase, atChain, atPayload = 4, 8, 9, 10, 14, 30, 54, 62, 78

func reseal(record []byte) []byte {
	binary.BigEndian.PutUint32(record[atChecksum:], crc32.Checksum(record[atVersion:], crc32.MakeTable(crc32.Castagnoli)))
	return record
}

func TestABadRecordStopsNodesBeforeIt(t *testing.T) {
	t.Parallel()
	add := func(at int, delta byte) func([]byte) []byte {
		return func(r []byte) []byte {
			r[at] += delta
			return reseal(r)
		}
	}
	for title, c := range map[string]struct {
		change func(record []byte) []byte
		is     error
		says   string
	}{
		"a flipped bit":    {func(r []byte) []byte { r[len(r)-1] ^= 1; return r }, stream.ErrDamaged, "wrong checksum"},
		"a flipped format": {func(r []byte) []byte { r[atVersion] ^= 2; return r }, stream.ErrDamaged, "wrong checksum"},
		"a short header":   {func(r []byte) []byte { return reseal(r[:atNonce]) }, stream.ErrDamaged, "header"},
		"a short payload":  {func(r []byte) []byte { return reseal(r[:atPayload+3]) }, stream.ErrDamaged, "cannot be decoded"},
		"a newer format":   {add(atVersion, 1), stream.ErrNewer, "upgrade"},
		"a newer kind":     {add(atKind, 50), stream.ErrNewer, "upgrade"},
		"a newer write":    {add(atLevel, 1), stream.ErrNewer, "write level"},
		"a newer field":    {func(r []byte) []byte { return reseal(append(r[:atPayload], 0x95, 0, 0xc0, 0xc0, 0xc0, 1)) }, stream.ErrNewer, "upgrade"},
		"another cluster":  {add(atCluster, 1), stream.ErrForeign, "belongs to cluster"},
		"another program":  {func([]byte) []byte { return []byte("hello") }, stream.ErrForeign, "not a Kamaitachi record"},
		"another history":  {add(atChain, 1), stream.ErrRecreated, "another history"},
		"a longer history": {add(atBase+7, 9), stream.ErrRecreated, "another history"},
	} {
		t.Run(title, func(t *testing.T) {
			w := trial(t)
			n := w.filled(stream.Options{})
			last, err := w.admin().GetMsg(t.Context(), 5)
			w.must(err)
			_, err = w.newDriver().Append(t.Context(), c.change(last.Data))
			w.must(err)
			w.wantError(n.failure(), c.is, "record 6", c.says, name)
			if applied := n.state.Applied(); applied != 5 {
				t.Errorf("the node stopped at index %d", applied)
			}
			w.wantError(w.failure("", stream.Options{}), c.is, "record 6", c.says)
		})
	}
}

func TestATrimmedStreamWithoutCheckpointsIsAnError(t *testing.T) {
	w := trial(t)
	behind := w.filled(stream.Options{})
	behind.close()
	current := w.open("", stream.Options{})
	current.write(put("a", 1))
	last := current.write(put("b", 1))
	current.close()
	w.must(w.admin().Purge(t.Context(), js.WithPurgeSequence(last)))
	w.wantError(w.failure(behind.dir, stream.Options{}), stream.ErrTrimmed, "needs record 6", "checkpoint.location")
	w.wantError(w.failure("", stream.Options{}), stream.ErrTrimmed, "needs record 1")
	w.must(w.admin().Purge(t.Context()))
	w.wantError(w.failure("", stream.Options{}), stream.ErrTrimmed, "all its 7 records")
	w.open(current.dir, stream.Options{}).write(put("c", 1)) // it lacks nothing
}

func TestARecreatedStreamIsAnError(t *testing.T) {
	w := trial(t)
	stopped := w.filled(stream.Options{})
	stopped.close()
	running := w.open("", stream.Options{Timeout: hasty})
	w.must(w.nats.JetStream().DeleteStream(t.Context(), name))
	w.wantError(running.failure(), stream.ErrRecreated, "does not exist", "has applied 5")
	w.wantError(w.failure(stopped.dir, stream.Options{}), stream.ErrRecreated, "does not exist")
	if _, err := w.nats.JetStream().Stream(t.Context(), name); err == nil {
		t.Fatal("a node with data created the stream again")
	}

	unaware := w.filled(stream.Options{}) // of a new cluster
	w.driver.Timeout = time.Second
	old := w.newDriver()
	wait.Until(t, "a driver knows the stream", func() bool {
		_, _, err := old.Bounds(t.Context())
		return err == nil
	})
	w.driver.Timeout = patient
	w.wantError(w.failure(stopped.dir, stream.Options{}), stream.ErrForeign, "deleted and created again")
	w.must(w.nats.JetStream().DeleteStream(t.Context(), name))
	third := w.filled(stream.Options{})
	_, err := old.Append(t.Context(), []byte("stray"))
	w.wantError(err, stream.ErrNotStored)
	if unaware.Barrier(t.Context()) == nil {
		t.Error("a barrier succeeded on another stream")
	}
	w.wantError(unaware.failure(), stream.ErrRecreated, "its subject was")
	if index := third.write(put("next", 1)); index != 6 {
		t.Errorf("the new stream continues at index %d", index)
	}
}

func TestAStreamThatLostItsEndIsAnError(t *testing.T) {
	w := trial(t)
	behind := w.filled(stream.Options{})
	behind.close()
	old := filepath.Join(t.TempDir(), "old")
	w.nats.Kill(0)
	w.must(os.CopyFS(old, os.DirFS(w.nats.Dir(0))))
	w.nats.Restart(0)
	ahead, running := w.open("", stream.Options{}), w.open("", stream.Options{Timeout: hasty})
	w.must(running.WaitApplied(t.Context(), ahead.write(put("lost", 1))))
	ahead.close()

	w.nats.Kill(0)
	w.must(os.RemoveAll(w.nats.Dir(0)))
	w.must(os.Rename(old, w.nats.Dir(0)))
	w.nats.Restart(0)
	w.wantError(running.failure(), stream.ErrRecreated, "ends at index 5", "has applied 6")
	w.wantError(w.failure(ahead.dir, stream.Options{}), stream.ErrRecreated, "ends at index 5")
	other := w.open(behind.dir, stream.Options{})
	other.write(put("lost", 1)) // the same write, but another record
	other.write(put("more", 1))
	w.wantError(w.failure(ahead.dir, stream.Options{}), stream.ErrRecreated, "record 6 is not the one")
}

func TestAForeignStreamOrDirectoryIsAnError(t *testing.T) {
	w := trial(t)
	ours := w.filled(stream.Options{Shards: 2, Shard: 1})
	ours.close()
	w.wantError(w.failure(ours.dir, stream.Options{Shards: 2}), stream.ErrShards, "holds shard 1 of 2", "reshard by backup and restore")
	w.wantError(w.failure("", stream.Options{Shards: 3}), stream.ErrShards, "has 2 shards", "reshard by backup and restore")
	expected := strings.Repeat("ab", 16)
	w.wantError(w.failure("", stream.Options{Shards: 2, Admit: func(string, string) (string, bool, error) { return expected, false, nil }}),
		stream.ErrForeign, expected)

	admin := w.nats.JetStream()
	for foreign, subject := range map[string]string{"ORDERS": "orders.>", "EVENTS": "events"} {
		_, err := admin.CreateStream(t.Context(), js.StreamConfig{Name: foreign, Subjects: []string{subject}})
		w.must(err)
	}
	_, err := admin.Publish(t.Context(), "events", []byte(`{"id": 1}`))
	w.must(err)
	for foreign, says := range map[string]string{"ORDERS": "orders.>", "EVENTS": "not a Kamaitachi record"} {
		w.driver.Stream = foreign
		w.wantError(w.failure("", stream.Options{}), stream.ErrForeign, foreign, says)
		w.wantError(w.failure(ours.dir, stream.Options{Shards: 2, Shard: 1}), stream.ErrForeign, foreign, says)
	}
}

func TestUnsafeSettingsAreAnError(t *testing.T) {
	w := newWorld(t, natstest.Options{MaxPayload: "1MB"})
	admin := w.nats.JetStream()
	for i, c := range []struct {
		config js.StreamConfig
		trial  bool // allow_unsafe accepts it
		says   string
	}{
		{js.StreamConfig{}, true, "replicas is 1"},
		{js.StreamConfig{}, true, "max_payload of the server is 1048576"},
		{js.StreamConfig{Storage: js.MemoryStorage}, true, "storage is memory"},
		{js.StreamConfig{PersistMode: js.AsyncPersistMode}, true, "persist_mode"},
		{js.StreamConfig{MaxMsgSize: 512 << 10}, true, "max_msg_size"},
		{js.StreamConfig{MaxAge: time.Hour}, false, "max_age"},
		{js.StreamConfig{MaxMsgs: 10}, false, "max_msgs"},
		{js.StreamConfig{MaxBytes: 1 << 20}, false, "max_bytes"},
		{js.StreamConfig{MaxMsgsPerSubject: 1}, false, "max_msgs_per_subject"},
		{js.StreamConfig{Retention: js.InterestPolicy}, false, "retention"},
		{js.StreamConfig{NoAck: true}, false, "no_ack"},
		{js.StreamConfig{Duplicates: time.Second}, false, "duplicate_window"},
	} {
		w.driver.Stream, w.driver.AllowUnsafe = fmt.Sprint("S", i), !c.trial
		c.config.Name, c.config.Subjects = w.driver.Stream, []string{w.driver.Stream}
		_, err := admin.CreateStream(t.Context(), c.config)
		w.must(err)
		w.wantError(w.failure("", stream.Options{}), stream.ErrUnsafe, c.says)
		if c.trial {
			w.driver.AllowUnsafe = true
			if risks := w.filled(stream.Options{}).Status().Risks; !strings.Contains(risks, c.says) {
				t.Errorf("the status has the risks %q, want %q", risks, c.says)
			}
		}
	}
	w.driver.Stream, w.driver.Replicas, w.driver.AllowUnsafe = name, 3, true
	w.wantError(w.failure("", stream.Options{}), stream.ErrUnsafe, "need a cluster")
}

func TestSettingsAreWatchedAndAFullStreamRejectsWrites(t *testing.T) {
	w := trial(t)
	n := w.filled(stream.Options{Timeout: hasty})
	admin, config := w.nats.JetStream(), w.admin().CachedInfo().Config
	config.MaxAge = time.Hour
	_, err := admin.UpdateStream(t.Context(), config)
	w.must(err)
	wait.Until(t, "writes are rejected", func() bool { return n.Writable() != nil })
	w.wantError(n.Writable(), stream.ErrUnsafe, "max_age")
	config.MaxAge, config.MaxMsgs = 0, 6 // with discard new
	_, err = admin.UpdateStream(t.Context(), config)
	w.must(err)
	wait.Until(t, "writes are accepted", func() bool { return n.Writable() == nil })
	n.write(put("last", 1))
	over := put("over", 1)
	_, err = n.Append(t.Context(), &over)
	w.wantError(err, protocol.ErrDiskFull, "nothing was written", "maximum messages", "set checkpoint.location")
}

var update = flag.Bool("update", false, "write the fixture of the current format")

// The fixture has a record in hexadecimal on each line. It must stay readable forever.
func TestRecordsOfFormat1AreApplied(t *testing.T) {
	const fixture = "testdata/format-1.txt"
	w := trial(t)
	if *update {
		last, err := w.filled(stream.Options{Shards: 2}).Hold(t.Context())
		w.must(err)
		var text []byte
		for index := range last {
			m, err := w.admin().GetMsg(t.Context(), index+1)
			w.must(err)
			text = append(hex.AppendEncode(text, m.Data), '\n')
		}
		w.must(os.WriteFile(fixture, text, 0o600))
		w.must(w.nats.JetStream().DeleteStream(t.Context(), name))
	}
	text, err := os.ReadFile(fixture)
	w.must(err)
	d := w.newDriver()
	for i, line := range strings.Fields(string(text)) {
		record, err := hex.DecodeString(line)
		w.must(err)
		if i == 0 {
			w.must(d.Begin(t.Context(), record))
			w.must(d.Begin(t.Context(), []byte("a second genesis")))
			continue
		}
		_, err = d.Append(t.Context(), record)
		w.must(err)
	}
	if n := w.open("", stream.Options{Shards: 2, Shard: 1}); n.state.Applied() != 6 || !n.has("s2", 2) {
		t.Errorf("status %+v", n.Status())
	}
}
