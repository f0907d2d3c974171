package compare

import (
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// Report has the results of a run. Its JSON form is that of the fields.
type Report struct {
	When     time.Time        `json:"when"`
	Took     string           `json:"took"`
	Version  string           `json:"version"` // of kamaitachi
	Command  string           `json:"command"`
	Machine  Machine          `json:"machine"`
	Programs []Program        `json:"programs"` // measured peers
	Rounds   int              `json:"rounds"`
	Seconds  float64          `json:"seconds"` // duration of each side in a round
	Subjects int              `json:"subjects"`
	Scale    float64          `json:"scale"`
	Against  string           `json:"against,omitempty"` // version of the other build
	Contests []*ContestResult `json:"contests"`
	Curves   []*Curve         `json:"curves,omitempty"`
}

// Program is a peer and its version.
type Program struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// ContestResult is the result of a benchmark.
type ContestResult struct {
	ID     string        `json:"id"`
	What   string        `json:"what"`
	Cached string        `json:"cached,omitempty"` // what each side has computed before a request
	Sides  []*SideResult `json:"sides"`
	Lines  []*LineResult `json:"lines"`
	// Remeasured has the date, version and command of a result that was merged into an earlier
	// report.
	Remeasured string `json:"remeasured,omitempty"`
	// Machine is where a merged result was measured; nil = on the machine of the report.
	Machine *Machine `json:"machine,omitempty"`
}

// SideResult is the result of a side over all rounds.
type SideResult struct {
	Label     string       `json:"label"`
	Missing   string       `json:"missing,omitempty"` // why it was not measured
	Requests  int          `json:"requests"`          // of all rounds
	Failed    int          `json:"failed"`
	QPS       bench.Spread `json:"qps"`
	ServerCPU bench.Spread `json:"server_cpu_us"` // microseconds per request; 0 = not known
	ClientCPU bench.Spread `json:"client_cpu_us"` // of the load generator
	ReplySize float64      `json:"reply_bytes"`
	P50       bench.Spread `json:"p50_ms"`
	P99       bench.Spread `json:"p99_ms"`
	Value     bench.Spread `json:"value"` // bytes, of sides that measure memory
	Unit      string       `json:"unit,omitempty"`
	Latency   []Quantile   `json:"latency,omitempty"` // of all rounds together
	// Rounds has the raw value of each round, by the JSON name of its summary, and by "p999_ms".
	// Some benchmarks add figures of their own, such as "events_per_list_and_tick".
	Rounds map[string][]float64 `json:"rounds,omitempty"`
}

// Quantile is one point of a latency curve.
type Quantile struct {
	Percent float64 `json:"percent"`
	Millis  float64 `json:"ms"`
}

// Verdict is the result of a line.
type Verdict string

// The verdicts.
const (
	Failed      Verdict = "FAILED"       // misses the floor by more than its tolerance, or the measurement is invalid
	Met         Verdict = "met"          // meets the floor, or misses it within its tolerance
	Reached     Verdict = "aim"          // reaches the aim
	NotMeasured Verdict = "not measured" // Why has the reason
	Shown       Verdict = "-"            // has no floor
)

// LineResult is a ratio with its floor, aim and verdict.
type LineResult struct {
	ID      string       `json:"id"`
	What    string       `json:"what"` // "CPU, kamaitachi / Redis GET"
	Figure  bench.Spread `json:"figure"`
	Unit    string       `json:"unit"`
	Must    float64      `json:"must"` // the floor; 0 = none
	Aim     float64      `json:"aim"`  // 0 = none
	AtMost  bool         `json:"at_most"`
	Verdict Verdict      `json:"verdict"`
	Why     string       `json:"why,omitempty"`
	Metric  string       `json:"metric"`            // "CPU", "throughput", ...
	Peer    string       `json:"peer"`              // label of the side that counted
	Inverse bool         `json:"inverse,omitempty"` // the peer is the numerator
}

// newReport returns a report without results.
func newReport(o *Options, m Machine) *Report {
	return &Report{When: time.Now().UTC().Truncate(time.Second), Command: o.Command, Machine: m,
		Rounds: o.rounds(o.LargeRows), Scale: o.Scale, Seconds: o.Time.Seconds(), Subjects: o.Subjects}
}

// lines calls each for every line.
func (r *Report) lines(each func(*ContestResult, *LineResult)) {
	for _, c := range r.Contests {
		for _, l := range c.Lines {
			each(c, l)
		}
	}
}

// count returns the number of lines with a verdict.
func (r *Report) count(v Verdict) (n int) {
	r.lines(func(_ *ContestResult, l *LineResult) {
		if l.Verdict == v {
			n++
		}
	})
	return n
}

// Err returns an error that wraps ErrMust if a ratio has the verdict Failed.
func (r *Report) Err() error {
	if n := r.count(Failed); n > 0 {
		return fmt.Errorf("%w: %d failed", ErrMust, n)
	}
	return nil
}
