// Package cli is the command line of the whole product, with one function for each command. A
// command parses flags, calls the packages that do the work, and prints the result.
package cli

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/functionhelp"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/internal/sys/shutdown"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// Streams are the standard streams, the environment and the name of the program.
type Streams = command.Streams

// rootText begins with the first paragraph of the README.
var rootText = command.Text{
	Name: "kamaitachi", Args: "COMMAND [flags]", Short: "a distributed, durable cache for financial time series",
	Long: `Kamaitachi is a distributed, durable cache for financial time series, such as filings and prices.
It serves the stock screeners, rankings and watchlists of your application: it follows your
PostgreSQL or MySQL, computes each result on request, and pushes changes as prices move.

kamaitachi help COMMAND, or COMMAND -h, shows examples and flags. Commands that query a node take
its address from the environment variable ` + addrVariable + ` unless -addr is given.
The examples of a command run in order on kamaitachi node -sample, unless they start servers or say
what else they need.

kamaitachi help functions lists the functions of expressions, and help FUNCTION explains one.`,
	Examples: `
  kamaitachi demo -live     # a fictional market with moving prices, and a web console
  kamaitachi node -sample   # a node with real SEC filings; then, in a second terminal:
  kamaitachi screen 'net_margin > 20%' -columns revenue_ttm,net_margin -sort revenue_ttm -at 2016-12-31
`}

// serverSection is the heading of the commands that run servers.
const serverSection = "run servers"

// Root returns the command line of the product. more are commands whose dependencies other programs
// must not link.
func Root(s Streams, more ...*cobra.Command) *cobra.Command {
	root := command.New(rootText, 0, func(*pflag.FlagSet) command.Run { return nil })
	root.RunE = func(c *cobra.Command, _ []string) error {
		command.PrintHelp(s.Err, c)
		return command.ErrUsage
	}
	command.ShowVersion(root, "kamaitachi "+s.Version)
	command.AddGlossary(root, functionhelp.Glossary())
	l := link{Streams: s}
	command.AddSection(root, serverSection, demoCommand(s), nodeCommand(s), gatewayCommand(s), clusterCommand(s))
	command.AddSection(root, "load and manage data", feedCommand(s), importCommand(s), exportCommand(s), checkCommand(l), catalogCommand(l),
		subjectCommand(s), deleteCommand(s), generateCommand(s))
	command.AddSection(root, "query and research", screenCommand(l), watchCommand(s), explainCommand(l), groupsCommand(l), panelCommand(l),
		backtestCommand(l), queryCommand(s), shellCommand(s))
	command.AddSection(root, "operate a cluster", statusCommand(s), topCommand(s), doctorCommand(s), cancelCommand(s), memberCommand(s),
		userCommand(s), certCommand(s), benchCommand(s))
	command.AddSection(root, "back up and restore", backupCommand(s), restoreCommand(s), verifyCommand(s))
	command.AddSection(root, "migrate from the legacy server", parityCommand(s), repairDatesCommand(s))
	root.AddCommand(versionCommand(s))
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
	var ends []os.Signal
	if command.First(args) != "shell" { // there it ends a query
		ends = append(ends, os.Interrupt)
	}
	if len(args) > 0 && !slices.Contains(servers, args[0]) && !signal.Ignored(syscall.SIGHUP) {
		ends = append(ends, syscall.SIGHUP)
	}
	if len(args) > 0 && slices.Contains(working, args[0]) {
		daemon.OutlivePipes()
	}
	return shutdown.Context(ends...)
}

func versionCommand(s Streams) *cobra.Command {
	return command.New(versionText, 0, func(*pflag.FlagSet) command.Run {
		return func(context.Context, []string) error {
			_, err := fmt.Fprintf(s.Out, "kamaitachi %s\n", s.Version)
			return err
		}
	})
}
