package demo

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// examples are one query of each scenario, and a ranking by a computed value. The rankings use
// values that are comparable between companies: a balance, and a sum over twelve months. A stored
// flow is not, because one company's newest report covers a year and another's a quarter.
var examples = []struct {
	title string
	args  []string
}{
	{"Scenario 1, subjects over a time range", strings.Fields(
		"query period -subjects us:AAPL,us:IBM -ids operating_revenue -from 2016-01-01 -to 2016-06-30")},
	{"Scenario 2, one subject's recent reports", strings.Fields(
		"query recent -subjects us:AAPL -ids operating_revenue -limit 3")},
	{"Scenario 3, many subjects sorted and paged", strings.Fields(
		"query snapshot -topic us_listed -ids assets -field assets -limit 3")},
	{"Scenario 4, subjects at a date, as known then", strings.Fields(
		"query snapshot -subjects us:AAPL,us:MSFT -ids assets -field assets -at 2016-06-30 -known-at 2016-06-30")},
	{"The whole market by revenue over the trailing twelve months", []string{
		"screen", "-columns", "report_date, revenue = ttm(operating_revenue)", "-sort", "revenue desc", "-limit", "5"}},
}

// showExamples prints each example's command and its result.
func (d *demo) showExamples(ctx context.Context) error {
	for _, e := range examples {
		fmt.Fprintf(d.Out, "\n%s:\n$ %s %s\n", e.title, shellword.Quote(d.Name), shellword.Join(e.args...))
		q := exec.CommandContext(ctx, d.Program, slices.Concat(e.args, []string{"-addr", native(d.front())})...)
		q.Env, q.Stdout, q.Stderr = d.Env, termtext.Raw(d.Out), termtext.Raw(d.Err)
		if err := q.Run(); err != nil {
			return fmt.Errorf("%s: %w", e.title, err)
		}
	}
	return nil
}
