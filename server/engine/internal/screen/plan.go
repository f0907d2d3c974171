package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// Plan runs a query as a sequence of local steps, which are methods of its Session, and of named
// stages, at which all shards merge what these have computed. It is this package's boundary to
// other nodes: a Session cannot reach it, and only the files plan*.go may name it.
//
// All shards must take the same stages. So a method of Plan may branch on the request, the catalog
// and shared values, but not on local data or caches.
type Plan struct {
	*Session
	Shards *exchange.Exchange // nil = this node has all subjects, and stages merge nothing
}

// share merges a value on all shards, unless it was computed after an error.
func (p Plan) share(stage exchange.Step, v partial.Value) error {
	if err := p.reader.Failure(); err != nil {
		return err
	}
	return p.Shards.Share(stage, v)
}

// collect is share for a value that only the coordinator needs.
func (p Plan) collect(stage exchange.Step, v partial.Value) error {
	if err := p.reader.Failure(); err != nil {
		return err
	}
	return p.Shards.Collect(stage, v)
}

// narrow applies fresh and among to a universe that was just opened, and evaluates the formulas of
// the universe that the screen reads at its date.
func (p Plan) narrow(program *screenProgram) error {
	if err := checkKeys(p.Root, p.question, program.reads()); err != nil {
		return err
	}
	if err := p.options(); err != nil {
		return err
	}
	return p.formulasOf(program)
}

// options applies fresh and among.
func (p Plan) options() error {
	fresh, among := &p.narrowing.fresh, &p.narrowing.among
	p.missing.reset()
	if p.scope.fresh, p.scope.among = nil, nil; p.Share != nil {
		clear(p.Share.formulas) // those of the previous date
	}
	if fresh.program != nil {
		fresh.shape.Constants[0].Number = float64(p.narrowing.firstFreshDay(&p.reader))
		if err := p.option(fresh); err != nil {
			return err
		}
		p.scope.fresh, p.scope.age = fresh, p.narrowing.age
	}
	if among.program == nil {
		return nil
	}
	if among.program.picks.HasSections() { // theirs is another universe than that of the screen's
		p.dates.needSweep()
		defer p.dates.useSweep(p.dates.sweep)
		p.dates.useSweep(p.dates.sweep.of(among, p.reader.Own))
	}
	err := p.option(among)
	p.scope.among = among
	return err
}

// option restricts the universe to the subjects that satisfy an option's condition.
func (p Plan) option(o *option) error {
	m := o.machine.Load(o.program.picks)
	if err := p.formulasOf(o.program); err != nil {
		return err
	}
	if err := p.functions(&p.universe, m, o.picked()); err != nil {
		return err
	}
	return p.apply(o, m)
}

// Satisfy appends the subjects whose newest report that counts satisfies the condition of a
// ranking, in their order. On a shard they are its own.
func (p Plan) Satisfy(dst []uint32, c *Condition) ([]uint32, error) {
	program, err := p.programs.of(&protocol.Screen{Where: c.Where}, screenCatalog{p.Root, c.Slot}, &p.expressions, ofScreen)
	if err != nil || c.Dates.Empty && p.Shards == nil { // other shards may have reports
		return dst, err
	}
	if err := p.openCondition(c, program); err != nil {
		return dst, err
	}
	m := p.machines.load(program)
	if err := p.formulasOf(program); err != nil {
		return dst, err
	}
	if err := p.functions(&p.universe, m.picks, p.picked()); err != nil {
		return dst, err
	}
	return p.appendPassed(dst, m.picks)
}

// RankingNotices returns the notices of a ranking that has just run.
func (p Plan) RankingNotices(r *Ranking) ([]protocol.Notice, error) {
	rows, err := p.auditRanking(r)
	if err != nil {
		return nil, err
	}
	return p.notices(rows)
}

// screenNotices returns the notices of a screen or of groups that have just run. returned are this
// shard's subjects on the page, and rows is the coordinator's number of rows before paging.
func (p Plan) screenNotices(q *protocol.Screen, program *screenProgram, returned []uint32, rows int) ([]protocol.Notice, error) {
	if err := p.auditScreen(q, program, returned); err != nil {
		return nil, err
	}
	if !p.Shards.Leads() {
		rows = 0
	}
	p.audit.Listed = q.Subjects
	all, err := p.notices(rows)
	if err != nil || p.audit.Simulated { // a backtest has the notice warm_up instead
		return all, err
	}
	n, err := p.missingNotice(q, program)
	if n.Count > 0 {
		all = append(all, n)
	}
	return all, err
}

// notices gathers the findings of an audit. The rows of all shards are summed.
func (p Plan) notices(rows int) ([]protocol.Notice, error) {
	p.audit.Inspect(rows)
	err := p.share("findings", func(f *partial.Fold) {
		p.audit.FirstRound(f)
		p.missing.counts(f)
	})
	if err != nil {
		return nil, err
	}
	p.audit.FollowUp()
	if err := p.collect("follow-up", p.audit.SecondRound); err != nil || !p.Shards.Leads() {
		return nil, err
	}
	return p.audit.Describe(), p.reader.Failure()
}
