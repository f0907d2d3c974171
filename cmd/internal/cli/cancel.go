package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

var cancelText = command.Text{
	Name: "cancel", Args: "[flags] ID", Short: "cancel a long query",
	Long: "Cancels a query that kamaitachi top lists under LONG QUERY, on all nodes that work on it. Its client gets an error.\n" +
		"With authentication it needs the role admin.",
	Examples: `
  # These need the id of a running query:
  kamaitachi cancel k3x7qa2m5d
  kamaitachi cancel -addr localhost:7080 k3x7qa2m5d
`}

// cancelCommand is `kamaitachi cancel`.
func cancelCommand(s Streams) *cobra.Command {
	return command.New(cancelText, 1, func(f *pflag.FlagSet) command.Run {
		var w where
		w.flags(f)
		return func(ctx context.Context, args []string) error {
			if len(args) == 0 {
				return usageError("the ID of a query is required; kamaitachi top lists them")
			}
			asker, err := w.asker(s)
			if err != nil {
				return err
			}
			view, err := asker.View(ctx)
			if err == nil {
				err = asker.Cancel(ctx, view, args[0])
			}
			if err == nil {
				_, err = fmt.Fprintf(s.Out, "canceled %s\n", args[0])
			}
			return err
		}
	})
}
