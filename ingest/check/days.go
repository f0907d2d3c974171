package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrExempt means that RuleEmpty or RuleSameDay does not apply to a table.
var ErrExempt = errors.New("nothing was deleted")

// A subject has intraday bars if at least half of its days have this many reports.
const intradayReports = 3

// dayReport is all declarations of one date and type. An empty declaration that withdraws earlier
// values is deliberate, so a report is empty only if all its declarations are.
type dayReport struct {
	rows   []int
	date   int64
	typ    string
	values int
	// completes is set if the report has an indicator that the day's final report lacks, as with a
	// dividend beside a bar. Deleting it would lose data.
	completes bool
}

// surplusOf calls visit for each report of a history, with the rule that it breaks or "".
func surplusOf(h *history, visit func(rule string, r *dayReport)) {
	days, crowded := daysOf(h), 0
	for _, day := range days {
		if len(day) >= intradayReports {
			crowded++
		}
	}
	covered := make([]bool, h.columns())
	for _, day := range days {
		// Order the day's reports by preference, which is newest first. A report at midnight is the
		// daily bar and stays first, unless at least half of the subject's days have intraday bars.
		if day[0].date%protocol.SecondsPerDay == 0 && 2*crowded < len(days) {
			slices.Reverse(day[1:])
		} else {
			slices.Reverse(day)
		}
		clear(covered)
		judgeDay(h, day, covered, visit)
	}
}

// daysOf returns the reports of each type and day, oldest first.
func daysOf(h *history) (days [][]dayReport) {
	rows, columns := make([]int, h.len), h.columns()
	for row := range rows {
		rows[row] = row
	}
	slices.SortStableFunc(rows, func(a, b int) int { return cmp.Compare(h.head(a).Type, h.head(b).Type) })
	day := make([]dayReport, 0, h.len)
	for at, row := range rows {
		head := h.head(row)
		if len(day) > 0 && (day[0].typ != head.Type || dayOf(day[0].date) != h.day(row)) {
			days, day = append(days, day), day[len(day):]
		}
		if len(day) == 0 || day[len(day)-1].date != head.ReportDate {
			day = append(day, dayReport{date: head.ReportDate, typ: head.Type})
		}
		r := &day[len(day)-1]
		r.rows = rows[at-len(r.rows) : at+1]
		for column := range columns {
			if !protocol.IsMissing(h.value(row, column)) {
				r.values++
			}
		}
	}
	return append(days, day)
}

// judgeDay takes the reports of a day in the order of preference. The first report that still has
// a value is the final report. covered collects the indicators of the reports that stay.
func judgeDay(h *history, day []dayReport, covered []bool, visit func(rule string, r *dayReport)) {
	final := -1
	for at := range day {
		r := &day[at]
		for column := range covered {
			if !covered[column] && !protocol.IsMissing(h.value(r.rows[len(r.rows)-1], column)) {
				covered[column], r.completes = true, true
			}
		}
		if final < 0 && r.completes {
			final = at
		}
	}
	for at := range day {
		switch r := &day[at]; {
		case r.values == 0:
			visit(RuleEmpty, r)
		case final >= 0 && at != final:
			visit(RuleSameDay, r)
		default:
			visit("", r)
		}
	}
}

// scanDays reads every declaration with all indicators, whichever the scope names.
func (i *inquiry) scanDays(ctx context.Context, visit func(*history) error) error {
	_, ids := (&inquiry{table: i.table}).indicators(func(*protocol.Indicator) bool { return true })
	if len(ids) == 0 {
		return nil
	}
	q := i.query(ids)
	q.With |= protocol.WithSuperseded
	var p pick
	if i.sample != nil {
		p.first = slices.Concat(i.sample.empty, i.sample.timed)
	}
	return i.scan(ctx, q, p, visit)
}

// days applies RuleEmpty and RuleSameDay.
func (i *inquiry) days(ctx context.Context) (found []Finding, err error) {
	if i.table.Cadence != protocol.CadenceDay || !i.applies(RuleEmpty) && !i.applies(RuleSameDay) {
		return nil, nil
	}
	var empty, sameDay tally
	completes := false
	err = i.scanDays(ctx, func(h *history) error {
		surplusOf(h, func(rule string, r *dayReport) {
			empty.judged++
			sameDay.judged++
			if rule == RuleEmpty && i.applies(rule) {
				empty.contradict(h, r.rows[0], protocol.Missing)
			} else if rule == RuleSameDay && i.applies(rule) {
				completes = completes || r.completes
				sameDay.contradict(h, r.rows[0], protocol.Missing)
			}
		})
		return nil
	})
	if err != nil || empty.against+sameDay.against == 0 {
		return nil, err
	}
	fed, undated, err := i.source.Feeding(ctx, i.table.Name)
	if err != nil {
		return nil, err
	}
	add := func(rule string, t *tally, problem, advice string) {
		found = append(found, t.finding(rule, "", command("delete", i.table.Name, "-"+rule),
			fmt.Sprintf("the daily table %s has %s: %s, such as %s on %s. %s, run", i.table.Name, problem, i.share(t, "reports"),
				t.example.Subject, times.Format(t.example.ReportDate), advice)))
	}
	forEmpty, forExtra := "Imports skip such rows", "A new table with -market-zone stores one report a day"
	if fed {
		forEmpty, forExtra = "Give the feed skip-empty, or it restores them", "Leave them out of the feed's query, or it restores them"
	}
	if completes {
		forExtra += ". Some have indicators that the day's final report lacks: first import their values with that report's date"
	}
	if empty.against > 0 && !undated {
		add(RuleEmpty, &empty, "rows without any value", "Each counts as a trading day, and leaves a gap in windows. "+forEmpty+". To remove the stored rows")
	}
	if sameDay.against > 0 {
		add(RuleSameDay, &sameDay, "extra reports on one day", "Queries read only the latest time of a UTC day. "+forExtra+
			". If you need only each day's final report (its daily bar, or else its latest)")
	}
	return found, nil
}

// Surplus passes the reports that break RuleEmpty or RuleSameDay to remove, one subject at a time,
// with the number of their values.
func Surplus(ctx context.Context, source Source, table *protocol.Table, scope Scope, remove func(reports []protocol.Removal, values int) error) error {
	i := &inquiry{Scope: scope, source: source, table: table}
	if table.Cadence != protocol.CadenceDay {
		return fmt.Errorf("%w: table %s does not have the cadence day", ErrExempt, table.Name)
	}
	if _, undated, err := source.Feeding(ctx, table.Name); err != nil {
		return err
	} else if undated && i.applies(RuleEmpty) {
		return fmt.Errorf("%w: table %s has a feed with dated-by, whose empty reports mark deleted rows", ErrExempt, table.Name)
	}
	return i.scanDays(ctx, func(h *history) error {
		var reports []protocol.Removal
		values := 0
		surplusOf(h, func(rule string, r *dayReport) {
			if rule == "" || r.completes || !i.applies(rule) {
				return
			}
			values += r.values
			for _, row := range r.rows {
				reports = append(reports, protocol.Removal{Subject: h.subject.Key, ReportDate: r.date, Type: r.typ, DeclareDate: h.head(row).DeclareDate})
			}
		})
		return remove(reports, values)
	})
}
