package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/backtestpage"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/shell"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var backtestText = command.Text{
	Name: "backtest", Args: "[CONDITION] [flags]", Short: "compute what a screen would have earned",
	Long: "Holds the result of a screen at each date, equally or by -weight, until the next date; the last date only closes. It prints the\n" +
		"returns by period, their statistics, and the holdings that lacked a price. It checks a screen, and is not a trading\n" +
		"simulator. docs/reference/queries.md#backtests has the rules.",
	FlagGroups: backtestGroups,
	Examples: `
  kamaitachi generate -daily -subjects 50 -days 500 | kamaitachi import - -create -table px -cadence day  # fictional prices
  kamaitachi backtest -table px -sort 'adj_close / ago(adj_close, 60d)' -price adj_close -at 2023-01..2023-11
  kamaitachi backtest -table px -sort volume -price adj_close -at 2023-01..2023-11 -benchmark 33:00000001 -cost 0.1% -o html > page.html
  kamaitachi backtest -table px -sort volume -price adj_close -at 2023-01..2023-11 -show holdings -o csv
  kamaitachi backtest -table px -sort volume -weight volume -price adj_close -at 2023-01..2023-11 -every trading-day -show days
  # This needs prices of the sample's companies:
  kamaitachi backtest 'ttm(eps_diluted) > 0' -sort 'ttm(eps_diluted) / px.close' -limit 50 -price px.adj_close -at 2016-03..2017-02
`}

const formatHTML = "html"

// The values of -show.
const (
	showPeriods  = "periods"
	showDays     = "days"
	showSummary  = "summary"
	showHoldings = "holdings"
	showUnpriced = "unpriced"
)

// returnsOutput is how a back-test is printed.
type returnsOutput struct {
	format string
	show   string // "" = all tables, or in a format that holds only one, the periods
}

// backtestCommand is `kamaitachi backtest`.
func backtestCommand(l link) *cobra.Command {
	return command.New(backtestText, 1, func(f *pflag.FlagSet) command.Run {
		l.flags(f)
		var out returnsOutput
		out.define(f, l.format)
		timeout := f.Duration("timeout", time.Minute, "stop waiting after this `time`")
		var q protocol.Returns
		dates := screenFlags(f, &q.Screen)
		dates.allowTradingDays(f)
		returnsFlags(f, &q)
		savedFlag(f, &q.Screen)
		return func(ctx context.Context, args []string) error {
			if len(args) > 0 {
				q.Where = args[0]
			}
			if err := cmp.Or(out.check(), dates.resolve(&q.Backtest)); err != nil {
				return err
			}
			q.Notices, q.AllHoldings, q.TradingDays = true, out.show == showHoldings, dates.trading
			ctx, cancel := context.WithTimeout(ctx, *timeout)
			defer cancel()
			if err := l.resolveSaved(ctx, f, &q); err != nil {
				return err
			}
			err := runReturns(ctx, &l, &q, out)
			return l.withOtherTables(ctx, atWeight(err, &q), q.Table)
		}
	})
}

// atWeight is atExpression for a backtest, whose weight is an expression too.
func atWeight(err error, q *protocol.Returns) error {
	if errors.Is(err, protocol.ErrBadRequest) {
		if at := screenoption.PlaceOf(err.Error()); at.Field == "weight" {
			return &shell.Misplaced{Err: err, Text: q.Weight, Column: at.Column}
		}
	}
	return atExpression(err, &q.Screen)
}

func returnsFlags(f *pflag.FlagSet, q *protocol.Returns) {
	f.Lookup("limit").Usage = "holdings at each date; -1 = all (default 10, and without -sort all)"
	f.Lookup("at").Usage = "the `dates` at which to rebalance: a range such as 2016-03..2017-02, or a comma separated list (required)"
	f.StringVar(&q.Price, "price", "", "the `indicator` or formula with prices, such as px.close (required); "+
		"the splits of its table adjust it, but dividends count only if it includes them")
	f.StringVar(&q.Benchmark, "benchmark", "", "compare with this `subject`, whose prices are in the same indicator")
	f.StringVar(&q.Weight, "weight", "", "hold each subject in proportion to this `expression` (default: equal weights)")
	f.IntVar(&q.Quantiles, "quantiles", 0, "divide the matches into this `number` of quantiles by the first sort key (default 5)")
	f.Func("cost", "the `rate` that each purchase and sale costs, such as 0.1% or 0.001 (default 0)", func(v string) (err error) {
		number, percent := strings.CutSuffix(v, "%")
		if q.Cost, err = strconv.ParseFloat(number, 64); err != nil {
			return errors.New("expected a rate such as 0.1% or 0.001")
		}
		if percent {
			q.Cost /= 100
		}
		return nil
	})
	q.Delay.Given = true
	f.IntVar(&q.Delay.Value, "delay", protocol.DefaultDelay, "trade on the `N`th trading day after each date; 0 = on the last one up to it")
	f.BoolVar(&q.ZeroIsLoss, "zero-is-loss", false, "count a holding whose prices end with 0 as a total loss (default: sell it at its last positive price)")
}

func (r *returnsOutput) define(f *pflag.FlagSet, format string) {
	f.StringVar(&r.format, "o", cmp.Or(format, "table"), "output `format`: html, "+formats)
	choices(f, "o", "table", formatHTML, "json", formatCSV, formatNDJSON, formatArrow, formatParquet)
	f.StringVar(&r.show, "show", "", "print only this `table`: periods, summary, days, holdings or unpriced (default: all but holdings in "+
		"json and html, and without days in table; else periods)")
	choices(f, "show", showPeriods, showSummary, showDays, showHoldings, showUnpriced)
}

func (r *returnsOutput) check() error {
	switch {
	case !slices.Contains([]string{"", showPeriods, showSummary, showDays, showHoldings, showUnpriced}, r.show):
		return usageError("-show %q: want periods, summary, days, holdings or unpriced", r.show)
	case r.format == formatHTML && r.show != "":
		return usageError("-show cannot be combined with -o html")
	case r.format != formatHTML && checkFormat(r.format) != nil:
		return usageError("-o %q: want html, %s", r.format, formats)
	}
	return nil
}

// runReturns requests a back-test and prints it.
func runReturns(ctx context.Context, l *link, q *protocol.Returns, out returnsOutput) error {
	c, done, err := l.connect(ctx)
	if err != nil {
		return err
	}
	defer done()
	var p protocol.Performance
	asking, delay := watchDelay(ctx)
	if err := c.Backtest(asking, q, &p); err != nil {
		return err
	}
	if err := warnOfUnknown(ctx, c, "backtest", unnoticedKeys(ctx, c, q.Subjects, p.Notices), l.Err); err != nil {
		return err
	}
	switch {
	case out.format == formatHTML:
		err = backtestpage.Write(termtext.Data(l.Out), q, &p)
	case out.format == "table" && out.show == "":
		err = printPerformance(l.Out, &p)
	case out.format == "json" && out.show == "":
		err = printPerformanceJSON(termtext.Data(l.Out), &p)
	default:
		shown := map[string]protocol.Figures{"": p.Periods, showPeriods: p.Periods, showSummary: p.Summary, showDays: p.Days,
			showHoldings: p.Holdings, showUnpriced: p.Holdings}[out.show]
		err = figuresGrid(shown, out.format == "table").print(l.Out, out.format)
		if n := p.Holdings.Rows(); n > 0 && out.show != showHoldings && out.show != showUnpriced {
			fmt.Fprintf(l.Err, "holdings that lacked a price: %d; -show unpriced lists them\n", n)
		}
	}
	printNotices(l.Err, delay.addTo(p.Notices))
	return err
}

// figuresGrid returns a table of a back-test. rounded is for people: it has percentages.
func figuresGrid(f protocol.Figures, rounded bool) *grid {
	g := columnsGrid(f.Values(), dataframe.OfFigures(f))
	for c := 0; rounded && c < len(f); c++ {
		for row := range g.rows {
			g.rows[row][c].text = backtestpage.Cell(&f[c], row)
		}
	}
	return g
}

// printPerformance prints all tables of a back-test for people.
func printPerformance(w io.Writer, p *protocol.Performance) error {
	err := figuresGrid(p.Periods, true).printTable(w)
	for _, part := range backtestpage.SplitSummary(p.Summary) {
		if err == nil {
			fmt.Fprintln(w)
			err = figuresGrid(part, true).printTable(w)
		}
	}
	if err == nil {
		fmt.Fprint(w, "\nDividends count only if the price includes them.\n")
	}
	if err == nil && p.Holdings.Rows() > 0 {
		fmt.Fprint(w, "\nHoldings that lacked a price:\n")
		err = figuresGrid(p.Holdings, true).printTable(w)
	}
	return err
}

// printPerformanceJSON prints an object with an array for each table.
func printPerformanceJSON(w io.Writer, p *protocol.Performance) error {
	var b bytes.Buffer
	names, separator := []string{showSummary, showPeriods, showUnpriced, showDays}, "{"
	for i, f := range []protocol.Figures{p.Summary, p.Periods, p.Holdings, p.Days} {
		fmt.Fprintf(&b, "%s%q: ", separator, names[i])
		if err := figuresGrid(f, false).printJSON(&b); err != nil {
			return err
		}
		b.Truncate(b.Len() - len("\n"))
		separator = ", "
	}
	b.WriteString("}\n")
	_, err := w.Write(b.Bytes())
	return err
}
