package cli

import (
	"bufio"
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// generateFlags are the flags of `kamaitachi generate`.
type generateFlags struct {
	market generator.Options
	prices generator.DailyOptions
	daily  bool
	order  string
	dir    string // of -realistic
	given  func(flag string) bool
}

func (g *generateFlags) define(f *pflag.FlagSet) {
	f.IntVar(&g.market.Subjects, "subjects", generator.DefaultSubjects, "number of subjects, starting at 33:00000001")
	f.IntVar(&g.market.Quarters, "quarters", generator.DefaultQuarters, "number of quarters per subject; the last ends 2023-12-31")
	f.IntVar(&g.market.Indicators, "indicators", generator.DefaultIndicators, "number of indicators; more than six need import -create")
	f.Uint64Var(&g.market.Seed, "seed", 1, "random seed; the same seed gives the same bytes")
	f.BoolVar(&g.daily, "daily", false, "generate daily prices of the same subjects: open, high, low, close, adj_close and volume")
	f.IntVar(&g.prices.Days, "days", generator.DefaultDays, "with -daily: number of trading days; the last is 2023-12-29")
	f.StringVar(&g.order, "order", "subject", "with -daily: `order` of the rows, by subject or date")
	choices(f, "order", "subject", "date")
	f.BoolVar(&g.prices.Splits, "splits", false, "with -daily: add the indicator split, which is 2 on the ex-date of a 2-for-1 split")
	momentVar(f, &g.prices.Range.From, "from", times.Lower, "with -daily: write only the days from this `date` on")
	momentVar(f, &g.prices.Range.To, "to", times.Upper, "with -daily: write only the days up to this `date`")
	f.StringVar(&g.dir, "realistic", "", "write a market with three exchanges, splits and restatements into this `directory`; "+
		"it has -days weekdays and ends at -to")
	g.given = f.Changed
}

// check rejects flags that would have no effect.
func (g *generateFlags) check() error {
	for _, name := range []string{"days", "order", "splits", "from", "to"} {
		if g.given(name) && !g.daily {
			return usageError("-%s requires -daily", name)
		}
	}
	for _, name := range []string{"quarters", "indicators"} {
		if g.given(name) && g.daily {
			return usageError("-%s and -daily exclude each other", name)
		}
	}
	if g.order != "subject" && g.order != "date" {
		return usageError("-order %q: expected subject or date", g.order)
	}
	return nil
}

func (g *generateFlags) run(s Streams) error {
	if g.given("realistic") {
		return g.writeRealistic()
	}
	if err := g.check(); err != nil {
		return err
	}
	if g.daily {
		g.prices.Subjects, g.prices.Seed, g.prices.ByDate = g.market.Subjects, g.market.Seed, g.order == "date"
		return generator.GenerateDaily(termtext.Data(s.Out), g.prices)
	}
	w := bufio.NewWriterSize(termtext.Data(s.Out), 1<<20)
	if err := generator.Generate(w, g.market); err != nil {
		return err
	}
	return w.Flush()
}

func (g *generateFlags) writeRealistic() error {
	for _, name := range []string{"daily", "order", "splits", "from"} {
		if g.given(name) {
			return usageError("-%s and -realistic exclude each other", name)
		}
	}
	if g.dir == "" || strings.HasPrefix(g.dir, "-") {
		return usageError("-realistic %q: expected the directory for the market's files", g.dir)
	}
	market, err := generator.NewRealistic(generator.RealisticOptions{Subjects: g.market.Subjects, Quarters: g.market.Quarters,
		Indicators: g.market.Indicators, Seed: g.market.Seed, Days: g.prices.Days, To: g.prices.Range.To})
	if err != nil {
		return err
	}
	return market.WriteFiles(g.dir)
}

func generateCommand(s Streams) *cobra.Command {
	return command.New(generateText, 0, func(f *pflag.FlagSet) command.Run {
		g := &generateFlags{}
		g.define(f)
		return func(context.Context, []string) error { return g.run(s) }
	})
}
