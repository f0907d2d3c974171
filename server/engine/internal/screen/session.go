package screen

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// Session is a screen under way, and the working memory of the next one. Its methods run compiled
// programs on its universe.
type Session struct {
	compiler
	universe
	machines screenMachines
	page     screenPage
	audit    audit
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
	*s = Session{compiler: compiler{programs: &service.programs}, page: screenPage{reader: &s.reader, groups: &s.groups}}
	s.machines = screenMachines{new(expr.Machine), new(expr.Machine)}
	s.init(service)
}

// Start begins a screen on a view. Call one method of a Plan, and then End.
func (s *Session) Start(ctx context.Context, view View) {
	s.compiler.root = view.Root
	s.start(ctx, view)
}

// maxScreened is the maximum number of candidates whose memory is kept for the next screen.
const maxScreened = 1 << 16

// End lets go of what the screen has borrowed.
func (s *Session) End() {
	if s.Root != nil {
		for _, m := range [...]*expr.Machine{s.machines.picks, s.machines.shows, &s.narrowing.among.machine} {
			m.Trim(int(s.Root.SubjectLimit()))
		}
	}
	s.compiler.end()
	s.universe.end()
	s.page.end()
	s.audit.end()
	s.missing.reset()
	clear(s.diagnosed[:])
	s.matchKeys, s.filter, s.live.page = nil, nil, nil
	if cap(s.page.list) > maxScreened {
		s.reset(s.service)
	}
}

// compile returns the program of a screen, unless that costs too much at its dates, and what
// top_per groups by.
func (s *Session) compile(q *protocol.Screen, names screenCatalog, dates []int64) (*expr.GroupKey, *screenProgram, error) {
	p, err := s.program(q, names)
	if err == nil {
		err = s.compileOptions(q, names, &s.budget)
	}
	if err != nil {
		return nil, nil, err
	}
	group, err := s.groupOf(&q.TopPer, names)
	if err != nil {
		return nil, nil, err
	}
	if err := s.checkScreen(p, dates); err != nil {
		return nil, nil, err
	}
	return group, p, s.budget.checkQuick(p)
}

// checkScreen rejects a screen that costs too much, before it runs. A single one has no dates.
func (s *Session) checkScreen(p *screenProgram, dates []int64) error {
	return s.budget.checkCost(s.costAlong(p, dates), s.members.size(), max(len(dates), 1), s.budget.reporting)
}

// pick gathers the subjects that satisfy the condition, with their sort keys.
func (s *Session) pick(m *expr.Machine, group *expr.GroupKey, r *protocol.ScreenResult) error {
	if s.matchKeys != nil {
		s.reader.Fail(s.reader.Query.Hold(running.Response, s.Blocks()*expr.BlockSize*matchKeyBytes))
		s.matchKeys.begin(s.page.sorted[0], s.Blocks())
	}
	err := m.Finish(&s.universe, func(block int, results *expr.Results) error {
		members := s.filter.keep(&s.block, results.Members)
		r.Universe += count(&members)
		passed := members
		if s.where {
			passed = passed.And(results.Passed(0))
		}
		r.Total += count(&passed)
		if s.question.Notices {
			s.audit.add(&s.block, results.Members, passed)
			s.noteMissing(members, passed, results)
		}
		if s.live.page != nil {
			s.live.page.record(&s.block, members, passed)
		}
		if s.matchKeys != nil {
			s.matchKeys.add(s.page.sorted[0], block, passed, &s.block, results)
		}
		s.page.add(block, &passed, &s.universe.block, results, group)
		return s.reader.Query.Hold(running.Candidates, buffers.Bytes(s.page.list)+buffers.Bytes(s.page.keys)+buffers.Bytes(s.page.texts))
	})
	if err == nil {
		err = s.reader.Failure() // of the last block
	}
	return err
}
