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
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file stores the results of cross-sections, and supplies them to functions over time. A
// cross-section is a function of the universe inside a function over time. In mean(rank(close),
// 5d), the mean visits a subject's reports of the last 5 days, which are its steps. At each step,
// it needs the rank that the subject had among all members on that step's day.
//
// The program is therefore evaluated in three passes:
//
//   1. The demand pass visits the steps without computing anything. sweep.Section records which
//      days they need. To record a day is to demand it.
//   2. The plan computes the cross-section for each demanded day that has no results yet
//      (plan_sections.go). It opens the query's universe again on that day, in a separate session.
//   3. The real pass visits the steps again, and sweep.Section now returns the stored results.
//
// A query at many dates works through tiles of consecutive dates (timeline.go). The windows of
// neighboring tiles overlap, so a day's results are kept until a whole tile passes without
// demanding that day.

// sectionKind classifies cross-sections. Cross-sections of the same kind are computed together, in
// one screen at many dates.
type sectionKind struct {
	// formulas is set if the cross-sections are formulas. These do not use the universe of the
	// query, and are not narrowed by its options.
	formulas bool
	// periods is set if the steps of the enclosing function over time are monthly or quarterly
	// reports instead of daily reports.
	periods bool
}

// sectionKinds lists all kinds, in the order in which every shard computes them.
var sectionKinds = [...]sectionKind{{}, {periods: true}, {formulas: true}, {formulas: true, periods: true}}

// sectionResults holds the results of one cross-section, by date.
type sectionResults struct {
	days map[asof.Step]*sectionDay
	// recent caches entries of days, which saves most lookups in the map. An entry's index is the
	// day of its step modulo the length of the array.
	recent [1024]*sectionDay
	// lacking is the set of encoded dates that have been demanded but not computed. Only the keys
	// matter. The values are counts because shards can merge a map of counts.
	lacking map[string]int
	path    sectionPath
	// steps is a scratch buffer of valuesOfPeriods.
	steps []pit.PeriodStep
}

// sectionPath caches the sequence of days that the previous subject's steps read or demanded, with
// the results of these days. The next subject usually has reports on the same days, and then needs
// no lookups. A path uses either the field days or the field periods.
type sectionPath struct {
	sectionUse
	// days holds the days of daily steps, newest first, in days since 1970-01-01.
	days []int32
	// values holds the sectionDay.values of each day or period.
	values [][]float64

	// periods holds the steps if they are monthly or quarterly. The field days is then unused.
	periods []pit.PeriodStep
}

// maxPathDays limits the growth of a sectionPath. If a subject's newest step comes after more than
// this many entries of the path, the path is started afresh.
const maxPathDays = 4 * pit.MaxTile

// sectionUse describes how steps access a cross-section. A sectionPath is valid for only one
// sectionUse.
type sectionUse struct {
	asof.Steps
	// demands is set in the demand pass.
	demands bool
}

// sectionDay holds the results of a cross-section at one date.
type sectionDay struct {
	date asof.Step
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
	// drops says whether overdue and delisted members are left out.
	drops exclusions
	// These are the screen's options "fresh" and "among". Each is nil until it has been applied.
	fresh, among *optionCondition
	// age is the maximum age of a report that the option "fresh" accepts.
	age expr.Span
	// topic and formulaAge are set for the universe of a formula. They are the formula's topic, and
	// the maximum age of a report that its setting "fresh" accepts.
	topic      string
	formulaAge expr.Span
	// ranked lists the subjects of a ranking, if ofRanking is set.
	ranked    []uint32
	ofRanking bool
}

// sectionOf returns the results of the cross-section with an id, and creates an empty entry if
// necessary.
func (s *sweep) sectionOf(id string) *sectionResults {
	if s.sections[id] == nil {
		putInMap(&s.sections, id, &sectionResults{days: map[asof.Step]*sectionDay{}})
	}
	return s.sections[id]
}

// demand returns the entry of a date, and marks it as used, which keeps it for this tile and the
// next tile. If the entry is new, demand also records the date as lacking.
func (s *sectionResults) demand(date asof.Step) *sectionDay {
	d := s.days[date]
	if d == nil {
		d = &sectionDay{date: date}
		s.days[date] = d
		putInMap(&s.lacking, date.Encode(), 1)
	}
	d.used = true
	return d
}

// dropUnused is called at the end of a tile. It frees the days that the tile has not demanded, and
// marks the other days as unused for the next tile.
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
	// reads lists what the cross-section reads, including the formulas that must be evaluated
	// first.
	reads *model.Reads
	// results receives the values of the cross-section.
	results *sectionDay
}

// takeLacking creates a task for each date that a cross-section of the given kind lacks, and clears
// the sets sectionResults.lacking. The shards must already have merged these sets. takeLacking
// returns the dates in ascending order, and the tasks of each date.
func (u *universe) takeLacking(runs []expr.SectionRun,
	kind sectionKind) (dates []asof.Step, tasksByDate map[asof.Step][]sectionTask, err error) {
	for i := range runs {
		section := u.dates.sweep.sectionOf(runs[i].ID)
		runKind := sectionKind{formulas: runs[i].Formula, periods: !isDaily(u.Root, runs[i].Table)}
		if runKind != kind || len(section.lacking) == 0 {
			continue
		}
		reads := new(model.Reads)
		reads.AddInputs(u.Root.Catalog(), runs[i].Inputs())
		// Iterate over a copy of the keys, because the method demand writes to the map.
		for _, key := range slices.Collect(maps.Keys(section.lacking)) {
			date, decodeErr := asof.DecodeStep(key)
			// A date that only another shard has demanded has no entry here yet.
			task := sectionTask{SectionRun: &runs[i], reads: reads, results: section.demand(date)}
			putInMap(&tasksByDate, date, append(tasksByDate[date], task))
			err = cmp.Or(err, decodeErr)
		}
		clear(section.lacking)
		// The path has cached nil values for the days that are about to be computed.
		section.path = sectionPath{}
	}
	return slices.SortedFunc(maps.Keys(tasksByDate), asof.Step.Compare), tasksByDate, err
}

// chargeSections charges the budget for all tasks, assuming that the universe has its current size
// at every date.
func (s *Session) chargeSections(tasksByDate map[asof.Step][]sectionTask) {
	// The options that narrow the universe run once at each date.
	costPerSubject := s.compiler.narrowing.slidingCost() * float64(len(tasksByDate))
	for _, tasks := range tasksByDate {
		for _, task := range tasks {
			costPerSubject += task.SlidingCost()
		}
	}
	s.universe.budget.charge(costPerSubject * float64(s.universe.budget.countReporting()))
}

// Section implements pit.Sections. A function over time calls it for a block whose rows are steps.
// The clock is the table whose reports are these steps. Each piece is a run of consecutive steps of
// one subject.
//
// Section stores the cross-section's value at each step in dst, and returns dst. Rows outside the
// pieces get missing values. So do steps that were not demanded, which can happen to the steps
// between two windows. In the demand pass, dst is nil, and Section only demands the days of the
// steps.
func (s *sweep) Section(r *pit.Reader, run *expr.SectionRun, clock *pit.Table, pieces []pit.Piece,
	dst []float64) []float64 {
	section := s.sectionOf(run.ID)
	use := sectionUse{Steps: r.StepsIn(r.Root, run.Table, run.Hindsight), demands: dst == nil}
	daily := clock.Rules().Daily
	// The rows dst[:filled] have been written.
	filled := 0
	for k := range pieces {
		piece := &pieces[k]
		days, addedBytes := s.tile.Days(clock, s.trackOf(clock.Slot, piece.Subject()), piece)
		if addedBytes > 0 {
			s.reserve(r, addedBytes)
		}
		var values [][]float64
		if daily {
			values = section.valuesOfDays(use, days)
		} else {
			values = section.valuesOfPeriods(use, clock, piece, days)
			if r.Err() != nil {
				break
			}
		}
		if !use.demands {
			pit.AllMissing(dst[filled:piece.Row()])
			filled = piece.Row() + len(days)
			gatherSubject(dst[piece.Row():filled], values, piece.Subject())
		}
	}
	pit.AllMissing(dst[filled:])
	return dst
}

// gatherSubject collects one subject's value on each of several days. valuesByDay[i] holds the
// values of all subjects on day i, and dst[i] receives the subject's value. That value is missing
// if the day has not been computed.
func gatherSubject(dst []float64, valuesByDay [][]float64, number uint32) {
	for i, values := range valuesByDay[:len(dst)] {
		if int(number) < len(values) {
			dst[i] = values[number]
		} else {
			dst[i] = protocol.Missing
		}
	}
}

// valuesOfDays returns the results of each of the given days, which must be descending and not
// empty. In the demand pass, it also demands these days. The result may have further entries at its
// end, and is valid until the next call.
//
// It looks up only the days that differ from the cached path. If the path is 9, 8, 7, 6 and the
// days are 8, 7, 5, for example, it reuses 8 and 7, looks up 5, and leaves the path 9, 8, 7, 5.
func (s *sectionResults) valuesOfDays(use sectionUse, days []int32) [][]float64 {
	path := &s.path
	// Skip the part of the path that is newer than the newest step.
	first := sort.Search(len(path.days), func(i int) bool { return path.days[i] <= days[0] })
	if path.sectionUse != use || first > maxPathDays {
		path.sectionUse = use
		path.days = path.days[:0]
		first = 0
	}
	if same := commonDays(path.days[first:], days); same < len(days) {
		path.days = append(path.days[:first+same], days[same:]...)
		path.values = path.values[:first+same]
		for _, day := range days[same:] {
			path.values = append(path.values, s.valuesAt(use.OfDay(int64(day)), day, use.demands))
		}
	}
	return path.values[first:]
}

// valuesOfPeriods is like valuesOfDays, for a piece of monthly or quarterly steps. The clock is the
// table of these steps, and the parameter days holds their days.
func (s *sectionResults) valuesOfPeriods(use sectionUse, clock *pit.Table, piece *pit.Piece, days []int32) [][]float64 {
	path := &s.path
	s.steps = clock.AppendPeriodSteps(s.steps[:0], piece, days)
	first := sort.Search(len(path.periods), func(i int) bool { return path.periods[i].Day <= days[0] })
	if path.sectionUse != use || first > maxPathDays {
		path.sectionUse = use
		path.periods = path.periods[:0]
		first = 0
	}
	for i, step := range s.steps {
		index := first + i
		if index < len(path.periods) && path.periods[index] == step {
			continue
		}
		// The path differs from this step on, so replace the rest of the path.
		date := use.OfPeriod(step.Period(clock.Rules().Monthly, use.Until()))
		values := s.valuesAt(date, step.Day, use.demands)
		path.periods = append(path.periods[:index], step)
		path.values = append(path.values[:index], values)
	}
	return path.values[first:]
}

// commonDays returns the length of the common prefix of two lists.
func commonDays(a, b []int32) (n int) {
	// Comparing arrays of this length uses vector instructions.
	const groupLength = 32
	end := min(len(a), len(b))
	for n+groupLength <= end && *(*[groupLength]int32)(a[n:]) == *(*[groupLength]int32)(b[n:]) {
		n += groupLength
	}
	for n < end && a[n] == b[n] {
		n++
	}
	return n
}

// valuesAt returns the values at the date of a step, or nil if they have not been computed. In the
// demand pass, it also demands the date. The step's day only selects the entry of s.recent.
func (s *sectionResults) valuesAt(date asof.Step, day int32, inDemandPass bool) []float64 {
	recent := &s.recent[uint32(day)%uint32(len(s.recent))]
	if *recent == nil || (*recent).date != date {
		*recent = s.days[date]
	}
	d := *recent
	if inDemandPass && (d == nil || !d.used) {
		d = s.demand(date)
	}
	if d == nil {
		return nil
	}
	return d.values
}

// beginSections returns a separate session in which u's cross-sections are computed at the given
// dates. The caller must pass the session to Service.endSections.
func (u *universe) beginSections(dates []asof.Step, kind sectionKind) *Session {
	s, pooled := u.service.sessions.Get().(*Session)
	if !pooled {
		s = u.service.NewSession()
	}
	view := View{Root: u.Root, History: u.History, Host: fixedHost(u.Host.Today(u.reader.Own()))}
	if u.Share != nil {
		view.Share = new(Share)
	}
	s.Start(u.ctx, view)
	s.universe.reader.MoveTo(u.reader.Moment)
	// The cross-sections use u's definition of the universe, and its options. A formula instead
	// opens its own universe.
	if !kind.formulas {
		s.universe.scope = u.scope
		s.compiler.narrowing.age = u.scope.age
		s.compiler.narrowing.fresh.adopt(u.scope.fresh)
		s.compiler.narrowing.among.adopt(u.scope.among)
	}
	limits := make([]asof.Date, len(dates))
	for i, d := range dates {
		moment := u.reader.AtStep(u.Root.Catalog(), d)
		limits[i] = moment.Date()
	}
	timeline := s.universe.dates.beginTimeline(limits, u.members.count())
	// A tile has one limit on report dates for all tables, but a period limits only some tables.
	// Periods therefore form no tiles.
	timeline.sparse = kind.periods
	// The new timeline counts against the same limits of memory and cost as u's timeline.
	timeline.memory = u.dates.sweep.memory
	timeline.panel = u.dates.sweep.panel
	timeline.uncached = true
	s.universe.budget.charged = u.budget.charged
	return s
}

// endSections ends a session of beginSections, and returns it to the pool.
func (s *Service) endSections(session *Session) {
	session.End()
	s.sessions.Put(session)
}

// adopt makes o run the same condition as source, with the same constants. It does nothing if
// source is nil.
func (o *optionCondition) adopt(source *optionCondition) {
	if source != nil {
		o.program = source.program
		o.grouped = false
		o.shape.Constants = append(o.shape.Constants[:0], source.shape.Constants...)
	}
}

// openScope opens the universe that u.scope describes, for a cross-section at a step of the query
// that has the reader outer.
func (u *universe) openScope(outer *pit.Reader, date asof.Step) error {
	u.openAt(&asof.Evaluation{Moment: outer.AtStep(u.Root.Catalog(), date), Types: outer.OwnTable().Filter.TypeChoice})
	if u.reader.Err() != nil {
		return u.reader.Err()
	}
	// A ranking keeps its subjects. A screen or a formula has the members of the cross-section's
	// day.
	members := u.scope.ranked
	topic := u.scope.topic
	if u.scope.request != nil {
		topic = u.scope.request.Topic
		var err error
		members, err = u.resolve(u.scope.request)
		u.reader.Fail(err)
	} else if !u.scope.ofRanking {
		members = u.reader.TopicMembers(topic)
	}
	u.members.partitionOwned(members, topic)
	u.members.foreign = len(members) - u.members.count()
	// Clear the clock of the previous task, so that keepFresh, which applies the setting "fresh" of
	// a formula, sees all members.
	u.clock = nil
	u.keepFresh()
	return u.reader.Err()
}

// keepAligned removes the members whose current report in a table does not belong to the
// cross-section's date. The report must be in the same period if the date has a period, and
// otherwise on the same day.
func (s *subjectBlock) keepAligned(table *pit.Table) {
	days := s.headsOf(table, expr.ReportDate, s.days())
	day := float64(s.universe.reader.StepDay())
	// The reader sees no report after the end of the period, so only the start needs a check.
	if period := s.universe.reader.Period(); period.Given {
		s.Keep(new(expr.AtLeast(days, float64(period.First))))
		return
	}
	s.Keep(new(expr.AtLeast(days, day)))
	s.Keep(new(expr.AtMost(days, day)))
}

// storeSection finishes the run of a cross-section's machine, whose functions of the universe must
// have been computed. It stores the value of each member in day.
func (u *universe) storeSection(m *expr.Machine, day *sectionDay) error {
	if day.values == nil {
		// A window reads one subject's value from the arrays of many days. Shift each array by a
		// different number of cache lines, so that these values do not evict each other from the
		// CPU cache.
		const valuesPerLine, distinctShifts = 8, 32
		shift := valuesPerLine * int(u.reader.Day()&(distinctShifts-1))
		day.values = pit.AllMissing(make([]float64, shift+int(u.Root.SubjectLimit()))[shift:])
		memory := u.dates.sweep.memory
		memory.sections += valueBytes * len(day.values)
		u.reader.Fail(memory.hold())
	}
	err := m.Finish(u, func(_ int, r *expr.Results) error {
		u.block.storeMembers(day.values, r.Numbers(0))
		return nil
	})
	return cmp.Or(err, u.reader.Failure())
}

// storeMembers copies the values of the block's members to dst, which is indexed by subject number.
func (s *subjectBlock) storeMembers(dst, values []float64) {
	for word, remaining := range s.Members {
		// If all 64 rows of a word are members of a chunk, their subject numbers are consecutive.
		if s.readsChunk() && remaining == math.MaxUint64 {
			copy(dst[s.Number(word*64):], values[word*64:][:64])
			continue
		}
		for ; remaining != 0; remaining &= remaining - 1 {
			i := word*64 + bits.TrailingZeros64(remaining)
			dst[s.Number(i)] = values[i]
		}
	}
}
