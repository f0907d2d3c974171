package compare

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The load of ownWritesBenchmark.
const (
	ownWritesCallers = 32
	ownWritesEvery   = 100 * time.Millisecond
	ownWritesQueries = 20_000
)

// ownWritesBenchmark limits what it costs a client to read its own writes.
var ownWritesBenchmark = &benchmark{
	name: "ranking-own-writes", what: "scenario 3 on three nodes, with ten writes a second from the same client",
	cached: "sort order; the queries come from a fixed set", alone: true,
	sides:  []side{sideFunc{subject, openOwnWrites}},
	builds: noWorse(throughput),
}

// openOwnWrites measures rankings through one client that also writes. Both builds are measured
// with the SDK of this build.
func openOwnWrites(ctx context.Context, t *trial) (meter, error) {
	c, err := t.clusterWithMarket(ctx)
	if err != nil {
		return nil, err
	}
	n := c.first
	next, queries := bench.Queries(bench.RankingOfMany, n.market, 1, &bench.Deck{}), make([]protocol.Snapshot, ownWritesQueries)
	for i := range queries {
		if err := queries[i].Decode(next().Snapshot.AppendTo(nil)); err != nil { // the generator reuses its memory
			return nil, err
		}
	}
	reader := func() caller {
		var r protocol.Result
		return func(ctx context.Context) error {
			return n.sdk.Snapshot(ctx, &queries[rand.IntN(len(queries))], &r)
		}
	}
	round := func(ctx context.Context) (*sample, error) {
		stop := writeSteadily(ctx, n)
		o, err := callers(ctx, ownWritesCallers, extent{time: t.o.Time}, c.pids, reader)
		writes, writeErr := stop()
		s := &sample{Outcome: o}
		if due := int(o.Elapsed / ownWritesEvery); float64(writes) < leastWritten*float64(due) {
			s.fault = fmt.Sprintf("only %d of %d writes were acknowledged", writes, due)
		}
		return s, errors.Join(err, writeErr)
	}
	_, err = round(ctx) // warms the nodes up
	return round, err
}

// writeSteadily writes a report at once and then every ownWritesEvery, until stop is called.
func writeSteadily(ctx context.Context, n *node) (stop func() (writes int, err error)) {
	stopping, stopped := make(chan struct{}), make(chan error, 1)
	writes := 0
	go func() {
		ticker, random := time.NewTicker(ownWritesEvery), rand.New(rand.NewPCG(rand.Uint64(), 0))
		defer ticker.Stop()
		for {
			if _, err := n.sdk.Put(ctx, restatement(n, random)); err != nil {
				stopped <- err
				return
			}
			writes++
			select {
			case <-ticker.C:
			case <-stopping:
				stopped <- nil
				return
			}
		}
	}()
	return func() (int, error) {
		close(stopping)
		err := <-stopped
		return writes, err
	}
}
