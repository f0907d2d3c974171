package check

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A year-to-date value starts again from 0 with each fiscal year. If neither an attribute, an
// annual report nor a period label shows when that year ends, a node assumes December. The commands
// that load such values or set their kind therefore find the month from these resets, and store it.

// maxYearEndColumns bounds the indicators that are read, since a statement may have hundreds.
const maxYearEndColumns = 12

// YearEnds is the outcome of StoreYearEnds.
type YearEnds struct {
	Table string
	// Stored is the number of subjects that have got a fiscal_year_end, and NotDecember is the
	// number of those whose month is not December.
	Stored, NotDecember int
	// Unclear holds the subjects whose values contradict December, but show no other month.
	Unclear []string
}

// Note describes what was stored, or is empty.
func (y *YearEnds) Note() string {
	if y.Stored == 0 {
		return ""
	}
	return fmt.Sprintf("table %s: set the fiscal_year_end of %d subjects from the resets of their year-to-date values; %d of these years do not end in December",
		y.Table, y.Stored, y.NotDecember)
}

// Warning names the subjects whose fiscal year is unclear, or is empty.
func (y *YearEnds) Warning() string {
	if len(y.Unclear) == 0 {
		return ""
	}
	return fmt.Sprintf("table %s: the year-to-date values of %d subjects, such as %s, reset neither after December nor after one other month; "+
		"import their fiscal_year_end, or period labels such as Q1 and FY", y.Table, len(y.Unclear), y.Unclear[0])
}

// SubjectWriter stores attributes of subjects.
type SubjectWriter interface {
	PutSubjects(context.Context, *protocol.PutSubjects) error
}

// StoreYearEnds sets the fiscal_year_end of those subjects of a table for which only the resets of
// their year-to-date values show it. It reads the years around a range of report dates.
func StoreYearEnds(ctx context.Context, source Source, to SubjectWriter, table *protocol.Table, dates protocol.Range) (YearEnds, error) {
	found := YearEnds{Table: table.Name}
	i := inquiry{source: source, table: table, Scope: Scope{Range: widened(dates, kindMargin)}}
	_, ids := i.indicators(func(in *protocol.Indicator) bool { return in.Kind == protocol.MeasureYTD })
	series, err := protocol.ParseSeries(table.Series)
	if err != nil || len(ids) == 0 || table.Cadence.Monthly() {
		return found, err
	}
	var updates []protocol.SubjectUpdate
	s := scanner{source: source, query: i.query(ids[:min(len(ids), maxYearEndColumns)]), budget: math.MaxInt}
	s.visit = func(h *history) error {
		if statesYearEnd(h, series) {
			return nil
		}
		switch month, contradicted := yearEndOf(h, series); {
		case month != 0:
			updates = append(updates, protocol.SubjectUpdate{Set: protocol.FieldFiscalYearEnd,
				Subject: protocol.Subject{Key: h.subject.Key, FiscalYearEnd: uint8(month)}})
		case contradicted:
			found.Unclear = append(found.Unclear, h.subject.Key)
		}
		return nil
	}
	keys, err := withoutYearEnd(ctx, source, table.Name)
	if err == nil {
		err = s.read(ctx, keys)
	}
	for batch := range slices.Chunk(updates, protocol.MaxWriteRows) {
		if err == nil {
			err = to.PutSubjects(ctx, &protocol.PutSubjects{Subjects: batch})
		}
	}
	if err != nil {
		return YearEnds{}, fmt.Errorf("find the fiscal years of table %s: %w", table.Name, err)
	}
	found.Stored = len(updates)
	found.NotDecember = len(slices.DeleteFunc(updates, func(u protocol.SubjectUpdate) bool { return time.Month(u.FiscalYearEnd) == time.December }))
	return found, nil
}

// withoutYearEnd returns the keys of a table's subjects that have no fiscal_year_end at any time.
func withoutYearEnd(ctx context.Context, source Source, table string) (keys []string, err error) {
	for page := (protocol.ListSubjects{Table: table, MinReports: 2, History: true, Limit: maxPage}); ; {
		var list protocol.SubjectList
		if err := source.Subjects(ctx, &page, &list); err != nil {
			return nil, err
		}
		dated := map[string]bool{}
		for _, v := range list.History {
			dated[v.Subject] = dated[v.Subject] || v.FiscalYearEnd != 0
		}
		for _, s := range list.Subjects {
			if page.After = s.Key; s.FiscalYearEnd == 0 && !dated[s.Key] {
				keys = append(keys, s.Key)
			}
		}
		if len(list.Subjects) < page.Limit {
			return keys, nil
		}
	}
}

// statesYearEnd reports whether a history has an annual report or a label of a quarter, from which
// a node takes the end of the fiscal year.
func statesYearEnd(h *history, series protocol.Series) bool {
	for row := range h.len {
		if head := h.head(row); series.Months(head.Type) == 12 || spanname.Quarter(head.Period) != 0 {
			return true
		}
	}
	return false
}

// resets counts the evidence about the month in which a fiscal year ends. Each array is indexed by
// that month, modulo 12.
type resets struct {
	// years counts the runs of four quarters that accumulate like a fiscal year.
	years [12]int
	// falls and rises count the positive values that are followed by a much smaller value, and by a
	// larger value.
	falls, rises [12]int
}

// yearEndOf returns the month after which the year-to-date values of a history start again, or 0.
// contradicted is true if they do not behave as those of a calendar year.
func yearEndOf(h *history, series protocol.Series) (month time.Month, contradicted bool) {
	var r resets
	for _, quarters := range quartersOf(h, series) {
		for column := range h.columns() {
			r.add(h, column, quarters)
		}
	}
	// The values of a calendar year fall after December, and rise after the other quarters.
	contradicted = r.rises[0] > r.falls[0]
	var falling []int
	total := 0
	for end := range r.years {
		if r.falls[end] > r.rises[end] {
			falling = append(falling, end)
		}
		total += r.years[end]
	}
	// A loss can look like a reset, so single falls count only if December is ruled out.
	end := slices.Index(r.years[:], slices.Max(r.years[:]))
	switch {
	case 3*r.years[end] > 2*total && r.rises[end] <= r.falls[end]:
	case contradicted && len(falling) == 1:
		end = falling[0]
	default:
		return 0, contradicted
	}
	return time.Month((end+11)%12 + 1), contradicted
}

// add counts the evidence in one column of a series.
func (r *resets) add(h *history, column int, quarters []quarter) {
	// A first quarter is about a quarter of the year before it, even if the business has doubled.
	const maxAfterReset = 0.6
	for n, q := range quarters {
		if n+4 <= len(quarters) {
			if y, ok := judgeYear(h, column, quarters, n); ok && y.kind == protocol.MeasureYTD {
				r.years[quarters[n+3].month%12]++
			}
		}
		if n+1 == len(quarters) || !quarters[n+1].follows(q) {
			continue
		}
		switch value, next := h.value(q.row, column), h.value(quarters[n+1].row, column); {
		case value > 0 && next > value:
			r.rises[q.month%12]++
		case next > 0 && next < maxAfterReset*value:
			r.falls[q.month%12]++
		}
	}
}

// Unlabeled returns the range of the written reports, if any of them lacks the label of a quarter.
func (w *Written) Unlabeled() (dates protocol.Range, found bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return protocol.Range{From: protocol.At(w.leads.from), To: protocol.At(w.leads.to)}, w.leads.unlabeled
}

// GainsYearToDate reports whether a change of a table has made values that it had year to date.
func GainsYearToDate(old, t *protocol.Table) bool {
	for at := range min(len(old.Indicators), len(t.Indicators)) {
		if t.Indicators[at].Kind == protocol.MeasureYTD && (old.Indicators[at].Kind != protocol.MeasureYTD || old.Cadence != t.Cadence) {
			return true
		}
	}
	return false
}
