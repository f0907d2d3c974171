//go:build !slim

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// compareFlags are the flags of `kamaitachi bench compare`.
type compareFlags struct {
	compare.Options
	only           string
	md, json, html string
	merge          string
	quiet          bool
}

const noEffect = "deprecated: has no effect"

func (c *compareFlags) define(f *pflag.FlagSet) {
	f.StringVar(&c.only, "only", "", "run only these `benchmarks`, comma separated: "+strings.Join(compare.IDs(), ", ")+
		"; trading selects all trading-* except trading-steady, research all research-*, application all app-*, day all day-*, "+
		"library all library-*, and past those of make bench-past")
	f.BoolVar(&c.Quick, "quick", false, "run only the four scenarios and HTTP, with shorter rounds")
	f.BoolVar(&c.Floors, "floors", false, "run only the benchmarks that have a floor, without peers; needs -against")
	f.BoolVar(&c.LargeRows, "large-rows", false, fmt.Sprintf("run the large suite instead, with %d rounds by default",
		compare.DefaultLargeRounds))
	f.BoolVar(&c.Full, "full", false, "run both the standard and the large suite")
	f.IntVar(&c.Rounds, "rounds", compare.DefaultRounds, "number of measurements of each side, in alternation")
	f.DurationVar(&c.Time, "time", 0, fmt.Sprintf("measure each side of a round for about this `time` (default %s, with -quick or "+
		"-floors %s)", compare.DefaultTime, compare.DefaultQuick))
	f.IntVar(&c.Subjects, "subjects", compare.DefaultSubjects, "number of subjects in the generated market")
	f.Float64Var(&c.Scale, "scale", 1, "shrink the data of the large suite and the lists of trading-* to this `fraction`")
	f.IntVar(&c.Large, "large", compare.DefaultLarge, noEffect)
	f.IntVar(&c.Values, "values", compare.DefaultValues, noEffect)
	f.IntVar(&c.Restart, "restart-values", compare.DefaultRestart, noEffect)
	f.IntVar(&c.Passing, "passing", compare.DefaultPassing, noEffect)
	f.StringVar(&c.Against, "against", "", "`path` of another build of kamaitachi: measure it too, and judge the floors against its release")
	f.StringVar(&c.Redis, "redis", "", "`path` of redis-server (default: the one on PATH)")
	f.StringVar(&c.Valkey, "valkey", "", "`path` of valkey-server (default: the one on PATH)")
	f.StringVar(&c.Tarantool, "tarantool", "", "`path` of tarantool (default: the one on PATH)")
	f.StringVar(&c.Python, "python", "", "`path` of a Python with polars and duckdb (default: the first python3 on PATH that has them)")
	f.StringVar(&c.Prices, "prices", compare.DefaultPrices, "`directory` with us_prices.csv.gz, for history-size, panel-wide and research-*")
	f.StringVar(&c.merge, "merge", "", "replace the measured benchmarks in this existing JSON report `file`, and keep its others")
	f.StringVar(&c.Dir, "dir", "", "keep data in this `directory` during the run (default: the system's temporary directory)")
	f.StringVar(&c.md, "o", "", "write the report as Markdown to this `file`")
	f.StringVar(&c.json, "json", "", "write the report as JSON to this `file`")
	f.StringVar(&c.html, "html", "", "write the report as a web page with charts to this `file`")
	f.BoolVar(&c.quiet, "quiet", false, "do not show progress")
}

func compareCommand(s Streams) *cobra.Command {
	return command.New(compareText, 0, func(f *pflag.FlagSet) command.Run {
		c := &compareFlags{}
		c.define(f)
		return func(ctx context.Context, _ []string) error {
			if !f.Changed("rounds") {
				c.Rounds = 0 // the default depends on the suite
			}
			return c.run(ctx, command.Given(f), s)
		}
	})
}

// run measures this build against its peers. given are the flags of the call, for the report. It
// returns an error if a ratio misses its floor.
func (c *compareFlags) run(ctx context.Context, given []string, s Streams) error {
	if c.only != "" {
		c.Only = strings.Split(c.only, ",")
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("locate the executable: %w", err)
	}
	c.Program, c.Version, c.Err = self, s.Version, s.Err
	c.Command = strings.Join(append([]string{filepath.Base(s.Program), "bench", "compare"}, given...), " ")
	for _, path := range []string{c.Against, c.Redis, c.Valkey, c.Tarantool, c.Python, c.Prices, c.Dir, c.md, c.json, c.html, c.merge} {
		if filepath.IsAbs(path) { // reports are published
			c.Command = strings.ReplaceAll(c.Command, path, filepath.Base(path))
		}
	}
	c.Curves = c.html != ""
	if !c.quiet {
		c.Log = s.Err
	}
	if err := c.Validate(); err != nil {
		return usageError("%w", err)
	}
	earlier, err := c.earlierReport()
	if err != nil {
		return usageError("-merge %s: %w", c.merge, err)
	}
	report, err := compare.Run(ctx, c.Options)
	if report == nil || ctx.Err() != nil {
		return err
	}
	if earlier != nil && err == nil { // a broken benchmark must not replace a measured one
		earlier.Merge(report)
		err = writeFile(c.merge, earlier.WriteJSON)
	}
	return errors.Join(err, c.write(s, report), report.Err())
}

// earlierReport returns the report that -merge names, or nil without that flag.
func (c *compareFlags) earlierReport() (*compare.Report, error) {
	if c.merge == "" {
		return nil, nil
	}
	f, err := os.Open(c.merge)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	r, err := compare.ReadReport(f)
	if err != nil {
		return nil, err
	}
	return r, r.Mergeable(c.Options)
}

// write prints the report and writes the files.
func (c *compareFlags) write(s Streams, r *compare.Report) error {
	err := errors.Join(r.WriteSides(s.Out), r.WriteTable(s.Out))
	for _, file := range []struct {
		path  string
		write func(io.Writer) error
	}{{c.md, r.WriteMarkdown}, {c.json, r.WriteJSON}, {c.html, r.WriteHTML}} {
		if file.path != "" {
			err = errors.Join(err, writeFile(file.path, file.write))
		}
	}
	return err
}
