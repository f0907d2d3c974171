package oracle

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// openWorld describes the catalog to package screen. The universe is empty until describe.
func (s *screened) openWorld() {
	s.described = map[string]*screen.Subject{}
	if s.ages == nil {
		s.ages = map[uint32]*tableAges{}
	}
	find := func(key string) *screen.Subject { return s.subject(s.model.CurrentKey(key)) }
	s.world = &screen.World{Day: s.date(), Find: find, Columns: map[string]string{},
		Tables: map[string]map[string]string{}, Cadences: map[string]screen.Cadence{}, Spans: map[string]screen.Spans{},
		Aliases: map[string]string{}, LastDay: s.lastDay, FirstTimely: s.firstTimely, AgesFrom: s.agesFrom, InFormula: s.model.InFormula}
	if !s.model.mistakes("a window over events ends at the last event") {
		s.world.HoldsEvents = s.holdsEvents
	}
	s.describeEstimates()
	if s.world.OnDay = s.onDay(nil); s.sections == nil {
		s.sections = map[sectionKey]*screen.World{}
	}
	if s.model.rounding != nil {
		s.world.Undecided = &s.model.rounding.Undecided
	}
	for i := range s.model.tables {
		t := &s.model.tables[i]
		name := t.Name
		if t.Number == s.table.Number {
			name = ""
		}
		s.world.Aliases[t.Name], s.world.Aliases[strconv.Itoa(int(t.Number))] = name, name
		s.world.Cadences[name], s.world.Spans[name] = cadences[t.Cadence], s.spansOf(t)
		s.world.Tables[name] = map[string]string{}
		for _, ind := range t.Indicators {
			if !ind.Retired {
				s.world.Tables[name][ind.ID], s.world.Tables[name][ind.Code] = ind.Kind.String(), ind.Kind.String()
			}
		}
	}
}

var cadences = map[protocol.Cadence]screen.Cadence{protocol.CadenceMonth: screen.Monthly, protocol.CadenceDay: screen.Daily}

// tableOf returns a table by its name in the world.
func (s *screened) tableOf(name string) *protocol.Table {
	if name == "" {
		return s.table
	}
	return s.model.tableNamed(name)
}

// lastDay is screen.World.LastDay.
func (s *screened) lastDay(table string) int {
	newest := protocol.MinTime
	for key, of := range s.model.series {
		for i := 0; key.table == s.tableOf(table).Number && i < len(of.reports); i++ {
			newest = max(newest, of.reports[i].ReportDate)
		}
	}
	return dayNumber(newest)
}

// describe makes the universe: those of the subjects that have a current report.
func (s *screened) describe(keys []string) {
	for _, key := range keys {
		if of := s.subject(key); of != nil && s.world.HasCurrent(of) {
			s.world.Subjects = append(s.world.Subjects, of)
		}
	}
}

// subject describes a subject, once; it returns nil if there is none.
func (s *screened) subject(key string) *screen.Subject {
	if s.described[key] != nil || s.model.subjects[key] == nil {
		return s.described[key]
	}
	of, histories := describeSubject(s.model.subject(key, s.day)), map[historyKey]*history{}
	of.History = func(table string, cut screen.Cut) []*screen.Report {
		id := historyKey{table, cut.Hindsight}
		if histories[id] == nil {
			histories[id] = s.history(key, id)
		}
		return histories[id].under(cut)
	}
	s.described[key] = of
	return of
}

// historyKey identifies a history of one subject.
type historyKey struct {
	table     string
	hindsight bool
}

func (s *screened) history(key string, id historyKey) *history {
	t := s.tableOf(id.table)
	h := &history{screened: s, key: key, of: t, stored: s.model.reportsOf(t, key), splits: s.splits(t, key, math.MinInt, s.world.Day),
		delayed: s.delays(t), relisted: s.model.relistingDay(t, key), views: map[[2]int][]*screen.Report{}}
	if shares := s.model.Shares; shares != nil {
		h.splits, h.laterSplits = s.splits(t, key, math.MinInt, shares.day), s.splits(t, key, shares.day+1, math.MaxInt)
	}
	if id.hindsight {
		unlimited := *s
		unlimited.step, h.screened = narrowing{hindsight: true}, &unlimited
		h.laterSplits = unlimited.splits(t, key, s.world.Day+1, math.MaxInt)
	}
	return h
}

func dayNumber(seconds int64) int { return int(protocol.DayStart(seconds) / protocol.SecondsPerDay) }

func describeSubject(s *protocol.Subject) *screen.Subject {
	of := &screen.Subject{Texts: map[string]string{"subject": s.Key, "name": s.Name, "status": s.Status, "category": s.Category},
		Topics: slices.Sorted(slices.Values(s.Topics)), Tags: map[string][]string{}}
	if listed, err := time.Parse(time.DateOnly, s.ListingDate); err == nil {
		day := dayNumber(listed.Unix())
		of.Listing = &day
	}
	for _, tag := range s.Tags {
		of.Tags[tag.Kind] = append(of.Tags[tag.Kind], tag.Text)
	}
	for _, texts := range of.Tags {
		slices.Sort(texts)
	}
	return of
}

// visible returns those of a subject's known reports that count (docs/internals/spec/semantics.md,
// rule 4), newest first.
func (s *screened) visible(t *protocol.Table, known []protocol.Report) []*protocol.Report {
	types, span := s.types, s.span
	if t.Number != s.table.Number {
		types, span = nil, protocol.Range{}
	}
	reports := within(countingAmong(t, known, types, protocol.Instant{}), span)
	if !s.readsEstimates(t) {
		reports = within(reports, protocol.Range{To: s.atIn(t)})
	}
	newestFirst(reports)
	return reports
}

// splits returns the split ratios that apply to a subject's values in a table, by day, from
// the first day to the last.
func (s *screened) splits(t *protocol.Table, key string, first, last int) map[int]float64 {
	source, column := s.model.ratiosOf(t)
	if source == nil {
		return nil
	}
	ratios := map[int]float64{}
	reports := visible(s.knownRatios(source, s.model.reportsOf(source, key)), nil, protocol.Instant{})
	newestFirst(reports)
	for _, r := range slices.Backward(reports) {
		if day, ratio := dayNumber(r.ReportDate), value(r, column); day >= first && day <= last && ratio > 0 {
			ratios[day] = ratio
		}
	}
	return ratios
}

// history describes the reports of a subject in a table.
type history struct {
	*screened
	key     string
	of      *protocol.Table
	stored  []protocol.Report
	delayed bool // its undated reports are known late
	// relisted is the first day of a later company, or noDay.
	relisted int
	splits   map[int]float64
	views    map[[2]int][]*screen.Report // by the numbers of stored reports that each limit of a cut admits

	laterSplits map[int]float64 // after the query's date; only in hindsight and in adjusted rows
}

// under returns the reports that are visible within a cut, newest first.
func (h *history) under(cut screen.Cut) []*screen.Report {
	knownBy, until := endOfDay(cut.Known), endOfDay(cut.Until)
	var admitted [2]int
	for i := range h.stored {
		if publicFrom(&h.stored[i], h.delayed) <= knownBy.Seconds {
			admitted[0]++
		}
		if h.stored[i].ReportDate <= until.Seconds {
			admitted[1]++
		}
	}
	view, ok := h.views[admitted]
	if !ok {
		reports := within(h.visible(h.of, h.knownReports(h.of, h.stored, knownBy)), protocol.Range{To: until})
		c := newCalendar(h.model, h.of, h.key, reports)
		for _, r := range reports {
			view = append(view, h.report(r, c))
		}
		h.views[admitted] = view
	}
	return view
}

func (h *history) report(r *protocol.Report, c *calendar) *screen.Report {
	out := &screen.Report{Texts: map[string]string{"report_type": r.Type, "period": r.Period},
		Day: dayNumber(r.ReportDate), Second: int(r.ReportDate - protocol.DayStart(r.ReportDate)), Year: int(headOf(r).Year)}
	c.place(r, out)
	if out.Day < h.relisted {
		out.Series = "earlier company: " + out.Series
	}
	if r.DeclareDate.Given {
		out.Declare = new(dayNumber(r.DeclareDate.Seconds))
	}
	out.Value = func(name string) float64 {
		column, filed := columnNamed(h.of, name), out.Day
		if declared := h.model.filedIn(h.of, h.key, r, column).DeclareDate; declared.Given {
			filed = dayNumber(declared.Seconds)
		}
		in := &h.of.Indicators[column]
		switch {
		case !in.Shares && !in.PerShare || h.model.holdsOwnRatios(h.of, column):
			return value(r, column)
		case in.Shares:
			return value(r, column) * h.splitsAfter(filed) / h.laterSplitsUpTo(filed)
		}
		return value(r, column) / h.splitsAfter(filed) * h.laterSplitsUpTo(filed)
	}
	return out
}

// splitsAfter returns the product of the ratios after a day.
func (h *history) splitsAfter(filed int) float64 {
	product := 1.0
	for _, day := range slices.Sorted(maps.Keys(h.splits)) {
		if day > filed {
			product *= h.splits[day]
		}
	}
	return product
}

// laterSplitsUpTo returns the product of the ratios after the query's date, up to a day.
func (h *history) laterSplitsUpTo(filed int) float64 {
	product := 1.0
	for _, day := range slices.Sorted(maps.Keys(h.laterSplits)) {
		if day <= filed {
			product *= h.laterSplits[day]
		}
	}
	return product
}
