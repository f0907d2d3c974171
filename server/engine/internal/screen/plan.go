package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// Plan runs a query as a sequence of local steps and named stages. A local step computes from this
// node's data. At a stage, all shards merge what their steps have computed.
//
// A Plan has no state of its own. Its Session owns the state, and a screen takes these steps in
// this order:
//
//  1. universe.open resolves the table, the point in time and the members, and returns the catalog
//     of the names that expressions may use.
//  2. Session.compile compiles the expressions with those names, and checks their cost for those
//     members. The session's compiler holds the constants and the programs of the options "fresh"
//     and "among".
//  3. Plan.narrow runs the programs of the options, and removes the members that fail them from the
//     universe.
//  4. Session.pick evaluates the condition and the sort keys for the remaining members, and adds
//     the matches to the session's page. Plan.computeFunctions must have computed the functions of
//     the universe by then.
//
// The plan then ranks the page and computes its columns. A screen at many dates compiles once, and
// repeats steps 1, 3 and 4 at each date.
//
// Plan is this package's boundary to other nodes: a Session cannot reach a Plan, and only the files
// plan*.go may name the type. Every shard runs the same method, and all shards must pass through
// the same stages in the same order. The decision to enter a stage may therefore depend on the
// request, the catalog and values that all shards have merged, but not on local data or caches.
type Plan struct {
	// Session owns the compiler, the universe, the page and the audit of the query.
	Session *Session
	// Shards connects the plan to the other shards. It is nil if this node has all subjects, and
	// then the stages merge nothing. Shards.Leads is true on the coordinator, and on a single node.
	Shards *exchange.Exchange
}

// mergeAcrossShards is a stage that merges a value across shards, and gives the result to all
// shards. If a local step has recorded an error in the universe's reader, it returns that error
// instead.
func (p Plan) mergeAcrossShards(stage exchange.Step, v partial.Value) error {
	if err := p.Session.universe.reader.Failure(); err != nil {
		return err
	}
	return p.Shards.Share(stage, v)
}

// collect is like Plan.mergeAcrossShards, but only the coordinator receives the merged value.
func (p Plan) collect(stage exchange.Step, v partial.Value) error {
	if err := p.Session.universe.reader.Failure(); err != nil {
		return err
	}
	return p.Shards.Collect(stage, v)
}

// narrow applies the options "fresh" and "among" to a universe that was just opened. It first
// checks the limit on computed keys, such as the key in of(tag("fund"), close). On shards, it
// finally evaluates those formulas of the program that need the subjects of all shards.
func (p Plan) narrow(program *screenProgram) error {
	if err := checkKeys(p.Session.universe.Root, p.Session.universe.request, program.reads()); err != nil {
		return err
	}
	if err := p.applyOptions(); err != nil {
		return err
	}
	return p.prepareProgramFormulas(program)
}

// applyOptions restricts the universe by the option "fresh", and then by the option "among". It
// records both in u.scope, the definition of the universe, so that cross-sections can apply them on
// other days.
func (p Plan) applyOptions() error {
	s := p.Session
	u := &s.universe
	fresh := &s.compiler.narrowing.fresh
	among := &s.compiler.narrowing.among
	s.missing.reset()
	u.scope.fresh = nil
	u.scope.among = nil
	if u.Share != nil {
		// Drop the formula values of the previous date.
		clear(u.Share.formulas)
	}
	if fresh.program != nil {
		// The only constant of freshCondition is the earliest day that it accepts.
		fresh.shape.Constants[0].Number = float64(s.compiler.narrowing.firstFreshDay(&u.reader))
		if err := p.applyOption(fresh); err != nil {
			return err
		}
		u.scope.fresh = fresh
		u.scope.age = s.compiler.narrowing.age
	}
	if among.program == nil {
		return nil
	}
	// A sweep stores the values that a query computes for many dates at once (sweep.go). The
	// cross-sections in the option "among" have a different universe from the screen's
	// cross-sections, so they use their own sweep until this method returns.
	if among.program.picks.HasSections() {
		u.dates.needSweep()
		screenSweep := u.dates.sweep
		defer u.dates.useSweep(screenSweep)
		u.dates.useSweep(screenSweep.innerSweep(among, u.reader.Own()))
	}
	err := p.applyOption(among)
	u.scope.among = among
	return err
}

// applyOption restricts the universe to the subjects that satisfy an option's condition.
func (p Plan) applyOption(o *optionCondition) error {
	m := o.machine.Load(o.program.picks)
	if err := p.prepareProgramFormulas(o.program); err != nil {
		return err
	}
	if err := p.computeFunctions(&p.Session.universe, m, o.pickConstants()); err != nil {
		return err
	}
	return p.Session.restrictToOption(o, m)
}

// Satisfy appends the subjects of a ranking whose newest visible report satisfies the ranking's
// condition, in their original order. A shard appends only its own subjects.
func (p Plan) Satisfy(dst []uint32, c *Condition) ([]uint32, error) {
	s := p.Session
	names := screenCatalog{s.universe.Root, c.Moment.Own()}
	program, err := s.compiler.programs.programFor(rankingCondition(c.Where), names, &s.compiler.expressions, screenKind)
	if err != nil {
		return dst, err
	}
	// Without visible reports, no subject can satisfy the condition. A shard must still pass
	// through the stages, because other shards may have reports.
	if c.Dates.Empty && p.Shards == nil {
		return dst, nil
	}
	if err := s.openCondition(c, program); err != nil {
		return dst, err
	}
	m := s.machines.load(program)
	if err := p.prepareProgramFormulas(program); err != nil {
		return dst, err
	}
	if err := p.computeFunctions(&s.universe, m.picks, s.compiler.pickConstants()); err != nil {
		return dst, err
	}
	return s.appendPassed(dst, m.picks)
}

// LeftOut returns those of some distinct subjects that a screen would leave out as overdue or
// delisted, if it saw the reports of a ranking. A shard returns only its own subjects. LeftOut
// ignores the text and the list of subjects in c.
func (p Plan) LeftOut(c *Condition, numbers []uint32) (model.LeftOut, error) {
	u := &p.Session.universe
	if c.Dates.Empty {
		numbers = nil
	}
	u.scope = universeScope{drops: exclusions{overdue: true, delisted: true}}
	u.openRanking(c, numbers)
	u.members.partitionOwned(numbers, "")
	if err := p.agreeOnNewestDays(u, new(model.Reads)); err != nil {
		return model.LeftOut{}, err
	}
	for i := range u.Blocks() {
		if _, err := u.Block(i); err != nil {
			return model.LeftOut{}, err
		}
	}
	return model.NewLeftOut(u.leftOut), u.reader.Failure()
}

// RankingNotices returns the notices of a ranking that has just run.
func (p Plan) RankingNotices(r *Ranking) ([]protocol.Notice, error) {
	if err := p.Session.auditRanking(r); err != nil {
		return nil, err
	}
	return p.gatherNotices()
}

// screenNotices returns the notices of a screen or a request for groups that has just run. onPage
// lists this shard's subjects on the page.
func (p Plan) screenNotices(q *protocol.Screen, program *screenProgram, onPage []uint32) ([]protocol.Notice, error) {
	s := p.Session
	if err := s.auditScreen(q, program, onPage); err != nil {
		return nil, err
	}
	s.audit.Listed = q.Subjects
	all, err := p.gatherNotices()
	// A simulated query is a panel or the backtest of a portfolio. It gets no notice
	// "missing_data", because its first dates commonly lack history.
	if err != nil || s.audit.simulated() {
		return all, err
	}
	missing, err := p.missingNotice(q, program)
	// A count of zero means that there is no notice.
	if missing.Count > 0 {
		all = append(all, missing)
	}
	return all, err
}

// gatherNotices runs the rules of the audit, and merges their findings across shards. That takes
// two rounds, because some rules follow up on what all shards have found in the first round.
// Only the coordinator returns notices.
func (p Plan) gatherNotices() ([]protocol.Notice, error) {
	s := p.Session
	s.audit.Inspect()
	err := p.mergeAcrossShards("findings", func(f *partial.Fold) {
		s.audit.FirstRound(f)
		s.missing.counts(f)
	})
	if err != nil {
		return nil, err
	}
	s.audit.FollowUp()
	if err := p.collect("follow-up", s.audit.SecondRound); err != nil || !p.Shards.Leads() {
		return nil, err
	}
	return s.audit.Describe(), s.universe.reader.Failure()
}
