package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/library"
	"github.com/kamaitachi/kamaitachi/internal/data/export"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

var errSuspicious = errors.New("suspicious data")

// checker has the flags of `kamaitachi check`.
type checker struct {
	link
	table string
	scope export.Options
	o     check.Options
}

func checkCommand(l link) *cobra.Command {
	return command.New(checkText, 0, func(f *pflag.FlagSet) command.Run {
		c := &checker{link: l}
		c.flags(f)
		format := c.outputFlag(f)
		c.o.Others = library.CheckNames()
		rules := slices.Concat(check.Rules, c.o.Others)
		f.StringVar(&c.table, "table", "1", "`table` by name or number")
		listVar(f, &c.o.Rules, "rules", "only these `rules`, comma separated: "+strings.Join(rules, ", "))
		choices(f, "rules", rules...)
		listVar(f, &c.o.NonNegative, "nonnegative", "`flows` that cannot be negative, for the rule year (default: those named like revenue)")
		listVar(f, &c.o.Prices, "prices", "`indicators` for the rule split (default: those named like close or price)")
		listVar(f, &c.scope.IDs, "ids", "only these `indicators`, by id or code, comma separated")
		listVar(f, &c.scope.Subjects, "subjects", "only these subject `keys`, comma separated")
		f.StringVar(&c.scope.Topic, "topic", "", "only subjects of this `topic`")
		listVar(f, &c.scope.ReportTypes, "report-type", "only these report `types`, comma separated")
		momentVar(f, &c.scope.Range.From, "from", times.Lower, "reports on or after this `date` or UTC second")
		momentVar(f, &c.scope.Range.To, "to", times.Upper, "reports up to this `date` or UTC second")
		return func(ctx context.Context, _ []string) error {
			err := c.run(ctx, *format)
			if errors.Is(err, check.ErrOptions) {
				return usageError("%v", err)
			}
			return err
		}
	})
}

func (c *checker) run(ctx context.Context, format string) error {
	if err := errors.Join(checkFormat(format), checkTerminal(c.Out, format), c.o.Validate()); err != nil {
		return err
	}
	conn, done, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer done()
	if c.scope.Table, err = destination.TableOf(ctx, &destination.Remote{Client: conn}, c.table, false); err != nil {
		return err
	}
	c.scope.As = c.table // a restricted user must spell the table as the users file does
	if err := convertScope(ctx, sdkReader{conn}, &c.scope, c.set); err != nil {
		return err
	}
	out := &findingPrinter{w: c.Out, format: format}
	reading, delay := watchDelay(ctx)
	sum, err := check.Values(reading, sdkReader{conn}, c.scope, c.o, out.add)
	if err != nil {
		return err
	}
	wrong, warnings, err := c.checkClaims(ctx, conn)
	figures := c.checkFigures(ctx, conn)
	doubtful := c.listedStocks(figures)
	out.batch = slices.Concat(out.batch, wrong, doubtful)
	if err := errors.Join(err, ctx.Err(), out.finish()); err != nil {
		return err
	}
	warnings = slices.Concat(sum.Warnings(), warnings, figures.Warnings(), c.checkDefinitions(ctx, conn))
	for _, text := range warnings {
		fmt.Fprintf(c.Err, "kamaitachi check: warning: %s\n", text)
	}
	if c.o.Applies(check.RuleYear) {
		printCoverage(c.Err, check.RuleYear, sum.Flows, "-nonnegative")
	}
	if c.o.Applies(check.RuleSplit) {
		printCoverage(c.Err, check.RuleSplit, sum.Prices, "-prices")
	}
	c.printFigureCoverage(figures)
	printNotices(c.Err, delay.addTo(nil))
	fmt.Fprintf(c.Err, "read %d reports of %d subjects from table %s\n", sum.Reports, sum.Subjects, c.scope.Table.Name)
	switch {
	case len(wrong) > 0:
		return fmt.Errorf("%w: findings %d, of which %d contradict the catalog", errSuspicious, sum.Findings+len(wrong), len(wrong))
	case sum.Findings > 0:
		return fmt.Errorf("%w: findings %d, subjects %d", errSuspicious, sum.Findings, sum.Flagged)
	case len(doubtful) > 0:
		fmt.Fprintf(c.Err, "findings of the library's checks: %d; they do not change the exit status\n", len(doubtful))
	case sum.Reports == 0:
		fmt.Fprintln(c.Err, "nothing was checked: the table has no reports, or none that the flags select; "+
			"name another table with -table (kamaitachi catalog list shows them)")
	case len(warnings) > 0:
		fmt.Fprintln(c.Err, "no findings besides the warnings")
	default:
		fmt.Fprintln(c.Err, "no findings")
	}
	return nil
}

// printCoverage names the indicators of a rule, so that a rule without any does not seem to pass.
func printCoverage(w io.Writer, rule string, ids []string, flag string) {
	if len(ids) == 0 {
		fmt.Fprintf(w, "rule %s: skipped; name its indicators with %s\n", rule, flag)
		return
	}
	fmt.Fprintf(w, "rule %s: applied to %s\n", rule, strings.Join(ids, ", "))
}
