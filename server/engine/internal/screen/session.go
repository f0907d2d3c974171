package screen

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// Session owns the state of a running screen, and keeps its working memory for the next screen. Its
// methods are the local steps of a Plan: they run compiled programs on the universe, and never talk
// to other shards.
type Session struct {
	compiler compiler
	universe universe
	machines screenMachines
	page     screenPage
	audit    auditRecord
	// passed holds the subjects that satisfy the condition of a ranking, by chunk or by block.
	passed []expr.Bits

	missing   missingValues
	diagnosed [notices.Clauses]diagnosedClause
	filter    rowFilter
	live      liveWork
	// matchKeys is nil unless Plan.ListMatches was called.
	matchKeys *matchKeys
}

// screenMachines holds the machines that run the two programs of a screen; see expressions.
type screenMachines struct{ picks, shows *expr.Machine }

// load prepares the machines for a program, and returns s.
func (s *screenMachines) load(p *screenProgram) *screenMachines {
	s.picks.Load(p.picks)
	s.shows.Load(p.shows)
	return s
}

// NewSession returns working memory for one screen at a time.
func (s *Service) NewSession() *Session {
	session := new(Session)
	session.reset(s)
	return session
}

// reset drops all working memory.
func (s *Session) reset(service *Service) {
	*s = Session{
		compiler: compiler{programs: &service.programs},
		page:     screenPage{reader: &s.universe.reader, groups: &s.universe.groups},
	}
	s.machines = screenMachines{new(expr.Machine), new(expr.Machine)}
	s.universe.init(service)
}

// Start begins a screen on a view. The caller then runs one query through a Plan, and calls End.
func (s *Session) Start(ctx context.Context, view View) {
	s.compiler.root = view.Root
	s.universe.start(ctx, view)
}

// maxScreened is the maximum number of candidates whose memory is kept for the next screen.
const maxScreened = 1 << 16

// End drops the session's references to the request and the root, and frees buffers that have grown
// large.
func (s *Session) End() {
	if s.universe.Root != nil {
		for _, m := range [...]*expr.Machine{s.machines.picks, s.machines.shows, &s.compiler.narrowing.among.machine} {
			m.Trim(int(s.universe.Root.SubjectLimit()))
		}
	}
	s.compiler.end()
	s.universe.end()
	s.page.end()
	s.audit.end()
	s.missing.reset()
	clear(s.diagnosed[:])
	s.matchKeys = nil
	s.filter = nil
	s.live.page = nil
	if cap(s.page.list) > maxScreened {
		s.reset(s.universe.service)
	}
}

// CheckParams rejects a request whose parameters are malformed or unused. The session keeps the
// parsed parameters.
func (s *Session) CheckParams(q protocol.Screening) error { return s.compiler.CheckParams(q) }

// Independent reports whether the expressions of a screen give a subject the same values in any
// universe.
func (s *Session) Independent(q *protocol.Screen) bool { return s.compiler.Independent(q) }

// Reads returns the tables, formulas and other subjects that a request reads.
func (s *Session) Reads(q protocol.Screening) (model.Reads, error) { return s.compiler.Reads(q) }

// ConditionReads returns what the condition of a ranking reads.
func (s *Session) ConditionReads(slot int, where string) (*model.Reads, error) {
	return s.compiler.ConditionReads(slot, where)
}

// compile compiles a screen and its options, and returns the group key of top_per and the program.
// It rejects a screen that costs too much at the given dates, so the universe must be open.
func (s *Session) compile(q *protocol.Screen, names screenCatalog,
	dates []int64) (*expr.GroupKey, *screenProgram, error) {
	p, err := s.compiler.program(q, names)
	if err == nil {
		err = s.compiler.compileOptions(q, names, &s.universe.budget)
	}
	if err != nil {
		return nil, nil, err
	}
	group, err := s.compiler.groupOf(&q.TopPer, names)
	if err != nil {
		return nil, nil, err
	}
	if err := s.checkScreen(p, dates); err != nil {
		return nil, nil, err
	}
	return group, p, s.universe.budget.checkQuick(p)
}

// checkScreen rejects a screen that costs too much, before it runs. dates is nil for a screen at a
// single date.
func (s *Session) checkScreen(p *screenProgram, dates []int64) error {
	cost := s.compiler.costAlong(p, dates)
	return s.universe.budget.checkCost(cost, s.universe.members.size(), max(len(dates), 1), s.universe.budget.countReporting)
}

// pick adds the members that satisfy the condition to the page's candidates, with their sort keys.
// It adds the numbers of members and of matches to r.
func (s *Session) pick(m *expr.Machine, group *expr.GroupKey, r *protocol.ScreenResult) error {
	u := &s.universe
	if s.matchKeys != nil {
		u.reader.Fail(u.reader.Query.Hold(running.Response, u.Blocks()*expr.BlockSize*matchKeyBytes))
		s.matchKeys.begin(s.page.sortKeys[0], u.Blocks())
	}
	err := m.Finish(u, func(block int, results *expr.Results) error {
		members := s.filter.keep(&u.block, results.Members)
		r.Universe += countBits(&members)
		passed := members
		if s.compiler.where {
			passed = passed.And(results.Passed(0))
		}
		r.Total += countBits(&passed)
		if u.request.Notices {
			s.audit.add(&u.block, results.Members, passed)
			s.noteMissing(members, passed, results)
		}
		if s.live.page != nil {
			s.live.page.record(&u.block, members, passed)
		}
		if s.matchKeys != nil {
			s.matchKeys.add(s.page.sortKeys[0], block, passed, &u.block, results)
		}
		s.page.add(block, &passed, &u.block, results, group)
		bytes := buffers.Bytes(s.page.list) + buffers.Bytes(s.page.keys) + buffers.Bytes(s.page.texts)
		return u.reader.Query.Hold(running.Candidates, bytes)
	})
	if err == nil {
		// Fetching a block reports the failures of earlier blocks, so only the last block is still
		// unchecked.
		err = u.reader.Failure()
	}
	return err
}
