package gateway

import (
	"fmt"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// crowded returns a node with many subjects, and a query whose request and reply are both long.
func crowded(t *testing.T) (*server.Node, *protocol.Recent) {
	t.Helper()
	n, put := realNode(t), &protocol.Put{}
	long := &protocol.Recent{View: protocol.View{IDs: []string{"a", "b"}}, Limit: 2}
	for i := range 6_000 { // by name or by number, they take more than maxLoopFrame
		key := fmt.Sprintf("many:%05d", i)
		long.Subjects = append(long.Subjects, key)
		for date := range int64(2) {
			put.Reports = append(put.Reports, protocol.Report{Subject: key, ReportDate: date + 1, Values: []float64{float64(i), float64(date)}})
		}
	}
	if _, err := n.Put(t.Context(), put); err != nil {
		t.Fatal(err)
	}
	return n, long
}

func TestLongRequestsAndRepliesPassUnchanged(t *testing.T) {
	n, long := crowded(t)
	g := before(t, wire.Limits{}, n.Addr().String())
	var want protocol.Result
	if err := straightTo(t, n).Recent(t.Context(), long, &want); err != nil || want.Rows() != 2*len(long.Subjects) {
		t.Fatalf("%d rows, %v", want.Rows(), err)
	}
	var asking sync.WaitGroup
	for range 4 {
		sdk := sdkOf(t, g)
		asking.Go(func() {
			for range 5 {
				var got protocol.Result
				if err := sdk.Recent(t.Context(), long, &got); err != nil {
					t.Error(err)
				} else if !reflect.DeepEqual(got.Subjects, want.Subjects) || !reflect.DeepEqual(got.Values, want.Values) {
					t.Errorf("%d rows differ from those of the node", got.Rows())
				}
			}
		})
	}
	asking.Wait()
	broken := protocol.FinishFrame(append(protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 2, Op: protocol.OpRecent}), make([]byte, 2*maxLoopFrame)...), 0)
	nc := speak(t, g)
	if _, err := nc.Write(broken); err != nil {
		t.Fatal(err)
	}
	if h, _, err := hear(nc); err != nil || h.Code != protocol.CodeProtocol || h.ID != 2 {
		t.Errorf("a long one that is malformed: %+v, %v", h, err)
	}
}

// occupy keeps all workers of a gateway busy until release is called.
func occupy(t *testing.T, g *Gateway) (release func()) {
	t.Helper()
	busy, end := make(chan struct{}), make(chan struct{})
	for range maxprocs.Processors {
		g.workers.Stay()
		if err := g.workers.Do(jobFunc(func() { busy <- struct{}{}; <-end })); err != nil {
			t.Fatal(err)
		}
	}
	for range maxprocs.Processors {
		<-busy
	}
	release = sync.OnceFunc(func() { close(end) })
	t.Cleanup(release)
	return release
}

// jobFunc is an admission.Job.
type jobFunc func()

func (j jobFunc) Compute() { j() }

func TestShortQueriesDoNotWaitForLongOnes(t *testing.T) {
	n, long := crowded(t)
	g := before(t, wire.Limits{}, n.Addr().String())
	sdk := sdkOf(t, g)
	release := occupy(t, g)
	answered := make(chan error, 1)
	go func() {
		var r protocol.Result
		answered <- sdk.Recent(t.Context(), long, &r)
	}()
	for range 100 {
		if err := sdk.Snapshot(t.Context(), &question, &protocol.Result{}); err != nil {
			t.Fatal(err)
		}
	}
	select {
	case err := <-answered:
		t.Errorf("no worker was free, and the long query was answered with %v", err)
	default:
	}
	release()
	if err := <-answered; err != nil {
		t.Error(err)
	}
}

func TestLongRequestsAreRefusedWhenTheyWouldWaitTooLong(t *testing.T) {
	n, long := crowded(t)
	g := before(t, wire.Limits{MaxQueueAge: time.Nanosecond}, n.Addr().String())
	nc := speak(t, g)
	ask(t, nc, 2, protocol.OpRecent, long) // from it the workers know how long one takes
	if h, _, err := hear(nc); err != nil || h.Code != protocol.CodeOK {
		t.Fatalf("%+v, %v", h, err)
	}
	release := occupy(t, g)
	const requests = 100
	var frames []byte
	for id := range uint64(requests) {
		start := len(frames)
		frames = protocol.FinishFrame(long.AppendTo(protocol.BeginRequest(frames, &protocol.RequestHeader{ID: id + 3, Op: protocol.OpRecent})), start)
	}
	go nc.Write(frames) // it ends with the connection at the latest
	h, _, err := hear(nc)
	if err != nil || h.Code != protocol.CodeOverloaded {
		t.Errorf("with all workers busy: %+v, %v", h, err)
	}
	release()
	for range requests - 1 {
		if h, _, err = hear(nc); err != nil || h.Code != protocol.CodeOK && h.Code != protocol.CodeOverloaded {
			t.Fatalf("%+v, %v", h, err)
		}
	}
	if err := sdkOf(t, g).Recent(t.Context(), long, &protocol.Result{}); err != nil {
		t.Errorf("afterwards: %v", err)
	}
}

// receiver takes the answer to a query of a JSON endpoint.
type receiver struct {
	t      *testing.T
	result protocol.Result
	done   chan error
}

// Answered implements httpcompat.Receiver.
func (r *receiver) Answered(err error) httpcompat.Waker {
	r.done <- err
	return nil
}

// Printed implements httpcompat.Receiver.
func (r *receiver) Printed([]byte, uint64) httpcompat.Waker {
	r.t.Error("a node has printed the answer to a message")
	return r.Answered(nil)
}

// Unread implements httpcompat.Receiver.
func (r *receiver) Unread() httpcompat.Waker { return r.Printed(nil, 0) }

// Under the race detector this holds that a query belongs to a worker as soon as that has it.
func TestWorkersDecodeLongRepliesForTheJSONEndpoints(t *testing.T) {
	n, long := crowded(t)
	g := before(t, wire.Limits{}, n.Addr().String())
	f := g.NewForwarder(nil, false)
	for range 5 {
		var all [4]receiver
		for i := range all {
			all[i] = receiver{t: t, done: make(chan error, 1)}
			if err := f.Ask(long, &all[i].result, 0, nil, &all[i]); err != nil {
				t.Fatal(err)
			}
		}
		f.Flush()
		for i := range all {
			if err := <-all[i].done; err != nil || all[i].result.Rows() != 2*len(long.Subjects) {
				t.Errorf("%d rows, %v", all[i].result.Rows(), err)
			}
		}
	}
}
