package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A request begins as on any node. If it turns out to read a table of which the engine has only a
// share, it starts again as a job, which this engine coordinates. The other shards run the same job
// on the root of the same index, each for its own subjects (DESIGN.md).
//
// With request.go and shards.go, the files scatter*.go are the engine's boundary to other
// nodes. No other file may name a job or the exchange.

// job is one engine's part of a request that runs on several shards.
type job struct {
	*request
	sc      *scratch
	root    *derived.Root
	header  taskHeader
	x       *exchange.Exchange // on the coordinator, nil until begin
	share   screen.Share
	invalid error // why the job did not begin
}

// A job starts again if a node is lost on the way, at first with the same root.
const (
	maxScatters  = 3
	scatterPause = 10 * time.Millisecond
)

// scatter coordinates a request, or has a node of another version do so.
func (r Reader) scatter(ctx context.Context, q request) error {
	if r.memory && q.op != protocol.OpReturns { // RETURNS only holds a root; each of its requests comes here if it must
		return ErrNotResident // it would wait for other nodes
	}
	var undelivered error // after which the job must not start again
	if each := q.each; each != nil {
		q.each = func() error { undelivered = each(); return undelivered }
	}
	rt, release := r.root, func() {}
	defer func() { release() }()
	var began outset // of rt
	for try := 1; ; try++ {
		if r.root == nil && (try == 1 || try == maxScatters) {
			release()
			rt, release = r.e.holdNewest()
			began = outset{}
		}
		began.note(r.e)
		q.census = census{}
		j := &job{request: &q, root: rt, header: taskHeader{kind: taskRead, index: rt.Applied(), nextChange: rt.NextChange(), now: r.e.now()}}
		j.header.zoneDays = rt.Catalog().ZoneDays(j.header.now)
		sc := r.e.working(ctx, r.memory)
		sc.quick, sc.outset = r.quick, began
		err := j.run(sc)
		if mixed, ok := errors.AsType[*exchange.VersionError](err); ok && r.root == nil && !operation.Forwarded(ctx) {
			err = r.e.forward(ctx, mixed, try, rt.Applied(), &q)
		} else if ok || j.x == nil { // its caller forwards it, or its own requests have tried again
			return err
		}
		if undelivered != nil {
			return undelivered
		}
		if try == maxScatters || !errors.Is(err, protocol.ErrUnavailable) {
			return err
		}
		if running.From(ctx).Vacate(); pause.For(ctx, scatterPause) != nil {
			return err
		}
	}
}

// follow runs this engine's part of a request that another one coordinates.
func (e *Engine) follow(ctx context.Context, x *exchange.Exchange, h taskHeader, body []byte) error {
	e.current() // a day may have begun
	rt, release, err := e.hold(ctx, h.index)
	if err != nil {
		return fmt.Errorf("%w: %w", errDeclined, err)
	}
	defer release()
	if rt.NextChange() != h.nextChange {
		return fmt.Errorf("%w: by its clock, other dated attributes are in effect", errDeclined)
	}
	q, err := decodeRequest(body)
	if err != nil {
		return err
	}
	part := running.Begin(ctx, running.Origin{})
	defer part.End()
	part.Bind(e.queries, protocol.OpShard, q.message)
	x.Serves(part)
	return part.Cause((&job{request: q, root: rt, header: h, x: x}).run(e.working(part, false)))
}

// run executes the job, and gives its working memory back.
func (j *job) run(sc *scratch) error {
	j.sc, sc.now, sc.zoneDays, sc.share = sc, j.header.now, j.header.zoneDays, &j.share
	defer func() {
		if sc.engine.end(sc); j.x != nil {
			j.x.Close()
		}
	}()
	err := sc.try(j.root, func(rt *derived.Root, sc *scratch) error { return j.execute(rt, sc, j) })
	if errors.Is(err, series.ErrMoved) {
		return protocol.Errorf(protocol.CodeUnavailable, "the data of a shard was replaced during the query")
	}
	return cmp.Or(err, j.invalid)
}

// begin must precede reading reports. On the coordinator it starts the job on the shards that own
// some subjects, or what they read. Then all share the ends of tables and borrow the series of the
// function of, which replaces j.root. holders returns the subjects whose computed keys are needed.
func (j *job) begin(reads *model.Reads, subjects []uint32, holders func() []uint32) error {
	named, err := reads.Others(&j.root.Root, holders)
	if err != nil {
		return err
	}
	if j.x == nil {
		if len(j.root.SplitFormulas(reads)) > 0 || j.root.AnyPartial(reads.Ends) {
			subjects = j.root.AllSubjects()
		}
		j.x = j.sc.engine.open(j.sc.ctx, j.header, otherOwners(&j.root.Root, subjects, named), j.encode())
	}
	if err := j.shareEnds(reads); err != nil || len(named) == 0 {
		return err
	}
	return j.borrow(reads, named)
}

// beginScreen is begin for a screen, or a request of its kind, and returns its plan.
func (j *job) beginScreen(s *screen.Session, asked protocol.Screening) (screen.Plan, error) {
	q, single := asked.Question(), j.singleScreen(asked)
	listed := func() []string {
		if len(q.Only) > 0 && !q.TopPerFirst && s.Independent(q) {
			return q.Only
		}
		return q.Subjects
	}
	var key string
	if j.x == nil {
		reads, err := s.Reads(asked)
		mayDropOverdue := err == nil && q.Fresh == "" && (j.portfolio || len(listed()) == 0)
		if mayDropOverdue || err == nil && reads.NeedsCensus() {
			key = j.planCensus(&reads, single)
		}
	}
	if err := j.takeCensus(key, s, single); err != nil {
		return screen.Plan{}, err
	}
	s = j.sc.beginScreen(j.root)
	if j.sc.quick { // it rejects what would have to be borrowed
		return screen.Plan{Session: s, Shards: j.x}, nil
	}
	reads, err := s.Reads(asked)
	if err != nil { // before it reads a report, the plan meets this error, or one that a single node reports first
		j.invalid = err
		return screen.Plan{Session: s}, nil
	}
	if j.screen != nil {
		for _, text := range j.screenChange.Texts {
			reads.AddConstants(expr.Constant{Text: text})
		}
	}
	subjects := j.root.AllSubjects()
	// Notices, panels and the stage for newest days look at the whole table.
	needsAllShards := q.Notices || j.op == protocol.OpPanel || len(j.census.tables) > 0 && !j.census.hasDays
	if keys := listed(); len(keys) > 0 && !needsAllShards {
		subjects = j.root.FindAll(&j.sc.Resolver, keys)
	}
	err = j.begin(&reads, subjects, func() []uint32 { return screen.KeyHolders(&j.root.Root, asked.Question()) })
	return screen.Plan{Session: j.sc.beginScreen(j.root), Shards: j.x}, err
}

// otherOwners returns the other shards that own a subject in one of the lists.
func otherOwners(rt *model.Root, lists ...[]uint32) (shards []int) {
	share := rt.Share()
	if share == nil {
		return nil
	}
	seen := make([]bool, share.Shards)
	seen[share.Shard] = true
	for _, subjects := range lists {
		for i := 0; i < len(subjects) && len(shards) < share.Shards-1; i++ {
			if shard := rt.ShardOf(subjects[i]); !seen[shard] {
				seen[shard], shards = true, append(shards, shard)
			}
		}
	}
	return shards
}

// errDiffers means that a message names what this engine does not have at the same index.
var errDiffers = protocol.Errorf(protocol.CodeInternal, "the shards differ in their tables or subjects")
