// Package cli is the command line of the whole product, with one function for each command. A
// command parses flags, calls the packages that do the work, and prints the result.
package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// Streams are the standard streams, the environment and the name of the program.
type Streams = command.Streams

// list is a flag that may be repeated.
type list = command.List

// errUnknownTable: a flag names a table that does not exist. An import creates it with -create.
var errUnknownTable = errors.New("unknown table")

// Root returns the command line of the product. more are commands whose dependencies other programs
// must not link.
func Root(s Streams, more ...*cobra.Command) *cobra.Command {
	t := command.Text{Name: "kamaitachi", Args: "COMMAND [flags]", Short: "a cache that ranks, filters and slices indicator time series",
		Long: "Kamaitachi is a durable cache that ranks, filters and slices indicator time series.\n\nkamaitachi help COMMAND, or " +
			"COMMAND -h, shows examples and flags. Commands that query a node take its address from " +
			"the\nenvironment variable " + addrVariable + " unless -addr is given."}
	root := command.New(t, 0, func(*pflag.FlagSet) command.Run { return nil })
	root.RunE = func(c *cobra.Command, _ []string) error {
		command.PrintHelp(s.Err, c)
		return command.ErrUsage
	}
	command.ShowVersion(root, "kamaitachi "+s.Version)
	root.AddCommand(nodeCommand(s), gatewayCommand(s), demoCommand(s), benchCommand(s), importCommand(s), feedCommand(s), exportCommand(s),
		checkCommand(link{Streams: s}), generateCommand(s), deleteCommand(s), subjectCommand(s), catalogCommand(link{Streams: s}),
		queryCommand(s), screenCommand(link{Streams: s}), explainCommand(link{Streams: s}), panelCommand(link{Streams: s}),
		watchCommand(s), groupsCommand(link{Streams: s}), backtestCommand(link{Streams: s}), shellCommand(s), doctorCommand(s),
		statusCommand(s), topCommand(s), cancelCommand(s), memberCommand(s), userCommand(s), certCommand(s), clusterCommand(s), backupCommand(s),
		restoreCommand(s), verifyCommand(s), versionCommand(s))
	root.AddCommand(more...)
	root.AddCommand(command.CompletionCommand("kamaitachi"))
	return root
}

// Main runs a command and returns the exit status. more are further commands of the program.
func Main(args []string, s Streams, more ...*cobra.Command) int {
	ctx, stop := endingContext(args)
	defer stop()
	s = s.Escaped()
	return command.Main(ctx, Root(s, more...), args, s)
}

// Commands that endingContext treats differently.
var (
	servers = []string{"node", "gateway", "etcd"}
	// working are long-running commands that continue if nothing reads their output.
	working = []string{"demo", "bench", "import", "feed", "cluster"}
)

// endingContext returns a context that ends when the command is told to end: by SIGINT, SIGTERM, or
// the end of its terminal. Servers (see daemon.CatchSignals) and commands under nohup ignore the
// latter.
func endingContext(args []string) (context.Context, context.CancelFunc) {
	ends := []os.Signal{syscall.SIGTERM}
	if command.First(args) != "shell" { // there it ends a query
		ends = append(ends, os.Interrupt)
	}
	if len(args) > 0 && !slices.Contains(servers, args[0]) && !signal.Ignored(syscall.SIGHUP) {
		ends = append(ends, syscall.SIGHUP)
	}
	if len(args) > 0 && slices.Contains(working, args[0]) {
		daemon.OutlivePipes()
	}
	return signal.NotifyContext(context.Background(), ends...)
}

func versionCommand(s Streams) *cobra.Command {
	return command.New(versionText, 0, func(*pflag.FlagSet) command.Run {
		return func(context.Context, []string) error {
			_, err := fmt.Fprintf(s.Out, "kamaitachi %s\n", s.Version)
			return err
		}
	})
}
