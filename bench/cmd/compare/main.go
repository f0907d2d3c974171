// Command compare measures a build of kamaitachi against its peers and against another build. The
// bench targets of the Makefile build and run it (docs/benchmarks.md#run-the-benchmarks).
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/sys/shutdown"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

var text = command.Text{
	Name: "compare", Args: "[flags]", Short: "benchmark kamaitachi against Redis, SQLite and other peers",
	Long: "Measures a build of kamaitachi and each peer in alternation, in one run on one machine, and prints the ratios. Exits with\n" +
		"status 1 if a ratio misses its floor, or if a peer's results differ from ours. A ratio of rounds may miss its floor by 10 %,\n" +
		"but one of paired slices or of instructions may not. The column MISS marks every ratio that misses its floor or its aim.",
	FlagGroups: `
		builds: program against
		benchmarks: only quick floors large-rows full
		data: subjects scale prices example dir
		peers: redis valkey tarantool python
		output: o json html merge quiet`,
	Examples: `
  bin/compare
  bin/compare -o report.md -json report.json
  bin/compare -only ranking,period -merge report.json
  bin/compare -floors -program ./kamaitachi-new -against ./kamaitachi-old
`}

func main() {
	s := command.System("")
	root := command.New(text, 0, func(set *pflag.FlagSet) command.Run {
		f := &flags{}
		f.define(set)
		return func(ctx context.Context, _ []string) error {
			if !set.Changed("rounds") {
				f.Rounds = 0 // The default depends on the suite.
			}
			return f.run(ctx, command.Given(set), s)
		}
	})
	ctx, stop := endingContext()
	status := command.Main(ctx, root, os.Args[1:], s)
	stop()
	os.Exit(status)
}

// endingContext returns a context that ends when the run is told to end. No such signal, and no
// closed output, may kill the process: it must first stop its peers and delete their data.
func endingContext() (context.Context, context.CancelFunc) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	if signal.Ignored(syscall.SIGHUP) { // The run continues under nohup.
		return shutdown.Context(os.Interrupt)
	}
	return shutdown.Context(os.Interrupt, syscall.SIGHUP)
}
