package compare

import (
	"cmp"
	"context"
	"strconv"

	"github.com/kamaitachi/kamaitachi/bench"
)

// ours is a node with a generated market, under a load.
type ours struct {
	shape
	name   string // label; default subject
	scheme string // "http" = the JSON endpoints; default native
	wide   bool   // the market has 200 indicators
	// processes is the number of nodes that take turns, round by round; default 1. Two processes
	// of one build can differ by 10 % through their memory layout, which matters for a tight floor.
	processes int
	written   bool // the node is the one whose data benchmarks may change
	writing   bool // reports are written to it during the measurement
}

func (o ours) label() string { return cmp.Or(o.name, subject) }

// node returns one of the nodes of the side.
func (o ours) node(ctx context.Context, t *trial, process int) (*node, error) {
	spec := nodeSpec{market: marketSize{subjects: t.o.Subjects}, process: process, written: o.written, pinned: t.core != nil}
	var set []string
	if o.wide {
		spec.market, set = t.wideMarket(), []string{patientQueue}
	}
	n, err := t.marketNode(ctx, spec, set...)
	t.node = cmp.Or(t.node, n)
	return n, err
}

func (o ours) open(ctx context.Context, t *trial) (meter, error) {
	meters := make([]meter, max(1, o.processes))
	for i := range meters {
		n, err := o.node(ctx, t, i)
		if err != nil {
			return nil, err
		}
		if meters[i], err = t.meter(ctx, n.load(o.shape, o.scheme)); err != nil {
			return nil, err
		}
		if o.writing {
			meters[i] = whileWritten(n, meters[i], restatement)
		}
	}
	return inTurn(meters), nil
}

// inTurn returns a meter that uses another one of meters in each round.
func inTurn(meters []meter) meter {
	round := -1
	return func(ctx context.Context) (*sample, error) {
		round++
		return meters[round%len(meters)](ctx)
	}
}

// Labels of the servers that show the limit of a transport.
const (
	echoLabel     = "gnet echo"
	nullHTTPLabel = "fasthttp constant"
)

// echo is a bare gnet server that responds to every frame with as many bytes as the subject.
type echo struct{ shape }

func (echo) label() string { return echoLabel }

func (e echo) open(ctx context.Context, t *trial) (meter, error) {
	return t.bare(ctx, e.shape, "echo", "echo", int(t.replySize))
}

// nullHTTP is fasthttp with a constant body of the size of the subject's responses.
type nullHTTP struct{ shape }

func (nullHTTP) label() string { return nullHTTPLabel }

func (n nullHTTP) open(ctx context.Context, t *trial) (meter, error) {
	return t.bare(ctx, n.shape, "null-http", "http", int(t.replySize)-bench.NullHTTPHead)
}

// minBare is the minimum size of a bare peer's response, in bytes.
const minBare = 64

// bare starts a bare peer and measures it with the requests of the subject.
func (t *trial) bare(ctx context.Context, s shape, name, scheme string, size int) (meter, error) {
	p, err := t.start(ctx, &t.ends, "bench", name, "-until-input-ends", "-bytes", strconv.Itoa(max(size, minBare)))
	if err != nil {
		return nil, err
	}
	return t.meter(ctx, s.load(t.node.market, bench.Address{Scheme: scheme, Host: p.Addrs[name]}, p.PID()))
}
