package dates

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A local midnight may be stored at its instant or on its calendar day, depending on the release,
// the route and the other rows that wrote it. Writing it again must update that report.

// adoptStored gives each row with a local midnight the dates under which it is stored already. If
// it is stored under several, it adds a row for each, since a query may use any of them.
func (t *Table) adoptStored(ctx context.Context, w *protocol.Put, read []times.RowDates) ([]times.RowDates, error) {
	s := storedDates{table: t, spans: map[string]protocol.Range{}, stored: map[identity]bool{}, dates: map[series][]times.Reading{}}
	for i := range w.Reports {
		if t.ambiguous(read[i]) {
			s.want(&w.Reports[i])
		}
	}
	if len(s.spans) == 0 {
		return read, nil
	}
	if err := s.load(ctx, slices.Sorted(maps.Keys(s.spans))); err != nil {
		return nil, fmt.Errorf("look for stored reports at local midnight: %w", err)
	}
	s.addRequest(w.Reports, read)
	reports, dates := make([]protocol.Report, 0, len(read)), make([]times.RowDates, 0, len(read))
	for i, r := range w.Reports {
		for _, id := range s.identities(&r, read[i]) {
			r.ReportDate, r.DeclareDate = id.date, id.declared
			reports, dates = append(reports, r), append(dates, read[i])
		}
	}
	w.Reports = reports
	return dates, nil
}

// ambiguous reports whether a row may be stored under several dates.
func (t *Table) ambiguous(r times.RowDates) bool {
	return r.Report.IsLocalMidnight() && !t.Market.Daily || r.Declare.IsLocalMidnight()
}

type series struct{ subject, reportType string }

type identity struct {
	series
	date     int64
	declared protocol.Instant
}

// storedDates has the reports that are stored near the rows of a write.
type storedDates struct {
	table  *Table
	spans  map[string]protocol.Range // of the report dates to load, by subject
	stored map[identity]bool
	dates  map[series][]times.Reading // report dates with a time of day, of the write too; ascending
}

func (s *storedDates) seriesOf(r *protocol.Report) series {
	return series{r.Subject, cmp.Or(r.Type, s.table.Info.DefaultReportType)}
}

func (s *storedDates) want(r *protocol.Report) {
	span := between(r.ReportDate-day, r.ReportDate+day)
	if other, ok := s.spans[r.Subject]; ok {
		span = union(span, other)
	}
	s.spans[r.Subject] = span
}

func union(a, b protocol.Range) protocol.Range {
	return between(min(a.From.Seconds, b.From.Seconds), max(a.To.Seconds, b.To.Seconds))
}

// Limits of one query: its subjects, and their number times its days.
const maxSubjects, maxSubjectDays = 4_096, 1 << 17

func (s *storedDates) load(ctx context.Context, subjects []string) error {
	span := s.spans[subjects[0]]
	for _, key := range subjects {
		span = union(span, s.spans[key])
	}
	n := len(subjects)
	if n == 1 || n <= maxSubjects && int64(n)*(span.To.Seconds-span.From.Seconds)/day <= maxSubjectDays {
		if err := s.query(ctx, subjects, span); n == 1 || !errors.Is(err, protocol.ErrBadRequest) { // otherwise the result is too large
			return err
		}
	}
	if err := s.load(ctx, subjects[:n/2]); err != nil {
		return err
	}
	return s.load(ctx, subjects[n/2:])
}

func (s *storedDates) query(ctx context.Context, subjects []string, span protocol.Range) error {
	view := protocol.View{Table: s.table.Info.Name, IDs: []string{protocol.ReportDateField}, With: protocol.WithReports | protocol.WithSuperseded}
	var found protocol.Result
	if err := s.table.Backend.Query(ctx, &protocol.Period{View: view, Subjects: subjects, Range: span}, &found); err != nil {
		return err
	}
	for i, h := range found.Heads {
		of := series{found.Subjects[i].Key, h.Type}
		s.stored[identity{of, h.ReportDate, h.DeclareDate}] = true
		s.addDate(of, times.Reading{Seconds: h.ReportDate})
	}
	return nil
}

func (s *storedDates) addDate(of series, date times.Reading) {
	if !date.IsDay() {
		s.dates[of] = append(s.dates[of], date)
	}
}

// addRequest completes dates.
func (s *storedDates) addRequest(reports []protocol.Report, read []times.RowDates) {
	for i := range reports {
		s.addDate(s.seriesOf(&reports[i]), read[i].Report)
	}
	for _, dates := range s.dates {
		slices.SortFunc(dates, bySeconds)
	}
}

func bySeconds(a, b times.Reading) int { return cmp.Compare(a.Seconds, b.Seconds) }

// intraday reports whether a series has other times of day near a local midnight. A report at
// 00:00:00Z is then one of those times. The next midnight may be only 23 hours away.
func (s *storedDates) intraday(of series, midnight int64) bool {
	const near = day - 3600 - 1
	dates := s.dates[of]
	i, _ := slices.BinarySearchFunc(dates, times.Reading{Seconds: midnight - near}, bySeconds)
	for ; i < len(dates) && dates[i].Seconds <= midnight+near; i++ {
		if dates[i].Seconds != midnight {
			return true
		}
	}
	return false
}

// identities returns the reports that a converted row writes.
func (s *storedDates) identities(r *protocol.Report, read times.RowDates) (found []identity) {
	of, dates, declared := s.seriesOf(r), []int64{r.ReportDate}, []protocol.Instant{r.DeclareDate}
	if read.Report.IsLocalMidnight() && !s.table.Market.Daily {
		dates = []int64{read.Report.Seconds}
		if !s.intraday(of, read.Report.Seconds) {
			dates = append(dates, read.Report.Day())
		}
	}
	if read.Declare.IsLocalMidnight() {
		declared = []protocol.Instant{protocol.At(read.Declare.Seconds), protocol.At(read.Declare.Day())}
	}
	for _, date := range dates {
		for _, at := range declared {
			if id := (identity{of, date, at}); s.stored[id] {
				found = append(found, id)
			}
		}
	}
	if found == nil {
		return []identity{{of, r.ReportDate, r.DeclareDate}}
	}
	return found
}
