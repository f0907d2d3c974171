package compare

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// Options say what is compared, and for how long. The zero value of all but Program is a run of
// everything except what Full adds.
type Options struct {
	Only   []string      // ids of contests, in any case; default all
	Quick  bool          // only the contests of a quick run, for a shorter time
	Full   bool          // also contests that need tens of millions of values
	Curves bool          // also the curves of the web page
	Rounds int           // default 5
	Time   time.Duration // of each side of a round; default 1 s, in a quick run 400 ms

	Subjects int // of the generated market; default 5,000
	Large    int // subjects of the large market; default 500,000
	Values   int // values of the memory contest; default 50,000,000
	Restart  int // values of the restart contest; default 10,000,000
	Passing  int // queries of the contest that measures memory while they pass; default 1,000,000

	Program string // path of kamaitachi, for nodes and peers. Required
	Against string // path of another kamaitachi; figures are then ratios of the two builds, without musts
	Redis   string // path of redis-server; default the one on PATH
	Dir     string // directory for data during the run; default a temporary one

	Version string    // of the program, for the report
	Command string    // the call, for the report
	Log     io.Writer // receives a line for each measurement; default none
	Err     io.Writer // standard error of the servers; default none
}

// Bounds and defaults of Options.
const (
	DefaultRounds   = 5
	DefaultTime     = time.Second
	DefaultQuick    = 400 * time.Millisecond
	DefaultSubjects = 5_000
	DefaultLarge    = 500_000
	DefaultValues   = 50_000_000
	DefaultRestart  = 10_000_000
	DefaultPassing  = 1_000_000

	leastSubjects = 100
	mostRounds    = 1_000
)

// Validate refuses options that cannot work. The error wraps ErrOptions.
func (o *Options) Validate() error {
	d := o.withDefaults()
	switch {
	case o.Program == "":
		return fmt.Errorf("%w: Program is required", ErrOptions)
	case o.Quick && o.Full:
		return fmt.Errorf("%w: a run is quick or full, not both", ErrOptions)
	case o.Rounds < 0 || o.Rounds > mostRounds:
		return fmt.Errorf("%w: %d rounds are outside 1 to %d", ErrOptions, o.Rounds, mostRounds)
	case o.Time < 0:
		return fmt.Errorf("%w: a time of %s is below 0", ErrOptions, o.Time)
	case d.Subjects < leastSubjects || d.Large < d.Subjects:
		return fmt.Errorf("%w: %d and %d subjects: want at least %d, and the large market no smaller", ErrOptions,
			d.Subjects, d.Large, leastSubjects)
	case o.Values < 0 || o.Restart < 0 || o.Passing < 0:
		return fmt.Errorf("%w: values and queries must not be below 0", ErrOptions)
	}
	for _, id := range o.Only {
		if !known(id) {
			return fmt.Errorf("%w: there is no contest %q; there are %s", ErrOptions, id, strings.Join(IDs(), ", "))
		}
	}
	return nil
}

func (o Options) withDefaults() Options {
	setDefault(&o.Rounds, DefaultRounds)
	if o.Quick {
		setDefault(&o.Time, DefaultQuick)
	}
	setDefault(&o.Time, DefaultTime)
	setDefault(&o.Subjects, DefaultSubjects)
	setDefault(&o.Large, DefaultLarge)
	setDefault(&o.Values, DefaultValues)
	setDefault(&o.Restart, DefaultRestart)
	setDefault(&o.Passing, DefaultPassing)
	if o.Log == nil {
		o.Log = io.Discard
	}
	return o
}

func setDefault[T comparable](option *T, value T) {
	var zero T
	if *option == zero {
		*option = value
	}
}
