package library

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// columnPrefix keeps the names of a query's columns apart from those of indicators.
	columnPrefix = "library_check_"
	dayColumn    = columnPrefix + "day"

	// maxWeeks bounds the bars that a check reads. It covers the longest return of the library.
	maxWeeks       = 157
	secondsPerWeek = 7 * protocol.SecondsPerDay
)

// Screener runs the queries of the checks.
type Screener interface {
	Screen(context.Context, *protocol.Screen, *protocol.ScreenResult) error
}

// Scope selects checks and the data that they read. The zero value selects everything.
type Scope struct {
	Checks []string
	// Table selects the checks that read this table, and IDs those that read one of these
	// indicators of it. With a table, the checks read the library's formulas as they were applied.
	Table string
	IDs   []string
	// Applied makes the checks read the applied formulas without a Table too.
	Applied bool

	Subjects []string
	Topic    string
	Days     protocol.Range   // The checks of single bars read these days, but at most the last three years of them.
	At       protocol.Instant // The other checks see what was known at this time.

	AllStocks bool // A finding has all its stocks, and not only the first five.
	sample    bool // The subjects are a sample of those that were just written.
}

// Outcome is the result of the checks.
type Outcome struct {
	Ran      []string // These checks had their columns, and completed.
	Findings []Finding
	Failures []error
}

// Warnings returns one line for each finding and each failure.
func (o *Outcome) Warnings() (lines []string) {
	for i := range o.Findings {
		lines = append(lines, o.Findings[i].String())
	}
	for _, err := range o.Failures {
		lines = append(lines, err.Error())
	}
	return lines
}

// runner applies checks to a scope.
type runner struct {
	Scope
	source  Screener
	queries *expander
	outcome Outcome
}

// Check runs the checks of the library on the data of a catalog, whose columns it chooses as
// Propose does. It needs no formula in the catalog, and changes nothing. A check that fails does
// not stop the others.
func Check(ctx context.Context, source Screener, catalog []*protocol.Table, o Options, scope Scope) *Outcome {
	r := &runner{Scope: scope, source: source}
	if err := r.run(ctx, catalog, o); err != nil {
		r.outcome.Failures = append(r.outcome.Failures, fmt.Errorf("the library's checks did not run: %w", err))
	}
	return &r.outcome
}

func (r *runner) run(ctx context.Context, catalog []*protocol.Table, o Options) error {
	names := noNames
	if r.Applied {
		names = appliedNames
	}
	if r.Table != "" {
		at := slices.IndexFunc(catalog, func(t *protocol.Table) bool { return t.Name == r.Table })
		if at < 0 || !hasRole(catalog[at]) && !holdsRatios(catalog, catalog[at]) {
			return nil
		}
		o.preferred, names = catalog[at], appliedNames
	}
	l, err := r.layout(ctx, catalog, o)
	if err != nil {
		return err
	}
	for _, t := range l.forbidden {
		if hasRole(t) {
			r.outcome.Failures = append(r.outcome.Failures, fmt.Errorf("the library's checks did not read table %s: %w", t.Name, protocol.ErrForbidden))
		}
	}
	if l.count == nil {
		return nil
	}
	r.queries = (&expander{layout: l, o: &o}).forQueries(names)
	for _, c := range load().Checks {
		if len(r.Checks) > 0 && !slices.Contains(r.Checks, c.Name) {
			continue
		}
		err := r.apply(ctx, c)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && !errors.As(err, new(lack)) {
			r.outcome.Failures = append(r.outcome.Failures, fmt.Errorf("check %s did not run: %w", c.Name, err))
		}
	}
	return nil
}

// layout chooses the columns for the subjects of the scope. Statements of other companies than
// those of the prices are checked by themselves.
func (r *runner) layout(ctx context.Context, catalog []*protocol.Table, o Options) (*layout, error) {
	count := func(table, where string) (int, error) {
		result, err := r.screen(ctx, protocol.Screen{Table: table, Where: where, Limit: 1})
		return result.Total, err
	}
	l, err := newLayout(catalog, count, &o)
	if err != nil || l.prices == nil || o.preferred == nil || cadenceOf(o.preferred) != protocol.CadenceQuarter {
		return l, err
	}
	for _, role := range load().roles {
		if role.In != inReports {
			continue
		}
		c, err := l.column(role)
		if err == nil && c.table == o.preferred {
			return l, nil
		}
	}
	o.Roles = []string{"close=" + protocol.NoSetting}
	return newLayout(catalog, count, &o)
}

// hasRole reports whether a table has a column that the library knows by its name.
func hasRole(t *protocol.Table) bool {
	return rolesIn(t, inPrices)+rolesIn(t, inDaily)+rolesIn(t, inReports) > 0
}

// holdsRatios reports whether some table takes its split ratios from a table.
func holdsRatios(catalog []*protocol.Table, t *protocol.Table) bool {
	return slices.ContainsFunc(catalog, func(user *protocol.Table) bool {
		holder, _ := tableref.Ratios(catalog, user.Splits)
		return holder == t
	})
}

// screen runs a query on the subjects of the scope.
func (r *runner) screen(ctx context.Context, q protocol.Screen) (*protocol.ScreenResult, error) {
	if q.Subjects == nil {
		q.Subjects, q.Topic = r.Subjects, r.Topic
	}
	result := new(protocol.ScreenResult)
	return result, screenInBatches(ctx, r.source, q, result)
}

// apply runs a check if it concerns the scope, and records its finding.
func (r *runner) apply(ctx context.Context, definition *checkDefinition) error {
	if r.sample && definition.SampleIf != "" {
		if _, err := r.queries.resolve(definition.SampleIf); err != nil {
			return err
		}
	}
	c, err := r.queries.expandCheck(definition)
	if err != nil {
		return err
	}
	if t := r.queries.preferred; t != nil && !c.readsAny(t, r.IDs) {
		return nil
	}
	find := r.findLatest
	if c.onADay != "" {
		if weekly, err := r.queries.skipsDays(c.table); weekly || err != nil {
			return err
		}
		find = r.findDays
	}
	f, err := find(ctx, c)
	if err != nil {
		return err
	}
	r.outcome.Ran = append(r.outcome.Ran, c.Name)
	if f.Total == 0 || !r.AllStocks && f.explainedBy(r.outcome.Findings) {
		return nil
	}
	r.outcome.Findings = append(r.outcome.Findings, *f)
	return nil
}

func (r *runner) limit() int {
	if r.AllStocks {
		return protocol.MaxLimit
	}
	return namedStocks
}

// findLatest finds the stocks whose latest reports satisfy a check.
func (r *runner) findLatest(ctx context.Context, c *expandedCheck) (*Finding, error) {
	columns := append([]protocol.ScreenColumn{{As: dayColumn, Of: "report_date"}}, c.values...)
	result, err := r.screen(ctx, protocol.Screen{Table: c.table.Name, Where: c.where, Columns: columns, At: r.At, KnownAt: r.At, Limit: r.limit()})
	if err != nil {
		return nil, err
	}
	f := newFinding(c, result, r.sample)
	for row := range f.Stocks {
		f.Stocks[row].Values = describeValues(c.labels, result.Columns[1:], row)
	}
	return f, nil
}

// findDays finds the stocks with a bar that satisfies a check, and the latest such bar of each. It
// reads the values to show afterwards, since each would cost another pass over all bars.
func (r *runner) findDays(ctx context.Context, c *expandedCheck) (*Finding, error) {
	where, weeks := dayColumn+" is not missing", int64(maxWeeks)
	if from, to := r.Days.From, r.Days.To; from.Given {
		where = fmt.Sprintf("%s >= date(%s)", dayColumn, quoteText(times.Format(protocol.DayStart(from.Seconds))))
		if to.Given {
			weeks = min(weeks, max(to.Seconds-from.Seconds, 0)/secondsPerWeek+1)
		}
	}
	if c.where != "" {
		where += " and (" + c.where + ")"
	}
	day := protocol.ScreenColumn{As: dayColumn, Of: fmt.Sprintf("last(if(%s, report_date, missing), %dw, 1)", c.onADay, weeks)}
	result, err := r.screen(ctx, protocol.Screen{Table: c.table.Name, Where: where, Columns: []protocol.ScreenColumn{day},
		Sort: []protocol.ScreenKey{{Of: dayColumn, Order: protocol.Descending}}, At: r.Days.To, Limit: r.limit()})
	if err != nil {
		return nil, err
	}
	f := newFinding(c, result, r.sample)
	for i := range f.Stocks {
		s := &f.Stocks[i]
		values, err := r.screen(ctx, protocol.Screen{Table: c.table.Name, Subjects: []string{s.Subject}, Columns: c.values,
			At: protocol.At(s.Day + protocol.SecondsPerDay - 1)})
		if err != nil {
			return nil, err
		}
		if len(values.Rows) > 0 { // The stock may have been deleted in the meantime.
			s.Values = describeValues(c.labels, values.Columns, 0)
		}
	}
	return f, nil
}
