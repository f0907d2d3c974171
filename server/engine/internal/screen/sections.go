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

// sectionResults has the results of an expr.Section on the days that the steps of a query have
// demanded. A stage of the plan computes them (plan_sections.go). A day stays while each tile
// demands it.
type sectionResults struct {
	days    map[sectionDate]*sectionDay
	recent  [1024]*sectionDay // by day; it spares steps the map
	lacking map[string]int    // the encoded dates that have no values yet
	path    sectionPath
	steps   []pit.PeriodStep // scratch
}

// sectionPath is the days that the last steps have read or demanded. The next subject mostly has
// reports on the same days, and then looks up none of them.
type sectionPath struct {
	sectionUse
	days   []int32     // descending
	values [][]float64 // of each day; see sectionDay

	periods []pit.PeriodStep // in place of days, under a monthly or quarterly clock
}

// maxPathDays is the length from which a sectionPath begins again.
const maxPathDays = 4 * pit.MaxTile

// sectionUse is how steps use a section.
type sectionUse struct {
	at, known int64 // the limits of the query
	until     int64 // at in the clock's table; see model.Period
	demands   bool
}

type sectionDay struct {
	sectionDate
	values []float64 // by subject number; nil = not computed
	used   bool      // in this tile
}

// universeScope says which subjects a universe has on another day. The zero value is all subjects.
type universeScope struct {
	request      *protocol.Screen
	fresh, among *optionCondition // those of its options that have been applied
	age          expr.Span
	topic        string    // of a formula
	formulaAge   expr.Span // its setting fresh
	ranked       []uint32  // the subjects of a ranking
	ofRanking    bool
}

// sectionOf returns the section of an id.
func (s *sweep) sectionOf(id string) *sectionResults {
	if s.sections[id] == nil {
		putInMap(&s.sections, id, &sectionResults{days: map[sectionDate]*sectionDay{}})
	}
	return s.sections[id]
}

// demand returns a day, and keeps it for this tile and the next.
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

// sectionTask is a section that is to be computed for a day.
type sectionTask struct {
	*expr.SectionRun
	reads *model.Reads
	day   *sectionDay
}

// takeLacking returns the ascending dates that the sections of a kind lack on any shard, and
// what is due at each.
func (u *universe) takeLacking(runs []expr.SectionRun, kind sectionKind) (dates []sectionDate, due map[sectionDate][]sectionTask, err error) {
	for i := range runs {
		s := u.dates.sweep.sectionOf(runs[i].ID)
		if kind != (sectionKind{runs[i].Formula, !isDaily(u.Root, runs[i].Table)}) || len(s.lacking) == 0 {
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

// chargeSections charges all tasks by the size of the open universe.
func (s *Session) chargeSections(due map[sectionDate][]sectionTask) {
	cost := s.compiler.narrowing.slidingCost() * float64(len(due))
	for _, tasks := range due {
		for _, task := range tasks {
			cost += task.SlidingCost()
		}
	}
	s.universe.budget.charge(cost * float64(s.universe.budget.countReporting()))
}

// Section implements pit.Sections. Steps that lie between windows need not have been
// demanded, and are missing.
func (s *sweep) Section(r *pit.Reader, run *expr.SectionRun, t *pit.Table, pieces []pit.Piece, dst []float64) []float64 {
	all := s.sectionOf(run.ID)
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
			values = all.follow(use, days)
		} else if values = all.followPeriods(use, t, p, days); r.Err() != nil {
			break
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

// gatherSubject stores a subject's value of each day.
func gatherSubject(dst []float64, days [][]float64, number uint32) {
	for i, values := range days[:len(dst)] {
		if int(number) < len(values) {
			dst[i] = values[number]
		} else {
			dst[i] = protocol.Missing
		}
	}
}

// follow returns the values of one or more descending days. They are valid until the next call.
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
			p.values = append(p.values, s.visit(sectionDate{at: min(use.at, end), known: min(use.known, end)}, day, use.demands))
		}
	}
	return p.values[first:]
}

// followPeriods is follow for a piece of monthly or quarterly steps.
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
	const step = 32 // arrays are compared with vector instructions
	end := min(len(a), len(b))
	for n+step <= end && *(*[step]int32)(a[n:]) == *(*[step]int32)(b[n:]) {
		n += step
	}
	for n < end && a[n] == b[n] {
		n++
	}
	return n
}

// visit reads or demands the date of a step, and returns its values, which may be nil. day is the
// date's place among the recent dates.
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

// beginSections returns a session for the screens of u's sections. Service.endSections must follow.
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
	t.sparse = kind.periods // a tile has one limit of report dates for all tables
	t.memory = u.dates.sweep.memory
	t.panel = u.dates.sweep.panel
	t.uncached = true
	s.universe.budget.charged = u.budget.charged
	return s
}

func (s *Service) endSections(session *Session) {
	session.End()
	s.sessions.Put(session)
}

// adopt makes o run the condition of another option, which may be nil.
func (o *optionCondition) adopt(from *optionCondition) {
	if from != nil {
		o.program = from.program
		o.grouped = false
		o.shape.Constants = append(o.shape.Constants[:0], from.shape.Constants...)
	}
}

// openScope opens the universe of its scope at a date, with the report types of a filter.
func (u *universe) openScope(date sectionDate, types series.Filter) error {
	types.HasKnown = date.known != series.Latest
	types.Known = 0
	if types.HasKnown {
		types.Known = date.known
	}
	u.openAt(&model.Evaluation{Slot: u.reader.Own, At: protocol.At(date.at), Filter: types, Period: date.period, Shares: u.reader.Shares})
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

// keepAligned removes the members whose current report in a table is not of the period of a
// cross-section, or else of its day.
func (s *subjectBlock) keepAligned(d *pit.Table) {
	days := s.headsOf(d, expr.ReportDate, s.days())
	day := float64(s.universe.reader.Day)
	if period := s.universe.reader.Period; period.Given {
		s.Keep(new(expr.AtLeast(days, float64(period.First))))
		return
	}
	s.Keep(new(expr.AtLeast(days, day)))
	s.Keep(new(expr.AtMost(days, day)))
}

// storeSection finishes the run of a section, and keeps its results.
func (u *universe) storeSection(m *expr.Machine, day *sectionDay) error {
	if day.values == nil {
		shift := 8 * int(u.reader.Day&31) // so that a subject's days lie in different sets of the processor's cache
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

// storeMembers stores the values of the members by subject number.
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
