package screen

import (
	"cmp"
	"maps"
	"math"
	"math/bits"
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// sectionResults holds the results of an expr.Section, which is a function of the universe inside a
// function over time. Each step of the outer function needs the results of its own day.
//
// A first pass over the steps only demands these days, and a stage of the plan then computes them
// (plan_sections.go). A day is kept for as long as every tile demands it.
type sectionResults struct {
	days map[sectionDate]*sectionDay
	// recent is a direct-mapped cache of days, which saves most lookups in the map.
	recent [1024]*sectionDay
	// lacking holds the encoded dates that have been demanded but not computed.
	lacking map[string]int
	path    sectionPath
	// steps is a scratch buffer of followPeriods.
	steps []pit.PeriodStep
}

// sectionPath caches the sequence of days that the previous subject's steps read or demanded. The
// next subject usually has reports on the same days, and then needs no lookups.
type sectionPath struct {
	sectionUse
	// days is in descending order.
	days []int32
	// values holds the sectionDay.values of each day or period.
	values [][]float64

	// periods replaces days if the steps are monthly or quarterly.
	periods []pit.PeriodStep
}

// maxPathDays is the number of days into a sectionPath beyond which the path is started afresh.
const maxPathDays = 4 * pit.MaxTile

// sectionUse describes how steps access a cross-section. A sectionPath is valid for only one
// sectionUse.
type sectionUse struct {
	// at and known are the query's limits on report dates and declare dates.
	at, known int64
	// until is the limit on report dates in the table that supplies the steps; see model.Period.
	until int64
	// demands is set in the pass that only demands days.
	demands bool
}

// sectionDay holds the results of a cross-section at one date.
type sectionDay struct {
	sectionDate
	// values is indexed by subject number. It is nil until it is computed.
	values []float64
	// used is set if the current tile has demanded the day.
	used bool
}

// universeScope records how a universe was defined, so that a cross-section can open the same
// universe on another day. The zero value means all subjects.
type universeScope struct {
	// request is set for the universe of a screen.
	request *protocol.Screen
	// fresh and among are the screen's options that have been applied so far.
	fresh, among *optionCondition
	age          expr.Span
	// topic and formulaAge are the settings topic and fresh of a formula.
	topic      string
	formulaAge expr.Span
	// ranked lists the subjects of a ranking, if ofRanking is set.
	ranked    []uint32
	ofRanking bool
}

// sectionOf returns the cross-section with an id, and creates it if necessary.
func (s *sweep) sectionOf(id string) *sectionResults {
	if s.sections[id] == nil {
		putInMap(&s.sections, id, &sectionResults{days: map[sectionDate]*sectionDay{}})
	}
	return s.sections[id]
}

// demand returns the entry of a date, and keeps it for this tile and the next tile. A new entry is
// recorded as lacking.
func (s *sectionResults) demand(date sectionDate) *sectionDay {
	d := s.days[date]
	if d == nil {
		d = &sectionDay{sectionDate: date}
		s.days[date] = d
		putInMap(&s.lacking, date.encode(), 1)
	}
	d.used = true
	return d
}

// dropUnused frees the days that the ending tile has not demanded, and marks the other days as
// unused.
func (s *sectionResults) dropUnused(memory *sweepMemory) {
	clear(s.recent[:])
	s.path = sectionPath{}
	for date, d := range s.days {
		if !d.used {
			memory.sections -= valueBytes * len(d.values)
			delete(s.days, date)
		}
		d.used = false
	}
}

// sectionTask is the computation of one cross-section at one date.
type sectionTask struct {
	*expr.SectionRun
	reads *model.Reads
	day   *sectionDay
}

// takeLacking turns the lacking dates of the cross-sections of one kind into tasks. The dates of
// all shards must have been merged. It returns the dates in ascending order, and the tasks that are
// due at each date.
func (u *universe) takeLacking(runs []expr.SectionRun,
	kind sectionKind) (dates []sectionDate, due map[sectionDate][]sectionTask, err error) {
	for i := range runs {
		s := u.dates.sweep.sectionOf(runs[i].ID)
		runKind := sectionKind{formulas: runs[i].Formula, periods: !isDaily(u.Root, runs[i].Table)}
		if runKind != kind || len(s.lacking) == 0 {
			continue
		}
		reads := new(model.Reads)
		reads.AddInputs(u.Root.Catalog(), runs[i].Inputs())
		for _, key := range slices.Collect(maps.Keys(s.lacking)) {
			in := partial.NewReader([]byte(key))
			date := decodeSectionDate(in)
			d := s.demand(date)
			putInMap(&due, date, append(due[date], sectionTask{&runs[i], reads, d}))
			err = cmp.Or(err, in.Close())
		}
		clear(s.lacking)
		s.path = sectionPath{}
	}
	return slices.SortedFunc(maps.Keys(due), sectionDate.compare), due, err
}

// chargeSections charges the budget for all tasks, assuming that the universe has its current size
// at every date.
func (s *Session) chargeSections(due map[sectionDate][]sectionTask) {
	cost := s.compiler.narrowing.slidingCost() * float64(len(due))
	for _, tasks := range due {
		for _, task := range tasks {
			cost += task.SlidingCost()
		}
	}
	s.universe.budget.charge(cost * float64(s.universe.budget.countReporting()))
}

// Section implements pit.Sections. It stores in dst the cross-section's value for each step of
// pieces. If dst is nil, it only demands the days of these steps. Steps between windows may not
// have been demanded, and then their values are missing.
func (s *sweep) Section(r *pit.Reader, run *expr.SectionRun, t *pit.Table, pieces []pit.Piece, dst []float64) []float64 {
	cross := s.sectionOf(run.ID)
	use := sectionUse{at: limitOf(r.At), known: limitOf(r.KnownIn(run.Table)), demands: dst == nil}
	use.until = limitOf(r.Period.Limit(r.Root.Catalog(), run.Table, r.At))
	if run.Hindsight {
		use.at = series.Latest
		use.known = series.Latest
		use.until = series.Latest
	}
	daily := t.Rules().Daily
	filled := 0
	for k := range pieces {
		p := &pieces[k]
		days, bytes := s.tile.Days(t, s.trackOf(t.Slot, p.Subject()), p)
		if bytes > 0 {
			s.reserve(r, bytes)
		}
		var values [][]float64
		if daily {
			values = cross.follow(use, days)
		} else {
			values = cross.followPeriods(use, t, p, days)
			if r.Err() != nil {
				break
			}
		}
		if !use.demands {
			pit.AllMissing(dst[filled:p.Row()])
			filled = p.Row() + len(days)
			gatherSubject(dst[p.Row():filled], values, p.Subject())
		}
	}
	pit.AllMissing(dst[filled:])
	return dst
}

// gatherSubject stores one subject's value of each day in dst.
func gatherSubject(dst []float64, days [][]float64, number uint32) {
	for i, values := range days[:len(dst)] {
		if int(number) < len(values) {
			dst[i] = values[number]
		} else {
			dst[i] = protocol.Missing
		}
	}
}

// follow returns the values of each day in days, which must be descending and not empty. It looks
// up only the days that differ from the cached path. The result is valid until the next call.
func (s *sectionResults) follow(use sectionUse, days []int32) [][]float64 {
	p := &s.path
	first := sort.Search(len(p.days), func(i int) bool { return p.days[i] <= days[0] })
	if p.sectionUse != use || first > maxPathDays {
		p.sectionUse = use
		p.days = p.days[:0]
		first = 0
	}
	if same := commonDays(p.days[first:], days); same < len(days) {
		p.days = append(p.days[:first+same], days[same:]...)
		p.values = p.values[:first+same]
		for _, day := range days[same:] {
			end := pit.EndOfDay(int64(day))
			p.values = append(p.values, s.visit(sectionDate{
				at:    min(use.at, end),
				known: min(use.known, end),
			}, day, use.demands))
		}
	}
	return p.values[first:]
}

// followPeriods is like follow, for a piece of monthly or quarterly steps.
func (s *sectionResults) followPeriods(use sectionUse, t *pit.Table, piece *pit.Piece, days []int32) [][]float64 {
	p := &s.path
	s.steps = t.AppendPeriodSteps(s.steps[:0], piece, days)
	first := sort.Search(len(p.periods), func(i int) bool { return p.periods[i].Day <= days[0] })
	if p.sectionUse != use || first > maxPathDays {
		p.sectionUse = use
		p.periods = p.periods[:0]
		first = 0
	}
	for i, step := range s.steps {
		if at := first + i; at == len(p.periods) || p.periods[at] != step {
			period, end := step.Period(t.Rules().Monthly, use.until)
			values := s.visit(sectionDate{min(use.at, end, period.Until), use.known, period}, step.Day, use.demands)
			p.periods = append(p.periods[:at], step)
			p.values = append(p.values[:at], values)
		}
	}
	return p.values[first:]
}

// commonDays returns the length of the common prefix of two lists.
func commonDays(a, b []int32) (n int) {
	// Comparing arrays of this length uses vector instructions.
	const step = 32
	end := min(len(a), len(b))
	for n+step <= end && *(*[step]int32)(a[n:]) == *(*[step]int32)(b[n:]) {
		n += step
	}
	for n < end && a[n] == b[n] {
		n++
	}
	return n
}

// visit returns the values at the date of a step, or nil if they have not been computed. If demands
// is set, it also demands the date. day selects the entry of s.recent.
func (s *sectionResults) visit(date sectionDate, day int32, demands bool) []float64 {
	recent := &s.recent[uint32(day)%uint32(len(s.recent))]
	if *recent == nil || (*recent).sectionDate != date {
		*recent = s.days[date]
	}
	d := *recent
	if demands && (d == nil || !d.used) {
		d = s.demand(date)
	}
	if d == nil {
		return nil
	}
	return d.values
}

// beginSections returns a separate session in which u's cross-sections are computed at the given
// dates. The caller must pass the session to Service.endSections.
func (u *universe) beginSections(dates []sectionDate, kind sectionKind) *Session {
	s, ok := u.service.sessions.Get().(*Session)
	if !ok {
		s = u.service.NewSession()
	}
	view := View{Root: u.Root, History: u.History, Host: fixedHost(u.Host.Today(u.reader.Own))}
	if u.Share != nil {
		view.Share = new(Share)
	}
	s.Start(u.ctx, view)
	s.universe.reader.MoveTo(pit.Point{Own: u.reader.Own, Shares: u.reader.Shares})
	if !kind.formulas {
		s.universe.scope = u.scope
		s.compiler.narrowing.age = u.scope.age
		s.compiler.narrowing.fresh.adopt(u.scope.fresh)
		s.compiler.narrowing.among.adopt(u.scope.among)
	}
	limits := make([]pit.Date, len(dates))
	for i, d := range dates {
		limits[i] = pit.Date{At: d.at, Known: d.known, OwnKnown: d.known}
	}
	t := s.universe.dates.beginTimeline(limits, u.members.count())
	// A tile has one limit on report dates for all tables, but a period limits only some tables.
	// Periods therefore form no tiles.
	t.sparse = kind.periods
	t.memory = u.dates.sweep.memory
	t.panel = u.dates.sweep.panel
	t.uncached = true
	s.universe.budget.charged = u.budget.charged
	return s
}

// endSections ends a session of beginSections, and returns it to the pool.
func (s *Service) endSections(session *Session) {
	session.End()
	s.sessions.Put(session)
}

// adopt makes o run the same condition as another option. It does nothing if from is nil.
func (o *optionCondition) adopt(from *optionCondition) {
	if from != nil {
		o.program = from.program
		o.grouped = false
		o.shape.Constants = append(o.shape.Constants[:0], from.shape.Constants...)
	}
}

// openScope opens the universe that u.scope describes at the date of a cross-section. It takes the
// report types from types.
func (u *universe) openScope(date sectionDate, types series.Filter) error {
	types.HasKnown = date.known != series.Latest
	types.Known = 0
	if types.HasKnown {
		types.Known = date.known
	}
	u.openAt(&model.Evaluation{
		Slot:   u.reader.Own,
		At:     protocol.At(date.at),
		Filter: types,
		Period: date.period,
		Shares: u.reader.Shares,
	})
	if u.reader.Err() != nil {
		return u.reader.Err()
	}
	members := u.scope.ranked
	topic := u.scope.topic
	if u.scope.request != nil {
		q := *u.scope.request
		q.At, topic = u.reader.At, q.Topic
		var err error
		members, err = u.resolve(&q)
		u.reader.Fail(err)
	} else if !u.scope.ofRanking {
		members = u.reader.TopicMembers(topic)
	}
	u.members.partitionOwned(members, topic)
	u.members.foreign = len(members) - u.members.count()
	u.clock = nil
	u.keepFresh()
	return u.reader.Err()
}

// keepAligned removes the members whose current report in a table does not belong to the
// cross-section's date. The report must be in the same period if the date has a period, and
// otherwise on the same day.
func (s *subjectBlock) keepAligned(table *pit.Table) {
	days := s.headsOf(table, expr.ReportDate, s.days())
	day := float64(s.universe.reader.Day)
	if period := s.universe.reader.Period; period.Given {
		s.Keep(new(expr.AtLeast(days, float64(period.First))))
		return
	}
	s.Keep(new(expr.AtLeast(days, day)))
	s.Keep(new(expr.AtMost(days, day)))
}

// storeSection runs the last pass of a cross-section's machine, and stores the results in day.
func (u *universe) storeSection(m *expr.Machine, day *sectionDay) error {
	if day.values == nil {
		// Offset each day's array differently, so that a subject's values fall into different sets
		// of the CPU cache.
		shift := 8 * int(u.reader.Day&31)
		day.values = pit.AllMissing(make([]float64, shift+int(u.Root.SubjectLimit()))[shift:])
		u.dates.sweep.memory.sections += valueBytes * len(day.values)
		u.reader.Fail(u.dates.sweep.memory.hold())
	}
	err := m.Finish(u, func(_ int, r *expr.Results) error {
		u.block.storeMembers(day.values, r.Numbers(0))
		return nil
	})
	return cmp.Or(err, u.reader.Failure())
}

// storeMembers copies the values of the block's members to dst, which is indexed by subject number.
func (s *subjectBlock) storeMembers(dst, values []float64) {
	for word, left := range s.Members {
		if s.Chunk >= 0 && left == math.MaxUint64 {
			copy(dst[s.Number(word*64):], values[word*64:][:64])
			continue
		}
		for ; left != 0; left &= left - 1 {
			i := word*64 + bits.TrailingZeros64(left)
			dst[s.Number(i)] = values[i]
		}
	}
}
