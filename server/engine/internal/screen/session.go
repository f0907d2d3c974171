package screen

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Session owns the state of a running screen, and keeps its working memory for the next screen. Its
// methods are the local steps of a Plan: they run compiled programs on the universe, and never talk
// to other shards.
type Session struct {
	compiler compiler
	universe universe
	machines screenMachines
	// page collects and sorts the matches, and fills in the result.
	page screenPage
	// audit records what the query has read and matched, from which its notices are derived.
	audit auditRecord

	// These two fields hold the findings about missing values (missing.go and diagnosis.go). They
	// have one entry for each clause: the condition, the option "among" and the first sort key.
	missing   missingValues
	diagnosed [notices.Clauses]diagnosedClause
	// filter is nil unless the screen's field "Only" must be applied to the rows (rowfilter.go).
	filter rowFilter
	// sheet is the working memory for a request that reads a sheet.
	sheet sheetReader
	// live is the working memory for a watched screen. live.page is nil for all other queries.
	live liveWork
	// matchKeys is nil unless Plan.ListMatches was called.
	matchKeys *matchKeys
}

// screenMachines holds the machines that run the two programs of a screen. The program "picks"
// evaluates the condition and the sort keys, and the program "shows" computes the output columns.
type screenMachines struct{ picks, shows *expr.Machine }

// whereResult is the index of the condition in the results of the program "picks", if there is a
// condition.
const whereResult = 0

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
	// The root is nil if the session was not started.
	if s.universe.Root != nil {
		for _, m := range [...]*expr.Machine{s.machines.picks, s.machines.shows, &s.compiler.narrowing.among.machine} {
			m.Trim(int(s.universe.Root.SubjectLimit()))
		}
	}
	s.compiler.end()
	s.universe.end()
	s.page.end()
	s.audit.end()
	s.sheet.end()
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

// ComparesSpans reports whether the spans of flows may affect the result of a screen.
func (s *Session) ComparesSpans(q *protocol.Screen) bool { return s.compiler.comparesSpans(q) }

// Reads returns the tables, formulas and other subjects that a request reads.
func (s *Session) Reads(q protocol.Screening) (model.Reads, error) { return s.compiler.Reads(q) }

// ConditionReads returns what the condition of a ranking reads.
func (s *Session) ConditionReads(slot int, where string) (*model.Reads, error) {
	return s.compiler.ConditionReads(slot, where)
}

// setRequestedPage validates the offset and the limit of a request, and stores them in the page.
// named is the number of subjects that the request names as its rows.
func (s *Session) setRequestedPage(offset, limit, named int) (err error) {
	page := &s.page.cut
	s.page.whole = protocol.AsksForAll(limit, named)
	page.Offset, page.Limit, err = validate.Page(offset, protocol.PageRows(limit, named), protocol.DefaultLimit, protocol.MaxLimit)
	return err
}

// compile compiles a screen and its options "fresh" and "among". It returns the key by which
// top_per groups the matches, which is nil without top_per, and the program. dates is nil for a
// screen at a single date.
//
// compile also rejects a screen that costs too much. The cost depends on the number of members, so
// the universe must be open.
func (s *Session) compile(q *protocol.Screen, names screenCatalog,
	dates []int64) (*expr.GroupKey, *screenProgram, error) {
	p, err := s.compiler.compileScreen(q, names, &s.universe.budget)
	if err != nil {
		return nil, nil, err
	}
	group, err := s.compiler.parseTopPer(&q.TopPer, names)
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
	u := &s.universe
	costPerSubjectAndDate := s.compiler.costAlong(p, dates)
	return u.budget.checkCost(costPerSubjectAndDate, u.members.size(), max(len(dates), 1), u.budget.countReporting)
}

// pick runs the program "picks", which the machine m has loaded, on each block. It adds the members
// that satisfy the condition to the page's candidates, with their sort keys. It counts the members
// in r.Universe, the matches in r.Total, and the overdue and delisted subjects in r.LeftOut.
func (s *Session) pick(m *expr.Machine, group *expr.GroupKey, r *protocol.ScreenResult) error {
	u := &s.universe
	if s.matchKeys != nil {
		// Plan.ListMatches needs room for the sort key of every row. Fail ignores a nil error.
		u.reader.Fail(u.reader.Query.Hold(running.Response, u.Blocks()*expr.BlockSize*matchKeyBytes))
		s.matchKeys.begin(s.page.sortKeys[0], u.Blocks())
	}
	err := m.Finish(u, func(block int, results *expr.Results) error {
		members := s.filter.keep(&u.block, results.Members)
		r.Universe += countBits(&members)
		passed := members
		if s.compiler.where {
			passed = passed.And(results.Passed(whereResult))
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
		// Count the candidates against the query's memory limit.
		return u.reader.Query.Hold(running.Candidates, s.page.bytes())
	})
	if err == nil {
		// Errors of reading are recorded in the reader. universe.Block returns those of earlier
		// blocks, so only the last block is still unchecked.
		err = u.reader.Failure()
	}
	r.LeftOut = s.countLeftOut()
	return err
}
