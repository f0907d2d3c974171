package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/hiding"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var feedUnhideText = command.Text{
	Name: "unhide", Args: "[flags] NAME", Short: "show the subjects that a dropped feed has hidden",
	Long: "Subjects stay hidden when a feed with hide-missing is dropped, and when their export is imported elsewhere.\n" +
		"kamaitachi query subjects -hidden lists them with the names of their feeds.",
	Examples: `
  # This needs a feed:
  kamaitachi feed unhide listing
`}

func feedUnhideCommand(l link) *cobra.Command {
	return command.New(feedUnhideText, command.Any, func(f *pflag.FlagSet) command.Run {
		l.flags(f)
		return func(ctx context.Context, args []string) error {
			if len(args) != 1 || args[0] == "" || strings.Contains(args[0], "://") { // a URL may have a password, so it is not repeated
				return usageError("specify the name of one feed")
			}
			c, done, err := l.connect(ctx)
			if err != nil {
				return err
			}
			defer done()
			return unhide(ctx, c, args[0], l.Out)
		}
	})
}

func unhide(ctx context.Context, c *client.Client, feed string, out io.Writer) error {
	var list protocol.FeedList
	if err := c.Feeds(ctx, &list, client.Linearizable()); err != nil {
		return err
	}
	if slices.ContainsFunc(list.Feeds, func(f protocol.Feed) bool { return f.Name == feed && record.HidesMissing(&f) }) {
		return fmt.Errorf("the feed %s would hide its subjects again; remove its key hide-missing and restart the feeder, or drop it first", feed)
	}
	updates, err := releaseOf(ctx, c, feed)
	if err != nil {
		return err
	}
	if len(updates) == 0 {
		return fmt.Errorf("%q hides no subject; kamaitachi query subjects -hidden lists the hidden subjects", feed)
	}
	const perWrite = 1000
	for part := range slices.Chunk(updates, perWrite) {
		if _, err := c.PutSubjects(ctx, &protocol.PutSubjects{Subjects: part}); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(out, "subjects that %s no longer hides: %d\n", feed, len(updates))
	return err
}

// releaseOf returns the updates after which a feed hides no subject.
func releaseOf(ctx context.Context, c *client.Client, feed string) ([]protocol.SubjectUpdate, error) {
	return hiding.Release(ctx, func(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
		return c.Subjects(ctx, q, l, client.Linearizable())
	}, feed)
}

// noteStillHidden says how to show the subjects that a dropped feed leaves hidden, if any.
func noteStillHidden(ctx context.Context, c *client.Client, dropped *protocol.Feed, out io.Writer) error {
	if !record.HidesMissing(dropped) {
		return nil
	}
	updates, err := releaseOf(ctx, c, dropped.Name)
	if err == nil && len(updates) > 0 {
		_, err = fmt.Fprintf(out, "subjects that stay hidden: %d; kamaitachi feed unhide %s shows them\n", len(updates), shellword.Quote(dropped.Name))
	}
	return err
}
