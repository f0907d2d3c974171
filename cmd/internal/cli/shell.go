package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/shell"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// shellCommand is `kamaitachi shell`.
func shellCommand(s Streams) *cobra.Command {
	return command.New(shellText, 0, func(f *pflag.FlagSet) command.Run {
		var addr string
		addrFlag(f, s, &addr)
		keep := f.Bool("keep-going", false, "continue after a command from a pipe fails (default false)")
		return func(ctx context.Context, _ []string) error {
			return shell.Run(ctx, shell.Options{
				Client:  client.Options{Addresses: credentials.List(addr), Name: "kamaitachi shell", OnRequest: noteDelay},
				Streams: s, Address: shownAddress(addr),
				Commands: shellCommands, LookUp: lookUp, KeepGoing: *keep,
			})
		}
	})
}

// shellCommands returns the commands of a shell: the queries, and those of the catalog.
func shellCommands(s Streams, c *client.Client, format string) []*cobra.Command {
	l := link{Streams: s, shared: c, format: format}
	return append(queryCommands(l), screenCommand(l), explainCommand(l), groupsCommand(l), backtestCommand(l), catalogCommand(l))
}

// atExpression returns the error of a query with the text of the expression that it is about, if it
// is about one.
func atExpression(err error, q *protocol.Screen) error {
	if !errors.Is(err, protocol.ErrBadRequest) {
		return err
	}
	at, text := screenoption.PlaceOf(err.Error()), ""
	switch key, name := at.Key, at.Name; {
	case at.Field == "where":
		text = q.Where
	case screenoption.Expression(at.Field) != nil:
		text = screenoption.Expression(at.Field).Text(q)
	case at.Field == "by" || at.Field == "top_per.by":
		text = q.TopPer.By
	case key > 0 && key <= len(q.Sort):
		text = q.Sort[key-1].Of
	case name != "":
		for _, c := range q.Columns {
			if c.As == name || c.As == "" && strings.HasPrefix(c.Of, name) {
				text = c.Of
			}
		}
	}
	if text == "" {
		return err
	}
	return &shell.Misplaced{Err: err, Text: text, Column: at.Column}
}
