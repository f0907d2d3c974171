package compare

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench"
)

// contest is one row of the measurements: sides that are measured in turn, and the required ratios
// of their figures.
type contest struct {
	id, what string // "P1", and a description of what all sides do
	runs     scope
	sides    []side
	lines    []line
	// anew is the number of times that the sides are opened in a run; all rounds count alike; 0 =
	// once. It is for sides that are all nodes of this build and so close that the memory layout of
	// a process (its pages, the seeds of its tables) matters more than the difference: one pair of
	// processes had a ratio of 0.86, another of the same builds 1.17. In every other opening, and
	// every other round of it, the order of the sides is reversed.
	anew int
	// finer divides each round into this number of shorter ones; 0 = not. The speed of the machine
	// changes within seconds, and short rounds in turn are affected alike.
	finer int
	// more multiplies the number of rounds, for sides whose ratio is so close to the requirement
	// that a few rounds miss it by chance; 0 = not.
	more int
	// pinned gives the load generator one core and the servers another one, so that throughput is
	// that of a core, however many of them a server would use.
	pinned bool
}

// title returns the description, with the number of openings and rounds if they are unusual.
func (c *contest) title() string {
	title := c.what
	if c.anew > 0 {
		title += fmt.Sprintf(", over %d new processes of each side", c.anew)
	}
	if c.finer > 0 {
		title += fmt.Sprintf(", each round in %d parts", c.finer)
	}
	if c.more > 0 {
		title += fmt.Sprintf(", %d times as many rounds", c.more)
	}
	if c.pinned {
		title += ", server and load generator on a core each"
	}
	return title
}

// scope says which runs include a contest.
type scope int

const (
	always   scope = iota // every run but a quick one
	quickToo              // every run
	fullOnly              // full runs
)

// side is one of the servers that a contest measures in turn.
type side interface {
	// label returns the name of the side in lines and tables: "kamaitachi", "redis-get".
	label() string
	// open starts the servers of the side and warms them up. It returns errAbsent if they are not
	// available here.
	open(ctx context.Context, b *bout) (meter, error)
}

// meter measures a side once, for about Options.Time.
type meter func(ctx context.Context) (*sample, error)

// sample is the result of one round for a side.
type sample struct {
	*bench.Outcome
	value  float64 // of sides that measure something other than requests, in the unit of the line
	fault  string  // what the side failed to do, whatever its figures are; "" = nothing
	warmed float64 // replies in the cache of a restarted node at its start
	pauses pauses  // of the server's collector; nil = not measured
	grown  *grown  // of markets that are compared by size
}

// bout is a contest that is being run.
type bout struct {
	*lab
	node *node // the node of the first side
	// replySize is the mean size of the replies of the first side, in bytes; peers send replies of
	// this size.
	replySize float64
	opened    bench.Load // of the side that was opened last
	half      *halfLoad  // of the sides that are open loops
	anew      bool       // nodes are started for this contest alone
	other     *bout      // of Options.Against; nil = none of its sides is open
}

// line is a requirement: it relates a figure of side a to that of side b, or bounds that of a.
type line struct {
	id        string // of the row it belongs to; "" = the contest's
	of        figure
	a, b      string  // labels of sides; b "" = the figure of a itself
	must, aim float64 // 0 = none
	atMost    bool    // the figure must not be greater; otherwise not less
	unit      string  // of a figure without b
	note      string
	// together, if not nil, makes one sample of all rounds of a side, whose figure is judged
	// instead of their median, or says why not. It is for events that are too rare for one round.
	together func([]*sample) (*sample, error)
}

// figure is a number from a sample.
type figure struct {
	name string
	take func(*sample) float64
}

// The figures.
var (
	throughput   = figure{"throughput", func(s *sample) float64 { return s.QPS() }}
	serverCPU    = figure{"server CPU per request", func(s *sample) float64 { return s.CPUMicros() }}
	serverMillis = figure{"server CPU per request", func(s *sample) float64 { return s.CPUMicros() / 1000 }}
	medianTime   = figure{"median latency", func(s *sample) float64 { return s.Millis(50) }}
	p99          = figure{"p99 latency", func(s *sample) float64 { return s.Millis(99) }}
	p999         = figure{"p99.9 latency", func(s *sample) float64 { return s.Millis(99.9) }}
	clientBusy   = figure{"the load generator's share of its core", func(s *sample) float64 {
		return 100 * s.ClientCPU.Seconds() / s.Elapsed.Seconds()
	}}
	perValue = figure{"resident memory per value", func(s *sample) float64 { return s.value }}
	growth   = figure{"resident memory", func(s *sample) float64 { return s.value }}
	hitRate  = figure{"cache_hit_rate", func(s *sample) float64 { return s.value }}
	toReady  = figure{"time to ready", func(s *sample) float64 { return s.value }}
)

// contests returns all contests, in the order of the report.
func contests() []*contest {
	return slices.Concat(p1, p2, p3, p3t, p4, p5, p6, p7, p8, p9, p10, p11, p11forms, p12, p13, p14, p15, p16, p17, p18, scale, quickRows)
}

// IDs returns the ids of all contests.
func IDs() []string {
	var ids []string
	for _, c := range contests() {
		if !slices.Contains(ids, c.id) {
			ids = append(ids, c.id)
		}
	}
	return ids
}

func known(id string) bool {
	return slices.ContainsFunc(IDs(), func(have string) bool { return strings.EqualFold(have, id) })
}

// wanted reports whether a run includes the contest and, if it does not, why.
func (o *Options) wanted(c *contest) (bool, string) {
	switch {
	case len(o.Only) > 0:
		return slices.ContainsFunc(o.Only, func(id string) bool { return strings.EqualFold(id, c.id) }), ""
	case o.Quick:
		return c.runs == quickToo, ""
	case c.runs == fullOnly && !o.Full:
		return false, "it is part of full runs only; give -full"
	}
	return true, ""
}
