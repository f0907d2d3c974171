package compare

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"os/exec"
	"time"
)

// Options select the benchmarks and their duration. With only Program set, a run measures the
// standard suite.
type Options struct {
	Only      []string      // names of benchmarks, or a group: trading, research, past, application, day, day-floors, dates, library, instructions; in any case
	Quick     bool          // only the four scenarios and HTTP, with shorter rounds
	Floors    bool          // only the benchmarks that have a floor against Against, without peers
	LargeRows bool          // the large suite instead of the standard one
	Full      bool          // both suites
	Curves    bool          // also the curves of the web page
	Rounds    int           // default 5, and 3 in the large suite; two builds get 30 pairs of slices for each
	Time      time.Duration // of each side of a round; default 1 s, with Quick 400 ms

	Subjects int     // of the generated market; default 5,000
	Scale    float64 // multiplies the data sizes of the large suite and the lists of the trading day; default 1

	Program   string // path of kamaitachi, for nodes and built-in peers. Required
	Against   string // path of another kamaitachi; floors are judged if it is the previous release
	Redis     string // path of redis-server; default the one on PATH
	Valkey    string // path of valkey-server; default the one on PATH
	Tarantool string // path of tarantool; default the one on PATH
	Python    string // path of a Python with polars, numpy and duckdb; default the first python3 on PATH that has them
	Prices    string // directory of the data set us-prices; default DefaultPrices
	Example   string // path of the catalog of examples/screener; default DefaultExample
	Dir       string // directory for data during the run; default a temporary one

	Command string    // the command line, for the report
	Log     io.Writer // receives progress; default none
	Err     io.Writer // standard error of the servers; default none
}

// Defaults of Options.
const (
	DefaultRounds      = 5
	DefaultLargeRounds = 3
	DefaultTime        = time.Second
	DefaultQuick       = 400 * time.Millisecond
	DefaultSubjects    = 5_000
	DefaultPrices      = "../shared/data/us-prices"
	DefaultExample     = "examples/screener/catalog.yaml"
)

const (
	minSubjects = 100
	maxRounds   = 1_000
)

// Validate rejects options that cannot work. The error wraps ErrOptions.
func (o *Options) Validate() error {
	if err := o.validate(); err != nil {
		return fmt.Errorf("%w: %w", ErrOptions, err)
	}
	return nil
}

func (o *Options) validate() error {
	switch {
	case o.Program == "":
		return fmt.Errorf("option Program is required")
	case trues(o.Quick, o.Floors, o.LargeRows, o.Full) > 1:
		return fmt.Errorf("-quick, -floors, -large-rows and -full exclude each other")
	case o.Floors && o.Against == "":
		return fmt.Errorf("-floors needs the build to compare with: -against PATH")
	case o.Rounds < 0 || o.Rounds > maxRounds:
		return fmt.Errorf("%d rounds are outside 1 to %d", o.Rounds, maxRounds)
	case o.Time < 0:
		return fmt.Errorf("the time %s is negative", o.Time)
	case o.Subjects != 0 && o.Subjects < minSubjects:
		return fmt.Errorf("%d subjects are fewer than the minimum of %d", o.Subjects, minSubjects)
	case o.Scale < 0 || o.Scale > 1 || math.IsNaN(o.Scale):
		return fmt.Errorf("the scale %v is outside 0 to 1", o.Scale)
	}
	if _, err := exec.LookPath(o.Program); err != nil {
		return fmt.Errorf("the program to measure: %w; run make program, or give its path with -program", err)
	}
	if o.Against != "" {
		if _, err := exec.LookPath(o.Against); err != nil {
			return fmt.Errorf("-against%s: %w", otherSuffix, err)
		}
	}
	_, err := o.selected(standardSuite, largeSuite)
	return err
}

func trues(flags ...bool) (n int) {
	for _, set := range flags {
		if set {
			n++
		}
	}
	return n
}

// withDefaults fills in all defaults except that of Rounds, which depends on the benchmark.
func (o Options) withDefaults() Options {
	if o.Quick {
		o.Time = cmp.Or(o.Time, DefaultQuick)
	}
	o.Time = cmp.Or(o.Time, DefaultTime)
	o.Subjects = cmp.Or(o.Subjects, DefaultSubjects)
	o.Scale = cmp.Or(o.Scale, 1)
	o.Prices = cmp.Or(o.Prices, DefaultPrices)
	o.Example = cmp.Or(o.Example, DefaultExample)
	if o.Log == nil {
		o.Log = io.Discard
	}
	return o
}

// rounds returns the number of rounds in the standard or the large suite.
func (o *Options) rounds(large bool) int {
	if large {
		return cmp.Or(o.Rounds, DefaultLargeRounds)
	}
	return cmp.Or(o.Rounds, DefaultRounds)
}
