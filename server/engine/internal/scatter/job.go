package scatter

import (
	"cmp"
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Job is one node's part of a request that runs on several shards. Its plan must call BeginScreen
// or BeginQuery before it reads a report. A Job is not safe for concurrent use.
type Job struct {
	// Context ends when the request does.
	Context context.Context
	Request *Request
	// Task has the coordinator's log index and time, which all shards use.
	Task exchange.Task
	// Root is the data that the job reads. The stages that begin a job replace it by a copy that
	// also has what the other shards have sent.
	Root *derived.Root
	// Shards carries the stages. On the coordinator it is nil until the job has begun.
	Shards *exchange.Exchange
	// Share holds the values on which the job's screens have agreed with the other shards.
	Share screen.Share
	// Quick is set if the job runs on an event loop, and so must neither wait nor compute much.
	Quick bool

	node *Node
	// invalid is the error in the request that has kept the job from beginning.
	invalid error
}

// Workspace is the engine's working memory, which the stages that begin a job use.
type Workspace struct {
	// History opens the series that other shards borrow.
	History *series.Reader
	// Resolver finds the subjects that a request lists.
	Resolver *model.Resolver
}

// errDiffers means that a message names what this node does not have at the same index.
var errDiffers = protocol.Errorf(protocol.CodeInternal, "the shards differ in their tables or subjects")

// run calls execute, and then ends the job on the shards that still work on it.
func (j *Job) run(execute func(*Job) error) error {
	defer func() {
		if j.Shards != nil {
			j.Shards.Close()
		}
	}()
	err := execute(j)
	if errors.Is(err, series.ErrMoved) {
		return protocol.Errorf(protocol.CodeUnavailable, "the data of a shard was replaced during the query")
	}
	return cmp.Or(err, j.invalid)
}

// ScreenNeedsShards reports whether a screen, or a request of its kind, reads a split table. It
// leaves errors in the request to the plan, which meets them before it reads a report.
func ScreenNeedsShards(rt *model.Root, s *screen.Session, q protocol.Screening) bool {
	if rt.Share() == nil {
		return false
	}
	if slot, ok := rt.Catalog().Find(q.Question().Table); ok && rt.Partial(slot) {
		return true
	}
	reads, err := s.Reads(q)
	return err == nil && rt.AnyPartial(reads.Tables)
}

// BeginScreen begins the job of a screen, or of a request of its kind, and returns its plan. The
// session s must have been started on j.Root, and restart must start it again on another root.
func (j *Job) BeginScreen(w Workspace, asked protocol.Screening, s *screen.Session,
	restart func(*derived.Root) *screen.Session) (screen.Plan, error) {
	q, single := asked.Question(), j.Request.singleScreen(asked)
	listed := func() []string {
		if len(q.Only) > 0 && !q.TopPerFirst && s.Independent(q) {
			return q.Only
		}
		return q.Subjects
	}
	var censusKey string
	if j.Shards == nil {
		if reads, err := s.Reads(asked); err == nil {
			mayDropOverdue := q.Fresh == "" && (j.Request.Portfolio || len(listed()) == 0)
			if mayDropOverdue || reads.NeedsCensus() {
				censusKey = j.planCensus(&reads, single)
			}
		}
	}
	if err := j.takeCensus(censusKey, s, single); err != nil {
		return screen.Plan{}, err
	}
	s = restart(j.Root)
	if j.Quick {
		// A quick screen rejects whatever would have to be borrowed.
		return screen.Plan{Session: s, Shards: j.Shards}, nil
	}
	reads, err := s.Reads(asked)
	if err != nil {
		// Before it reads a report, the plan meets this error, or the error that a single node
		// would report first.
		j.invalid = err
		return screen.Plan{Session: s}, nil
	}
	if change := j.Request.ScreenChange; change != nil {
		for _, text := range change.Texts {
			reads.AddConstants(expr.Constant{Text: text})
		}
	}
	// Notices, panels and the stage for newest days look at the whole table.
	facts := &j.Request.census
	needsAllShards := q.Notices || j.Request.Op == protocol.OpPanel || len(facts.tables) > 0 && !facts.hasDays
	subjects := j.Root.AllSubjects()
	if keys := listed(); len(keys) > 0 && !needsAllShards {
		subjects = j.Root.FindAll(w.Resolver, keys)
	}
	err = j.begin(w, &reads, subjects, func() []uint32 { return screen.KeyHolders(&j.Root.Root, q) })
	return screen.Plan{Session: restart(j.Root), Shards: j.Shards}, err
}

// Query is the engine's plan of a request whose response is a protocol.Result.
type Query interface {
	// Resolve resolves the request on a root, and forgets any earlier resolution.
	Resolve(rt *derived.Root) error
	// Reads returns what the resolved query reads.
	Reads() (model.Reads, error)
	// Subjects returns the subjects that the resolved query covers, on all shards.
	Subjects() []uint32
	// AsScreen returns a screen that has all newest days which the resolved query needs, or nil.
	// All shards must agree on it.
	AsScreen() *protocol.Screen
}

// BeginQuery begins the job of a query, which it leaves resolved on j.Root. start must start a
// session on a root.
func (j *Job) BeginQuery(w Workspace, q Query, start func(*derived.Root) *screen.Session) error {
	resolvedOn := j.Root
	reads, err := resolveReads(q, resolvedOn)
	if err != nil {
		return err
	}
	asked, single := j.Request.Message.(protocol.Query), q.AsScreen()
	var censusKey string
	// Which subjects are overdue also depends on whether the table holds events.
	if j.Shards == nil && (reads.NeedsCensus() || protocol.LeavesOut(asked)) {
		censusKey = j.planCensus(&reads, single)
	}
	if single == nil {
		err = j.takeCensus(censusKey, nil, nil)
	} else {
		s := start(j.Root)
		err = j.takeCensus(censusKey, s, single)
		s.End()
	}
	if err != nil {
		return err
	}
	if j.Root != resolvedOn {
		// The formulas are now those of another edition of the catalog.
		resolvedOn = j.Root
		if reads, err = resolveReads(q, resolvedOn); err != nil {
			return err
		}
	}
	subjects := q.Subjects()
	// Notices look at the whole table, and a ranking may need its newest day.
	if protocol.WantsNotices(asked) || len(j.Request.census.tables) > 0 {
		subjects = j.Root.AllSubjects()
	}
	if err := j.begin(w, &reads, subjects, q.Subjects); err != nil {
		return err
	}
	if j.Root != resolvedOn {
		// Borrowed reports widen the dates that count.
		return q.Resolve(j.Root)
	}
	return nil
}

// resolveReads resolves a query on a root, and returns what it reads there.
func resolveReads(q Query, rt *derived.Root) (model.Reads, error) {
	if err := q.Resolve(rt); err != nil {
		return model.Reads{}, err
	}
	return q.Reads()
}

// begin starts the job on the shards that own some subjects, or the series that these read, unless
// it has been started. All shards then share the ends of tables, and borrow the series that the
// function of() reads. holders returns the subjects whose computed keys are needed.
func (j *Job) begin(w Workspace, reads *model.Reads, subjects []uint32, holders func() []uint32) error {
	named, err := reads.Others(&j.Root.Root, holders)
	if err != nil {
		return err
	}
	if j.Shards == nil {
		if len(j.Root.SplitFormulas(reads)) > 0 || j.Root.AnyPartial(reads.Ends) {
			subjects = j.Root.AllSubjects()
		}
		j.start(subjects, named)
	}
	if err := j.shareEnds(reads); err != nil || len(named) == 0 {
		return err
	}
	return j.borrow(w.History, reads, named)
}

// start sends the request to the other shards that own a subject in one of the lists.
func (j *Job) start(lists ...[]uint32) {
	j.Shards = j.node.links.Start(j.Context, j.Task, otherOwners(&j.Root.Root, lists), j.Request.encode())
}

// replaceData replaces j.Root by a root that has other data, and the same derived views.
func (j *Job) replaceData(data *model.Root) {
	with := *j.Root
	with.Root = *data
	j.Root = &with
}

// otherOwners returns the other shards that own a subject in one of the lists.
func otherOwners(rt *model.Root, lists [][]uint32) (shards []int) {
	own, count := rt.Shard()
	seen := make([]bool, count)
	seen[own] = true
	for _, subjects := range lists {
		for i := 0; i < len(subjects) && len(shards) < count-1; i++ {
			if shard := rt.ShardOf(subjects[i]); !seen[shard] {
				seen[shard] = true
				shards = append(shards, shard)
			}
		}
	}
	return shards
}
