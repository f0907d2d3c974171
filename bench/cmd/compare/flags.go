package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// flags are the options of a run, and the files for its report.
type flags struct {
	compare.Options
	only           string
	md, json, html string
	merge          string
	quiet          bool
}

func (f *flags) define(set *pflag.FlagSet) {
	set.StringVar(&f.only, "only", "", "run only these `benchmarks`, comma separated: "+strings.Join(compare.IDs(), ", ")+
		"; trading selects all trading-* except trading-steady, research all research-*, application all app-*, day all day-*, "+
		"day-floors those of make bench-day-floors, dates all dates-*, library all library-*, instructions all instructions-*, and past those of make bench-past")
	set.BoolVar(&f.Quick, "quick", false, "run only the four scenarios and HTTP, with shorter rounds")
	set.BoolVar(&f.Floors, "floors", false, "run only the benchmarks that have a floor, without peers; needs -against")
	set.BoolVar(&f.LargeRows, "large-rows", false, fmt.Sprintf("run the large suite instead, with %d rounds by default",
		compare.DefaultLargeRounds))
	set.BoolVar(&f.Full, "full", false, "run both the standard and the large suite")
	set.IntVar(&f.Rounds, "rounds", compare.DefaultRounds, "number of measurements of each side, in alternation; "+
		"two builds get 30 pairs of slices for each")
	set.DurationVar(&f.Time, "time", 0, fmt.Sprintf("measure each side of a round for about this `time` (default %s, with -quick %s)",
		compare.DefaultTime, compare.DefaultQuick))
	set.IntVar(&f.Subjects, "subjects", compare.DefaultSubjects, "number of subjects in the generated market")
	set.Float64Var(&f.Scale, "scale", 1, "shrink the data of the large suite and the lists of trading-* to this `fraction`")
	set.StringVar(&f.Program, "program", "bin/kamaitachi", "`path` of the kamaitachi to measure")
	set.StringVar(&f.Against, "against", "", "`path` of another build of kamaitachi: measure it too, and judge the floors against its release")
	set.StringVar(&f.Redis, "redis", "", "`path` of redis-server (default: the one on PATH)")
	set.StringVar(&f.Valkey, "valkey", "", "`path` of valkey-server (default: the one on PATH)")
	set.StringVar(&f.Tarantool, "tarantool", "", "`path` of tarantool (default: the one on PATH)")
	set.StringVar(&f.Python, "python", "", "`path` of a Python with polars and duckdb (default: the first python3 on PATH that has them)")
	set.StringVar(&f.Prices, "prices", compare.DefaultPrices, "`directory` with us_prices.csv.gz, for history-size, panel-wide and research-*")
	set.StringVar(&f.Example, "example", compare.DefaultExample, "catalog `file` of examples/screener, for day-*, dates-* and instructions-*")
	set.StringVar(&f.merge, "merge", "", "replace the measured benchmarks in this existing JSON report `file`, and keep its others")
	set.StringVar(&f.Dir, "dir", "", "keep data in this `directory` during the run (default: the system's temporary directory)")
	set.StringVar(&f.md, "o", "", "write the report as Markdown to this `file`")
	set.StringVar(&f.json, "json", "", "write the report as JSON to this `file`")
	set.StringVar(&f.html, "html", "", "write the report as a web page with charts to this `file`")
	set.BoolVar(&f.quiet, "quiet", false, "do not show progress")
}

// run measures a build against its peers. given are the flags of the call, for the report. It
// returns an error if a ratio misses its floor.
func (f *flags) run(ctx context.Context, given []string, s command.Streams) error {
	if f.only != "" {
		f.Only = strings.Split(f.only, ",")
	}
	f.Err = s.Err
	f.Command = strings.Join(append([]string{text.Name}, given...), " ")
	for _, path := range []string{f.Program, f.Against, f.Redis, f.Valkey, f.Tarantool, f.Python, f.Prices, f.Example, f.Dir,
		f.md, f.json, f.html, f.merge} {
		if filepath.IsAbs(path) { // reports are published
			f.Command = strings.ReplaceAll(f.Command, path, filepath.Base(path))
		}
	}
	f.Curves = f.html != ""
	if !f.quiet {
		f.Log = s.Err
	}
	if err := f.Validate(); err != nil {
		return command.UsageError("%w", err)
	}
	earlier, err := f.earlierReport()
	if err != nil {
		return command.UsageError("-merge %s: %w", f.merge, err)
	}
	report, err := compare.Run(ctx, f.Options)
	if report == nil || ctx.Err() != nil {
		return err
	}
	if earlier != nil && err == nil { // a broken benchmark must not replace a measured one
		earlier.Merge(report)
		err = writeFile(f.merge, earlier.WriteJSON)
	}
	return errors.Join(err, f.write(s, report), report.Err())
}

// earlierReport returns the report that -merge names, or nil without that flag.
func (f *flags) earlierReport() (*compare.Report, error) {
	if f.merge == "" {
		return nil, nil
	}
	file, err := os.Open(f.merge)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	r, err := compare.ReadReport(file)
	if err != nil {
		return nil, err
	}
	return r, r.Mergeable(f.Options)
}

// write prints the report and writes the files.
func (f *flags) write(s command.Streams, r *compare.Report) error {
	err := errors.Join(r.WriteSides(s.Out), r.WriteTable(s.Out))
	for _, file := range []struct {
		path  string
		write func(io.Writer) error
	}{{f.md, r.WriteMarkdown}, {f.json, r.WriteJSON}, {f.html, r.WriteHTML}} {
		if file.path != "" {
			err = errors.Join(err, writeFile(file.path, file.write))
		}
	}
	return err
}

// writeFile creates a file and writes it.
func writeFile(path string, write func(io.Writer) error) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(write(file), file.Close())
}
