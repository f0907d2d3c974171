package replica

import (
	"errors"
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
	"github.com/kamaitachi/kamaitachi/server/disk"
)

// refusing returns a transport whose peer refuses every entry, like a slave that lacks the previous
// one.
func refusing(t *testing.T) keptTransport {
	t.Helper()
	transport, err := raft.NewTCPTransport("127.0.0.1:0", nil, transportPool, transportTimeout, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	t.Cleanup(func() {
		close(ended)
		if err := transport.Close(); err != nil {
			t.Error(err)
		}
	})
	go func() {
		for {
			select {
			case rpc := <-transport.Consumer():
				rpc.Respond(&raft.AppendEntriesResponse{Success: false}, nil)
			case <-ended:
				return
			}
		}
	}()
	return keptTransport{NetworkTransport: transport, commits: &commits{}, acks: &acks{},
		target: func(_ raft.ServerID, address raft.ServerAddress) raft.ServerAddress { return address }}
}

// See hashicorp/raft issue 612 and pipeline.go.
func TestPipelineSenderNeverWaitsForReader(t *testing.T) {
	slave, master := refusing(t), refusing(t)
	p, err := master.AppendEntriesPipeline("slave", slave.LocalAddr())
	if err != nil {
		t.Fatal(err)
	}
	sent := make(chan error)
	go func() {
		var err error
		for i := 0; i < 10 && err == nil; i++ { // without reading the answers
			_, err = p.AppendEntries(&raft.AppendEntriesRequest{Term: uint64(i)}, &raft.AppendEntriesResponse{})
		}
		sent <- err
	}()
	select {
	case err := <-sent:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(time.Minute):
		t.Error("the sender is stuck")
	}
	for i := range 10 {
		if f := <-p.Consumer(); f.Request().Term != uint64(i) || f.Response().Success {
			t.Errorf("answer %d is %+v to %+v", i, f.Response(), f.Request())
		}
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
}

// A master whose write waits for space is stuck. Its pipelines must be silent as well, or the
// slaves would wait for it for ever.
func TestPipelineIsSilentWhileAWriteWaitsForSpace(t *testing.T) {
	dir := faultfs.Small(t, "64")
	d, err := disk.Open(disk.Options{Dir: dir, Every: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	slave, master := refusing(t), refusing(t)
	master.disk = d
	p, err := master.AppendEntriesPipeline("slave", slave.LocalAddr())
	if err != nil {
		t.Fatal(err)
	}
	send := func() error {
		_, err := p.AppendEntries(&raft.AppendEntriesRequest{Term: 1}, &raft.AppendEntriesResponse{})
		return err
	}
	if err := send(); err != nil {
		t.Fatal(err)
	}
	log, err := d.Guard(vfs.Default).Create(filepath.Join(dir, "1.log"), vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	faultfs.Fill(t, dir, 0)
	written := make(chan error, 1)
	go func() {
		_, err := log.Write(make([]byte, 1<<20))
		written <- err
	}()
	for began := time.Now(); d.Stuck() <= stuckFor; time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("no write waits for space")
		}
	}
	if err := send(); !errors.Is(err, disk.ErrFull) {
		t.Errorf("it sends: %v", err)
	}
	faultfs.Empty(t, dir)
	if err := errors.Join(<-written, send(), log.Close(), p.Close(), d.Close()); err != nil {
		t.Error(err)
	}
}
