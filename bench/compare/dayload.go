package compare

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"time"
)

// dayLoad is a load of the trading day that is counted, not timed. A step of it is an optional
// write of quotes, whose CPU time is left out, and then a fixed number of requests. A slice is one
// step. Two builds get the same steps, and must give the same responses.
type dayLoad struct {
	next     requestMaker
	requests int  // This is the number of requests in a step; 0 = usualSlice.
	quotes   int  // So many stocks get a quote before each step.
	writer   bool // The requests are writes, which the admin sends on one connection.
	gateway  bool // The requests pass through a gateway, whose CPU time also counts.
	notices  bool // The node has data that causes a notice in every response.
}

// allStocks is the number of quotes that gives one to each stock.
const allStocks = 1 << 30

// ticking returns the load with a write before each step.
func (d dayLoad) ticking() dayLoad {
	d.quotes = quotesPerWrite
	return d
}

// benchmark returns a benchmark that compares the load's CPU time, and the bytes of its responses,
// with those of another build.
func (d dayLoad) benchmark(name, what string, builds ratio) *benchmark {
	b := &benchmark{name: name, what: what, cached: nothingCached, sides: []side{d}, builds: builds}
	if !d.writer {
		b.cached, b.ratios = sinceLastWrite, []ratio{sameBytes}
	}
	return b
}

func (dayLoad) label() string { return subject }

func (d dayLoad) open(ctx context.Context, t *trial) (meter, error) {
	const warmupSteps = 2
	steps, err := d.start(ctx, t)
	if err != nil {
		return nil, err
	}
	for range warmupSteps {
		if _, err := steps.measure(ctx); err != nil {
			return nil, err
		}
	}
	return t.inSteps(steps.measure), nil
}

// inSteps returns a meter that takes one step in a slice, and otherwise as many as fill a round.
func (t *trial) inSteps(step meter) meter {
	return func(ctx context.Context) (*sample, error) {
		var steps []*sample
		for began := time.Now(); len(steps) == 0 || t.slices == nil && time.Since(began) < t.o.Time; {
			s, err := step(ctx)
			if err != nil {
				return nil, err
			}
			steps = append(steps, s)
		}
		return sum(steps), nil
	}
}

// daySteps is a dayLoad that runs against one build.
type daySteps struct {
	dayLoad
	trial *trial
	node  *dayNode
	pool  *connPool
	pids  []int
	rnd   *rand.Rand
	taken int // This counts the steps so far.
}

func (d dayLoad) start(ctx context.Context, t *trial) (*daySteps, error) {
	openNode := t.restartedDay
	if d.notices {
		openNode = t.dayWithNotices
	}
	n, err := openNode(ctx)
	if err != nil {
		return nil, err
	}
	host, conns, pids := n.Addrs["http"], screeners, []int{n.PID()}
	if d.writer {
		conns = 1
	}
	if d.gateway {
		tokenFile := t.newDir("token")
		if err := os.WriteFile(tokenFile, []byte(n.web.token), 0o600); err != nil {
			return nil, err
		}
		gateway, err := t.startGateway(ctx, n.node, append([]string{"auth.token_file=" + tokenFile}, n.authSettings...)...)
		if err != nil {
			return nil, err
		}
		host, pids = gateway.Addrs["http"], append(pids, gateway.PID())
	}
	d.requests = t.scaled(cmp.Or(d.requests, usualSlice))
	return &daySteps{dayLoad: d, trial: t, node: n, pool: t.newConnPool(host, conns), pids: pids, rnd: n.newRand()}, nil
}

// measure takes the next step.
func (d *daySteps) measure(ctx context.Context) (*sample, error) {
	requests, encoded := make([]dayRequest, d.requests), make([][]byte, d.requests)
	for i := range requests {
		token := d.node.web.token
		if !d.writer {
			token = d.node.tokens[d.rnd.IntN(len(d.node.tokens))]
		}
		requests[i] = d.next(d.node.data, d.rnd)
		encoded[i] = encodePost(requests[i], token)
	}
	if d.quotes > 0 {
		if err := d.node.writeQuotes(ctx, d.rnd, d.quotes); err != nil {
			return nil, err
		}
	}
	s, bodies, err := d.pool.measure(ctx, encoded, d.pids)
	if err != nil {
		return nil, err
	}
	d.taken++
	return s, d.check(requests, bodies)
}

// check compares the responses of the latest step with those of the other build.
func (d *daySteps) check(requests []dayRequest, bodies [][]byte) error {
	responses, err := decompress(bodies)
	if err != nil {
		return err
	}
	for i, response := range responses {
		if d.notices && !strings.Contains(response, `"notices":[{`) {
			return fmt.Errorf("%w: the response to %s has no notice", errMismatch, requests[i].body)
		}
		responses[i] = withoutIndex(response)
	}
	if d.trial.slices == nil {
		return nil
	}
	return d.trial.slices.agree(d.taken, responses)
}

// withoutIndex removes the digits of a response's log index, since the nodes of two builds may have
// had different numbers of writes in earlier benchmarks.
func withoutIndex(response string) string {
	const field = `index":`
	before, after, found := strings.Cut(response, field)
	if !found {
		return response
	}
	return before + field + strings.TrimLeft(after, "0123456789")
}
