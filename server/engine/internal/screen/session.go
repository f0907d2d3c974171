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

// Session is a screen under way, and the working memory of the next one. Its methods run compiled
// programs on its universe.
type Session struct {
	compiler compiler
	universe universe
	machines screenMachines
	page     screenPage
	audit    auditRecord
	passed   []expr.Bits // by chunk or block: who satisfies the condition of a ranking

	missing   missingValues
	diagnosed [notices.Clauses]diagnosedClause
	filter    rowFilter
	live      liveWork
	matchKeys *matchKeys // nil unless a backtest needs them
}

// screenMachines runs the programs of a session, one after the other.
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
	*s = Session{compiler: compiler{programs: &service.programs}, page: screenPage{reader: &s.universe.reader, groups: &s.universe.groups}}
	s.machines = screenMachines{new(expr.Machine), new(expr.Machine)}
	s.universe.init(service)
}

// Start begins a screen on a view. Call one method of a Plan, and then End.
func (s *Session) Start(ctx context.Context, view View) {
	s.compiler.root = view.Root
	s.universe.start(ctx, view)
}

// maxScreened is the maximum number of candidates whose memory is kept for the next screen.
const maxScreened = 1 << 16

// End lets go of what the screen has borrowed.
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

// compile returns the program of a screen, unless that costs too much at its dates, and what
// top_per groups by.
func (s *Session) compile(q *protocol.Screen, names screenCatalog, dates []int64) (*expr.GroupKey, *screenProgram, error) {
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

// checkScreen rejects a screen that costs too much, before it runs. A single one has no dates.
func (s *Session) checkScreen(p *screenProgram, dates []int64) error {
	return s.universe.budget.checkCost(s.compiler.costAlong(p, dates), s.universe.members.size(), max(len(dates), 1), s.universe.budget.countReporting)
}

// pick gathers the subjects that satisfy the condition, with their sort keys.
func (s *Session) pick(m *expr.Machine, group *expr.GroupKey, r *protocol.ScreenResult) error {
	if s.matchKeys != nil {
		s.universe.reader.Fail(s.universe.reader.Query.Hold(running.Response, s.universe.Blocks()*expr.BlockSize*matchKeyBytes))
		s.matchKeys.begin(s.page.sortKeys[0], s.universe.Blocks())
	}
	err := m.Finish(&s.universe, func(block int, results *expr.Results) error {
		members := s.filter.keep(&s.universe.block, results.Members)
		r.Universe += countBits(&members)
		passed := members
		if s.compiler.where {
			passed = passed.And(results.Passed(0))
		}
		r.Total += countBits(&passed)
		if s.universe.request.Notices {
			s.audit.add(&s.universe.block, results.Members, passed)
			s.noteMissing(members, passed, results)
		}
		if s.live.page != nil {
			s.live.page.record(&s.universe.block, members, passed)
		}
		if s.matchKeys != nil {
			s.matchKeys.add(s.page.sortKeys[0], block, passed, &s.universe.block, results)
		}
		s.page.add(block, &passed, &s.universe.block, results, group)
		return s.universe.reader.Query.Hold(running.Candidates, buffers.Bytes(s.page.list)+buffers.Bytes(s.page.keys)+buffers.Bytes(s.page.texts))
	})
	if err == nil {
		err = s.universe.reader.Failure() // of the last block
	}
	return err
}
