package torture

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	histories "github.com/kamaitachi/kamaitachi/internal/test/registers"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	registers   = 10
	clerks      = 8 // clients of the registers
	clerkPause  = 8 * time.Millisecond
	clerkWait   = 3 * time.Second  // for one operation
	judgingWait = 60 * time.Second // for porcupine and one round
)

// bank is the history of the registers.
type bank struct {
	sdk   *client.Client
	nodes []string // native addresses
	born  time.Time
	value atomic.Int64 // the latest written value

	mu        sync.Mutex
	round     []histories.Operation // since the last judge
	histories histories.History
	first     [registers]float64 // initial values of this round
	done      int                // operations judged so far
}

func registerKey(i int) string { return fmt.Sprintf("33:9%05d", i) }

func (b *bank) now() int64 { return int64(time.Since(b.born)) }

func (b *bank) note(o histories.Operation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.round = append(b.round, o)
}

// clerk writes and reads registers until ctx ends.
func (b *bank) clerk(ctx context.Context, t testing.TB, n int, rng *rand.Rand) {
	for ctx.Err() == nil {
		register := rng.IntN(registers)
		switch rng.IntN(4) {
		case 0:
			b.read(t, n, register, "")
		case 1:
			b.read(t, n, register, b.nodes[rng.IntN(len(b.nodes))])
		default:
			b.write(t, n, register)
		}
		time.Sleep(clerkPause)
	}
}

// write writes a new value, and reports whether the write was acknowledged.
func (b *bank) write(t testing.TB, clerk, register int) bool {
	o := histories.Operation{Client: clerk, Register: register, Write: true, Value: float64(b.value.Add(1)), Began: b.now()}
	ctx, cancel := context.WithTimeout(context.Background(), clerkWait)
	defer cancel()
	_, err := b.sdk.Put(ctx, &protocol.Put{IDs: []string{"1001"}, Reports: []protocol.Report{
		{Subject: registerKey(register), ReportDate: days[0], Values: []float64{o.Value}}}})
	o.Ended = b.now()
	switch {
	case err == nil:
		b.note(o)
	case outcomeUnknown(err):
		o.Unknown = true
		b.note(o)
	case !expected(err):
		t.Errorf("a write of a register: %v", err)
	}
	return err == nil
}

// read reads a register, at a given node if there is one. Failed reads are not recorded.
func (b *bank) read(t testing.TB, clerk, register int, at string) {
	if at != "" {
		b.readBy(t, b.sdk, clerk, register, client.Via(at))
		return
	}
	b.readBy(t, b.sdk, clerk, register)
}

// readBy is read by a client of its own.
func (b *bank) readBy(t testing.TB, sdk *client.Client, clerk, register int, how ...client.CallOption) {
	ctx, cancel := context.WithTimeout(context.Background(), clerkWait)
	defer cancel()
	how = append(how, client.Linearizable())
	o := histories.Operation{Client: clerk, Register: register, Began: b.now()}
	var err error
	if o.Value, err = registerAt(ctx, sdk, register, how...); err == nil {
		o.Ended = b.now()
		b.note(o)
	} else if !expected(err) {
		t.Errorf("a read of a register: %v", err)
	}
}

// registerAt reads a register.
func registerAt(ctx context.Context, sdk *client.Client, register int, how ...client.CallOption) (float64, error) {
	var r protocol.Result
	q := &protocol.Snapshot{View: protocol.View{IDs: []string{"1001"}}, Subjects: []string{registerKey(register)}}
	if err := sdk.Snapshot(ctx, q, &r, how...); err != nil || r.Rows() == 0 {
		return 0, err
	}
	return r.Value(0, 0), nil
}

// judge checks the round with porcupine. No reads or writes may be in progress. It then reads every
// register; the next round begins with these values.
func (b *bank) judge(t testing.TB) (last [registers]float64) {
	t.Helper()
	for i := range last {
		last[i] = b.settled(t, i)
	}
	for i := range registers {
		history := b.histories.Of(b.round, i)
		b.done += len(history)
		switch porcupine.CheckOperationsTimeout(histories.Model(b.first[i]), history, judgingWait) {
		case porcupine.Illegal:
			t.Errorf("the history of register %d is not linearizable; it began with %v:\n%s", i, b.first[i], histories.Printed(history))
		case porcupine.Unknown:
			t.Errorf("porcupine did not judge %d operations on register %d within %v", len(history), i, judgingWait)
		}
	}
	b.first, b.round = last, nil
	return last
}

// settled retries until a register can be read: on a busy machine an election may happen at any
// time.
func (b *bank) settled(t testing.TB, register int) float64 {
	t.Helper()
	for deadline := time.Now().Add(clustertest.Timeout); time.Now().Before(deadline); {
		before := len(b.round)
		if b.read(t, clerks, register, ""); len(b.round) > before {
			return b.round[before].Value
		}
	}
	t.Fatalf("register %d cannot be read although all nodes are level", register)
	return 0
}
