package check

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/export"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// lookBackDays is how many days are read before the start of a range, for comparisons.
const lookBackDays = 400

// Summary describes a completed check.
type Summary struct {
	Reports, Subjects int      // read
	Findings, Flagged int      // the findings, and the subjects that have any
	Flows, Prices     []string // the indicators for RuleYear and RuleSplit

	table    string
	unread   error     // It says why some moves were not compared with the split ratios.
	advised  int       // It counts the subjects with an advisory finding.
	examples []Finding // It has the first advisory finding of the first such subjects.
	last     string    // It is the subject of the latest advisory finding.
}

// maxExamples is the number of subjects that the warning about advisory findings names.
const maxExamples = 5

// advise counts an advisory finding. The findings of a subject arrive together.
func (s *Summary) advise(f *Finding) {
	if f.Subject == s.last {
		return
	}
	s.last = f.Subject
	s.advised++
	if len(s.examples) < maxExamples {
		s.examples = append(s.examples, *f)
	}
}

// Warnings returns the warnings about moves that were not judged, and about the advisory findings.
func (s *Summary) Warnings() (warnings []string) {
	if s.unread != nil {
		warnings = append(warnings, fmt.Sprintf("moves that a split may explain were not checked; ask for the permission to %v", s.unread))
	}
	if s.advised == 0 {
		return warnings
	}
	var examples []string
	for _, f := range s.examples {
		examples = append(examples, fmt.Sprintf("%s on %s: %s %s, %s", f.Subject, times.Format(f.ReportDate), f.Indicator, number(f.Value), f.Reason))
	}
	return append(warnings, fmt.Sprintf("rule %s: a fourth quarter contradicts the other three, for %d of %d subjects (%s). Unless the business is seasonal, "+
		"import that quarter's own value. To list all, run: %s",
		RuleYear, s.advised, s.Subjects, strings.Join(examples, " | "), command("check", s.table, "-nonnegative "+shellword.Quote(strings.Join(s.Flows, ",")))))
}

// FourthQuarters returns the warning of RuleYear about a table of quarters alone. It reads only the
// flows of that rule, and nothing of a table with annual reports.
func FourthQuarters(ctx context.Context, r export.Reader, t *protocol.Table) ([]string, error) {
	o := Options{Rules: []string{RuleYear}}
	c, err := NewChecker(t, o)
	if err != nil || spans(c.series, 12) {
		return nil, err
	}
	flows := slices.DeleteFunc(c.flows, func(column int) bool { return t.Indicators[column].Kind != protocol.MeasureFlow })
	if len(flows) == 0 {
		return nil, nil
	}
	sum, err := Values(ctx, r, export.Options{Table: *t, As: t.Name, IDs: c.ids(flows)}, o, func(*Finding) error { return nil })
	return sum.Warnings(), err
}

// Values applies the ValueRules to the reports that scope selects, and calls found for each
// finding, ordered by subject and date. Advisory findings are only in the summary. It sets
// o.Recorded. Like an export, it reads each page at a different moment.
func Values(ctx context.Context, r export.Reader, scope export.Options, o Options, found func(*Finding) error) (sum Summary, err error) {
	from := scope.Range.From
	if from.Given {
		if to := scope.Range.To; to.Given && to.Seconds < from.Seconds {
			return sum, fmt.Errorf("%w: the range of dates ends before it starts", ErrOptions)
		}
		scope.Range.From = widened(scope.Range, lookBackDays).From
	}
	scope.Described = true
	x, err := export.Open(ctx, r, scope)
	if err != nil {
		return sum, err
	}
	o.Recorded = recordedSplits(ctx, r, scope.Table.Splits)
	c, err := NewChecker(x.Columns().Table, o)
	if err != nil {
		return sum, err
	}
	for done, flagged := false, ""; !done; {
		page, err := x.Next(ctx)
		if done = err == io.EOF; done { // a lost connection may wrap io.EOF
			err = c.Flush()
		} else if err == nil {
			err = c.addPage(page)
		}
		if err != nil {
			return sum, err
		}
		for _, f := range c.Take() {
			if from.Given && f.ReportDate < from.Seconds {
				continue
			}
			if f.Advisory {
				sum.advise(&f)
				continue
			}
			if sum.Findings++; f.Subject != flagged {
				flagged = f.Subject
				sum.Flagged++
			}
			if err := found(&f); err != nil {
				return sum, err
			}
		}
	}
	sum.table, sum.unread = scope.Table.Name, c.unread
	sum.Reports, sum.Subjects, sum.Flows, sum.Prices = x.Reports, x.Subjects, c.ids(c.flows), c.ids(c.prices)
	return sum, nil
}

func (c *Checker) ids(columns []int) (ids []string) {
	for _, at := range columns {
		ids = append(ids, c.indicators[at].ID)
	}
	return ids
}

// addPage adds the reports of a page of an export, whose last columns are the indicators.
func (c *Checker) addPage(page *dataframe.Frame) error {
	first := len(page.Columns) - len(c.indicators)
	field := func(name string) dataframe.Column {
		if at := slices.IndexFunc(page.Columns[:first], func(c dataframe.Column) bool { return c.Name == name }); at >= 0 {
			return page.Columns[at]
		}
		return dataframe.Column{}
	}
	subjects, names := field(protocol.SubjectKeyField).Texts, field(protocol.NameField).Texts
	types, periods := field(protocol.ReportTypeField).Texts, field(protocol.PeriodField).Texts
	declared, yearEnds := field(protocol.DeclareDateField).Integers, field(protocol.FiscalYearEndField).Integers
	for row, date := range field(protocol.ReportDateField).Integers {
		if date == dataframe.None { // a version of the subject's attributes
			continue
		}
		// The export reuses the memory of its responses.
		r := Report{Subject: subjects[row], Name: names[row], Values: make([]float64, len(c.indicators)),
			Head: protocol.Head{ReportDate: date, Type: strings.Clone(types[row]), Period: strings.Clone(periods[row])}}
		if declared[row] != dataframe.None {
			r.DeclareDate = protocol.At(declared[row])
		}
		if len(yearEnds) > 0 && yearEnds[row] != dataframe.None {
			r.FiscalYearEnd = time.Month(yearEnds[row])
		}
		for i := range r.Values {
			r.Values[i] = page.Columns[first+i].Numbers[row]
		}
		if err := c.Add(r); err != nil {
			return err
		}
	}
	return nil
}

// recordedSplits returns Options.Recorded for a table's setting. Only suspicious moves need the
// ratios, so each call is a query.
func recordedSplits(ctx context.Context, r export.Reader, setting string) func(string, int64, int64) (float64, error) {
	if setting == "" {
		return nil
	}
	table, id, _ := strings.Cut(setting, ".")
	return func(subject string, from, to int64) (float64, error) {
		from, to = (dayOf(from)+1)*protocol.SecondsPerDay, (dayOf(to)+1)*protocol.SecondsPerDay-1
		if from > to {
			return 1, nil
		}
		var result protocol.Result
		q := protocol.Period{View: protocol.View{Table: table, IDs: []string{id}}, Subjects: []string{subject},
			Range: protocol.Range{From: protocol.At(from), To: protocol.At(min(to, protocol.MaxTime))}}
		if err := r.Query(ctx, &q, &result); err != nil {
			return 0, fmt.Errorf("read the split ratios in %s: %w", setting, err)
		}
		product := 1.0
		for _, s := range dailyRatios(&history{result: &result, end: result.Rows(), len: result.Rows()}) {
			product *= s.ratio
		}
		return product, nil
	}
}
