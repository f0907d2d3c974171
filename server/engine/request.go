package engine

import (
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/scatter"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

// request is a read, with the place for its response. All reads but the direct ones take one path:
// run, which calls execute on this node alone and, if that is not enough, on all shards.
type request struct {
	op                protocol.Op // of message
	message, response protocol.Message
	each              func() error // after each date

	// Of an execution, whose message is what was prepared.
	prepared     *Prepared // nil on other shards
	change       protocol.Change
	screen       *screen.Prepared
	screenChange *protocol.ScreenChange

	memo *impact.Memo // A watch remembers its last result here.

	// Of the parts of a backtest.
	matches *protocol.PanelBatch // see screen.Plan.ListMatches
	prices  *priceReader
	holds   bool // see screen.Plan.HoldRows

	// portfolio is screen.View.Portfolio.
	portfolio bool

	delivered screen.Progress
}

// Call executes any read with its caller's context. It is for the node; other programs use the
// methods of each operation. c.Prepared is a *Prepared, or for the screen of a watch an
// *impact.Memo.
func (r Reader) Call(ctx context.Context, c operation.Call) (applied uint64, err error) {
	switch p, _ := c.Prepared.(*Prepared); c.Op {
	case protocol.OpPrepare:
		err = r.prepare(ctx, p, c.Request.(protocol.Query), c.Response.(*protocol.Result))
	case protocol.OpPage:
		*c.Response.(*protocol.PageResult), err = r.page(ctx, c.Request.(*protocol.Page))
	case protocol.OpPanel:
		err = r.onOneRoot("panel", func(r Reader) error {
			return r.run(ctx, &request{op: c.Op, message: c.Request, response: c.Response, each: c.Each})
		})
	case protocol.OpExecute:
		err = r.run(ctx, &request{op: p.op, message: p.query, response: c.Response, prepared: p, change: c.Request.(*protocol.Execute).Change})
	default:
		memo, _ := c.Prepared.(*impact.Memo)
		if memo != nil {
			memo.Reused = nil
		}
		err = r.run(ctx, &request{op: c.Op, message: c.Request, response: c.Response, each: c.Each, memo: memo})
	}
	if err != nil {
		return 0, err
	}
	return *operation.Applied(c.Response), nil
}

// onOneRoot holds the newest root for a read that must not start again on another.
func (r Reader) onOneRoot(name string, read func(Reader) error) error {
	if r.root == nil {
		rt, release := r.e.holdNewest()
		defer release()
		r.root = rt
	}
	return heldRootError(name, read(r))
}

// heldRootError explains the errors of a read that could not start again on another root.
func heldRootError(name string, err error) error {
	if _, mixed := errors.AsType[*exchange.VersionError](err); mixed {
		err = protocol.Errorf(protocol.CodeUnsupported, "%s: it needs an upgraded node of each shard: %v", name, err)
	} else if errors.Is(err, ErrNotKept) {
		err = protocol.Errorf(protocol.CodeUnavailable, "the data of this node was replaced during the query; try again")
	}
	return err
}

// errSplit means that a request reads a table of which this engine has only a share. It never
// leaves run.
var errSplit = errors.New("engine: the query reads a split table")

// run executes a request.
func (r Reader) run(ctx context.Context, q *request) error {
	query := running.From(ctx)
	query.Bind(r.e.queries, q.op, q.message)
	err := r.attempt(ctx, func(rt *derived.Root, sc *scratch) error { return q.execute(rt, sc, nil) })
	if errors.Is(err, errSplit) {
		err = r.coordinate(ctx, *q)
	}
	return query.Cause(err)
}

// execute is the handler of each read, on one root. j is nil unless the request runs on all shards.
func (r *request) execute(rt *derived.Root, sc *scratch, j *scatter.Job) error {
	switch e := sc.engine; response := r.response.(type) {
	case *protocol.Result:
		response.Reset()
		err := r.query(rt, sc, j, response)
		if sc.takeFormer() && err == nil {
			response.SetRenamed(rt.Renamed(listedBy(r.message.(protocol.Query))))
		}
		return err
	case *protocol.ScreenResult, *protocol.Explanation, *protocol.GroupList, *protocol.PanelBatch:
		if served, err := r.fromSheet(rt, sc, j); served || err != nil {
			return err
		}
		asked, err := fillSaved(rt, sc, r.message.(protocol.Screening))
		if err != nil {
			return err
		}
		return r.withRenamed(rt, asked, func() error { return r.screening(rt, sc, j, asked) })
	case *protocol.Performance:
		return r.returns(rt, sc, j != nil)
	case *protocol.SubjectList, *protocol.ValueList:
		scope, err := scopeOf(&rt.Root, r.message)
		switch {
		case err != nil:
			return err
		case j != nil:
			return r.listOnShards(j, e, scope)
		}
		return r.list(e, rt, &scope)
	case *protocol.Resolution:
		*response = protocol.Resolution{Applied: rt.Applied(), Request: r.message.(*protocol.Resolve).Request}
		return savedscreen.ResolveBacktest(&response.Request, rt.Catalog().CopyTables(), sc.today(rt))
	case *protocol.LongQueries:
		*response = protocol.LongQueries{Applied: rt.Applied(), Queries: e.longQueries(r.message)}
	case *protocol.Catalog:
		*response = *e.Catalog()
	case *protocol.FeedList:
		*response = *e.Feeds()
	case *protocol.ImportList:
		all, err := e.AllImports(sc.ctx)
		if err != nil {
			return err
		}
		*response = *all
	default:
		return operation.Unsupported(r.op)
	}
	return nil
}

// query executes a request whose response is a protocol.Result.
func (r *request) query(rt *derived.Root, sc *scratch, j *scatter.Job, response *protocol.Result) error {
	switch {
	case j != nil:
		return queryOnShards(j, sc, response)
	case r.prices != nil:
		return r.prices.query(rt, sc, r.message.(protocol.Query))
	case r.prepared != nil:
		return r.prepared.at(rt, sc, &r.change, response)
	}
	return sc.engine.query(rt, sc, r.message.(protocol.Query), response)
}

// fromSheet serves a request for a saved screen at one date from the screen's sheet, if it can. The
// cost of a saved screen is not known in advance, so an event loop serves it in no other way.
func (r *request) fromSheet(rt *derived.Root, sc *scratch, j *scatter.Job) (served bool, err error) {
	q, isScreen := r.message.(*protocol.Screen)
	if !isScreen || q.Saved == "" || j != nil || r.portfolio {
		return false, nil
	}
	if q.Notices {
		sc.outset.note(sc.engine)
	}
	p := screen.Plan{Session: sc.beginScreen(rt)}
	defer p.Session.End()
	page := r.response.(*protocol.ScreenResult)
	if served, err = p.ScreenFromSheet(q, r.memo != nil, page); served {
		page.SetRenamed(rt.Renamed(listedByScreen(q)))
		if r.memo != nil {
			r.memo.State = nil
		}
	} else if err == nil && sc.quick {
		err = ErrExpensive
	}
	return served, err
}

// screening executes a screen, or a request of its kind.
func (r *request) screening(rt *derived.Root, sc *scratch, j *scatter.Job, asked protocol.Screening) (err error) {
	const manyColumns = 1_000 // compiling them takes tens of milliseconds
	if len(asked.Question().Columns) > manyColumns {
		if err := sc.query.Lengthy(); err != nil {
			return err
		}
	}
	if r.screen != nil && r.screenChange.Params != "" { // they may name other subjects
		asked = new(override.Screen(r.screen.Query, r.screenChange))
	}
	if asked.Question().Notices {
		sc.outset.note(sc.engine)
	}
	sc.portfolio = r.portfolio
	p := screen.Plan{Session: sc.beginScreen(rt)}
	defer func(s *screen.Session) {
		s.End()
		sc.portfolio = false
	}(p.Session)
	if err := p.Session.CheckParams(asked); err != nil {
		return err
	}
	if j != nil {
		p, err = j.BeginScreen(sc.workspace(), asked, p.Session, sc.beginScreen)
	} else if scatter.ScreenNeedsShards(&rt.Root, p.Session, asked) {
		err = errSplit
	}
	if err != nil {
		return err
	}
	page, _ := r.response.(*protocol.ScreenResult)
	switch asked := asked.(type) {
	case *protocol.Backtest:
		if r.matches != nil {
			p.ListMatches(r.matches)
		}
		if r.holds {
			p.HoldRows()
		}
		return p.Backtest(asked, &r.delivered.Done, page, r.each)
	case *protocol.Panel:
		r.delivered, err = p.Panel(asked, r.delivered, r.response.(*protocol.PanelBatch), r.each)
		return err
	case *protocol.Explain:
		return p.Explain(asked, r.response.(*protocol.Explanation))
	case *protocol.Groups:
		return p.Groups(asked, r.response.(*protocol.GroupList))
	}
	if r.screen != nil {
		return p.Execute(r.screen, r.screenChange, &r.delivered.Done, page, r.each)
	}
	if r.memo != nil && j == nil {
		r.memo.Reused, err = p.LiveScreen(asked.Question(), livePageOf(r.memo), sc.engine.tracker.currentJournal(), page)
		return err
	}
	return p.Screen(asked.Question(), page)
}

// livePageOf returns what a watch remembers, which is nothing at first.
func livePageOf(memo *impact.Memo) *screen.LivePage {
	if memo.State == nil {
		memo.State = new(screen.LivePage)
	}
	return memo.State.(*screen.LivePage)
}

// leaveOut removes the overdue and delisted subjects from a resolved ranking. shards is nil unless
// the ranking runs on all shards. Each shard then removes only its own subjects, and caches
// nothing, because its versions do not cover the reports of the other shards.
func (p *plan) leaveOut(q protocol.Query, c *protocol.Change, sc *scratch, shards *exchange.Exchange) error {
	topic, _ := q.Scope()
	var t derived.RankedTopic
	if err := p.describeTopic(&t, sc.engine, topic, rankingTime(q, c), q.Asked().KnownAt); err != nil {
		return err
	}
	var subjects model.LeftOut
	cached := false
	if shards == nil {
		subjects, cached = sc.engine.leftOut.Find(p.Root, &t)
	}
	if !cached {
		var err error
		if subjects, err = p.findLeftOut(&t, sc, shards); err != nil {
			return err
		}
		if shards == nil {
			sc.engine.leftOut.Store(p.Root, &t, subjects)
		}
	}
	p.Root.LeaveOut(&p.Selection, subjects, &sc.Resolver)
	return nil
}

// findLeftOut judges all members of a topic, so that its selections share the result.
func (p *plan) findLeftOut(t *derived.RankedTopic, sc *scratch, shards *exchange.Exchange) (model.LeftOut, error) {
	c := screen.Condition{Moment: t.Moment, Subjects: p.Selection}
	c.Filter, c.Dates = t.Limits.Select(t.Types)
	members := p.Root.TopicMembers(t.Name)
	if p.Past {
		members = p.Root.TopicAt(t.Name, p.Day)
	}
	s := screen.Plan{Session: sc.beginScreen(p.Root), Shards: shards}
	defer s.Session.End()
	subjects, err := s.LeftOut(&c, members)
	if errors.Is(err, ErrExpensive) { // For a ranking, event loops expect only this error.
		err = ErrNotResident
	}
	return subjects, err
}

// satisfy keeps the subjects of a ranking whose newest report that counts satisfies its condition,
// in their order. shards is nil unless it runs on all of them.
func (p *plan) satisfy(q protocol.Query, c *protocol.Change, sc *scratch, shards *exchange.Exchange) (err error) {
	if p.findFormulas(&sc.formulas.Evaluation, p.columns) { // their limit counts the subjects before the condition
		if _, err := p.checkKeys(sc.formulas.Columns); err != nil {
			return err
		}
	}
	s := screen.Plan{Session: sc.beginScreen(p.Root), Shards: shards}
	defer s.Session.End()
	condition := p.condition(q, c, sc.engine)
	sc.passed, err = s.Satisfy(sc.passed[:0], &condition)
	p.Set, p.Numbers, p.Distinct, p.kept = model.SubjectSet{}, sc.passed, true, nil
	return err
}

// notices returns those of a ranking that has just run. shards is as for satisfy.
func (p *plan) notices(audited *screen.Ranking, returned []*protocol.Subject, sc *scratch, shards *exchange.Exchange) ([]protocol.Notice, error) {
	p.completeAudit(audited, returned, sc)
	s := screen.Plan{Session: sc.beginScreen(p.Root), Shards: shards}
	defer s.Session.End()
	found, err := s.RankingNotices(audited)
	if errors.Is(err, ErrExpensive) { // for a ranking, event loops expect only this error
		return nil, ErrNotResident
	}
	return found, err
}
