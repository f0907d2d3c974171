package compare

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// benchmark is a set of sides that are measured in alternation, and the ratios between them.
type benchmark struct {
	name   string
	what   string // a short description, which docs/benchmarks.md prints
	cached string // what each side has computed before a request arrives
	sides  []side // the first one is the subject: this build, in the situation of interest
	ratios []ratio
	// builds is the ratio to baseRelease, without key and peers; zero = none.
	builds ratio
	// parts splits each round into this many shorter ones; 0 = 1. The speed of a shared machine
	// changes within seconds, and short rounds in alternation are affected alike.
	parts int
	// rounds is the default of Options.Rounds; 0 = that of the suite.
	rounds int
	// once is the default of Options.Time for a benchmark that has a single, long round.
	once time.Duration
	// pinned gives the load generator one core and the servers another.
	pinned bool
	// alone leaves out Options.Against, unless that is baseRelease and builds has a floor. Older
	// releases cannot run the benchmark, or not in time.
	alone bool
	quick bool // part of a run with Options.Quick
}

// ratio relates a metric of the subject to that of the best of some other sides.
type ratio struct {
	key        string // unique in the benchmark; the ID of the result is "name/key"
	of         metric
	peers      []string // labels of sides; the one that makes the subject look worst counts
	inverse    bool     // the peer's value is divided by the subject's: "30 x cheaper"
	floor, aim float64  // 0 = none
	unjudged   string   // why this run has removed floor and aim
	sliced     bool     // The two builds are measured in paired slices instead of rounds.
	strict     bool     // Any miss of the floor fails, without the tolerance for noise.
	anyBuild   bool     // The floor is judged against any other build, not only against baseRelease.
}

// atMost reports whether lower values of the ratio are better.
func (r *ratio) atMost() bool { return r.of.higherIsBetter == r.inverse }

// metric is a number from a sample.
type metric struct {
	name           string
	take           func(*sample) float64
	higherIsBetter bool
}

var (
	throughput = metric{name: "throughput", take: func(s *sample) float64 { return s.QPS() }, higherIsBetter: true}
	serverCPU  = metric{name: "CPU", take: func(s *sample) float64 { return s.CPUMicros() }}
	totalCPU   = metric{name: "CPU with the client", take: func(s *sample) float64 { return s.CPUMicros() + s.ClientMicros() }}
	clientCPU  = metric{name: "CPU of the client", take: func(s *sample) float64 { return s.ClientMicros() }}
	wallTime   = metric{name: "wall time", take: func(s *sample) float64 { return s.Elapsed.Seconds() / float64(max(1, s.Requests)) }}
	p50        = metric{name: "p50", take: func(s *sample) float64 { return s.Millis(50) }}
	p99        = metric{name: "p99", take: func(s *sample) float64 { return s.Millis(99) }}
	p999       = metric{name: "p99.9", take: func(s *sample) float64 { return s.Millis(99.9) }}
	replySize  = metric{name: "bytes of a response", take: func(s *sample) float64 { return s.ReplySize }}
	size       = metric{name: "size", take: func(s *sample) float64 { return s.size }}
)

// side is one of the things that a benchmark measures.
type side interface {
	// label names the side in ratios and reports: "kamaitachi", "Redis GET".
	label() string
	// open starts the servers of the side, checks their results and warms them up. It returns
	// errAbsent if they are not available here. Sides are opened in their order.
	open(ctx context.Context, t *trial) (meter, error)
}

// sideFunc is a side made of a label and a function.
type sideFunc struct {
	name string
	f    func(ctx context.Context, t *trial) (meter, error)
}

func (s sideFunc) label() string { return s.name }

func (s sideFunc) open(ctx context.Context, t *trial) (meter, error) { return s.f(ctx, t) }

// subject is the usual label of the first side.
const subject = "kamaitachi"

// meter measures a side for one round.
type meter func(ctx context.Context) (*sample, error)

// sample is the result of one round of a side.
type sample struct {
	*bench.Outcome
	size  float64 // in bytes, for sides that measure memory
	fault string  // why the conditions of the benchmark did not hold in this round; "" = they did
	// figures are further values, by their names in SideResult.Rounds.
	figures map[string][]float64
}

// note adds values to a figure.
func (s *sample) note(name string, values ...float64) {
	if s.figures == nil {
		s.figures = map[string][]float64{}
	}
	s.figures[name] = append(s.figures[name], values...)
}

// trial is the state that the sides of a running benchmark share.
type trial struct {
	*lab
	name string // This is the name of the benchmark.
	node *node  // This node is the subject of the benchmark.
	// replySize is the mean size of the subject's responses, in bytes. Peers send responses of this
	// size.
	replySize float64
	opened    bench.Load         // of the side that was opened last
	half      *halfLoad          // of the sides that are open loops
	screened  map[int64][]string // the results on which sides must agree, by date
	earlier   *sample            // of steadyBenchmark
	// slices is set while the two builds are opened and compared in slices. A meter then measures
	// one slice instead of a round.
	slices *slicing
}

// scaled returns a data size of the large suite, reduced by Options.Scale.
func (t *trial) scaled(n int) int { return max(1, int(float64(n)*t.o.Scale)) }
