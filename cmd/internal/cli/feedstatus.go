package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/feeder"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/replication"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/logkeys"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var feedStatusText = command.Text{
	Name: "status", Args: "[flags]", Short: "list the feeds with their lag, slot size, last success and last error",
	Examples: `
  kamaitachi feed status
  kamaitachi feed status -o json    # with the whole definition and the cursor
`}

var feedVerifyText = command.Text{
	Name: "verify", Args: "[flags] NAME", Short: "compare every row of a feed's source with the table",
	Long: "Reads the source as the feed does, and writes nothing. The exit status is 1 if there are differences, or more bad\n" +
		"rows than the feed's -max-errors. Rows that change during the comparison may be among the differences.\n" +
		"It shows the stored source, and asks before it connects to it.",
	Examples: `
  # This needs a feed:
  kamaitachi feed verify finance
`}

var feedResumeText = command.Text{
	Name: "resume", Args: "[flags] NAME", Short: "make a feed compare its table with its source, and lift a stop",
	Long: "The feed repairs all differences. A feed of feed -config stops after a TRUNCATE with on-truncate = stop, after too many\n" +
		"bad rows, and before a copy that needs -yes or overwrite. Its feeder notices this command within a heartbeat, or at its next start.",
	Examples: `
  # These need a feed:
  kamaitachi feed resume prices
  kamaitachi feed resume prices -yes    # even if the source lacks most of the stored reports
`}

var feedDropText = command.Text{
	Name: "drop", Args: "[flags] NAME", Short: "delete a feed with its replication slot and publication; its data stays",
	Long: "If the feed has a slot, it shows the stored source, and asks before it connects to it.",
	Examples: `
  # These need a feed:
  kamaitachi feed drop finance
  kamaitachi feed drop finance -keep-slot    # if the source no longer exists
`}

func feedStatusCommand(l link) *cobra.Command {
	return command.New(feedStatusText, command.Any, func(f *pflag.FlagSet) command.Run {
		l.flags(f)
		format := l.outputFlag(f)
		return func(ctx context.Context, args []string) error {
			if len(args) > 0 { // a URL may have a password, so it is not repeated
				return usageError("feed status takes no argument; it lists all feeds")
			}
			c, done, err := l.connect(ctx)
			if err != nil {
				return err
			}
			defer done()
			var list protocol.FeedList
			if err := c.Feeds(ctx, &list); err != nil {
				return err
			}
			return feedStatusGrid(&list, *format != "table").print(l.Out, *format)
		}
	})
}

// feedStatusGrid returns the feeds; whole adds the definition and the cursor.
func feedStatusGrid(list *protocol.FeedList, whole bool) *grid {
	g := &grid{columns: []string{"name", "table", "state", "lag_seconds", "slot_bytes", "last_success", "last_error_at", "last_error", "source"}}
	if whole {
		g.columns = append(g.columns, "cursor")
	}
	optional := func(text string) cell { return cell{text: text, none: text == ""} }
	moment := func(seconds int64) cell {
		return cell{text: times.Format(seconds), none: seconds == 0}
	}
	for i := range list.Feeds {
		f := &list.Feeds[i]
		row := []cell{textCell(f.Name), optional(f.Table), textCell(f.State(list.Now)),
			numberCell(float64(feedstate.LagMillis(f, list.Now)) / 1000), intCell(f.SlotBytes), moment(f.LastSuccess), moment(f.LastErrorAt), optional(f.LastError)}
		if url, _, _ := strings.Cut(f.Source, " "); whole {
			row = append(row, optional(f.Source), textCell(f.Cursor))
		} else {
			row = append(row, optional(url))
		}
		g.rows = append(g.rows, row)
	}
	return g
}

// findFeed returns the feed that the arguments name.
func findFeed(ctx context.Context, c *client.Client, args []string) (*protocol.Feed, error) {
	var list protocol.FeedList
	if err := c.Feeds(ctx, &list, client.Linearizable()); err != nil {
		return nil, err
	}
	var names []string
	for i := range list.Feeds {
		if list.Feeds[i].Name == args[0] {
			return &list.Feeds[i], nil
		}
		names = append(names, list.Feeds[i].Name)
	}
	return nil, fmt.Errorf("unknown feed %q; kamaitachi feed status lists the feeds%s", args[0], suggest.Hint(args[0], slices.Values(names)))
}

// withFeed returns a command's function that works on the feed which its argument names.
func withFeed(l *link, work func(context.Context, *client.Client, *protocol.Feed) error) command.Run {
	return func(ctx context.Context, args []string) error {
		if len(args) != 1 || strings.Contains(args[0], "://") { // a URL may have a password, so it is not repeated
			return usageError("specify the name of one feed")
		}
		c, done, err := l.connect(ctx)
		if err != nil {
			return err
		}
		defer done()
		stored, err := findFeed(ctx, c, args)
		if err != nil {
			return err
		}
		return work(ctx, c, stored)
	}
}

func feedVerifyCommand(s Streams) *cobra.Command {
	return command.New(feedVerifyText, command.Any, func(f *pflag.FlagSet) command.Run {
		l := &link{Streams: s}
		l.flags(f)
		var trust sourceConfirmation
		trust.flag(f)
		return withFeed(l, func(ctx context.Context, _ *client.Client, stored *protocol.Feed) error {
			if stored.Source == auth.Hidden {
				return errHiddenSource
			}
			definition, err := record.ParseDefinition(stored.Source)
			if err == nil {
				err = trust.check(s, stored.Name, definition)
			}
			if err != nil {
				return err
			}
			o := feeder.Options{TableName: cmp.Or(stored.Table, noTable),
				Options: pipeline.Options{Name: stored.Name, Definition: *definition, Create: stored.Table == "", Yes: true}}
			o.MaxErrors = -1 // count them all
			o.QuoteHours = record.QuoteHoursOf(stored)
			c, err := feeder.Connect(l.addr)
			if err != nil {
				return err
			}
			defer c.Close()
			feed, err := feeder.Open(o, c, logkeys.NewLogger(slog.NewTextHandler(s.Err, nil)), &importReport{Streams: s})
			if err != nil {
				return err
			}
			sum, err := feed.Verify(ctx)
			if err != nil {
				return err
			}
			printDifferences(s.Out, stored.Name, sum)
			return judgeComparison(s.Out, stored.Name, sum, definition.MaxErrors)
		})
	})
}

// judgeComparison returns why a table does not match the source of a feed that may skip maxErrors
// rows.
func judgeComparison(w io.Writer, name string, sum *importer.MirrorSummary, maxErrors int) error {
	var faults []string
	if sum.Differences() > 0 {
		faults = append(faults, "the table differs from its source")
	}
	if maxErrors >= 0 && sum.Rejected > maxErrors {
		faults = append(faults, fmt.Sprintf("%d rows of the source are rejected, and the feed skips at most %d (-max-errors)", sum.Rejected,
			maxErrors))
	} else if sum.Rejected > 0 {
		fmt.Fprintf(w, "%s: %d rejected rows are wholly or partly missing from the table, which the feed's -max-errors %d allows\n", name, sum.Rejected, maxErrors)
	}
	if len(faults) > 0 {
		return errors.New(strings.Join(faults, "; "))
	}
	return nil
}

// printDifferences prints how a table differs from the source of a feed.
func printDifferences(w io.Writer, name string, sum *importer.MirrorSummary) {
	fmt.Fprintf(w, "%s: %d rows: %d reports equal, %d missing, %d different, %d not in the source; %d subjects different; %d rows rejected\n",
		name, sum.Rows, sum.Changes.Same, sum.Changes.New, sum.Changes.Changed, sum.Removed, sum.SubjectsChanged+sum.SubjectsCleared,
		sum.Rejected)
	for _, example := range sum.Examples {
		fmt.Fprintf(w, "  %s\n", example)
	}
	if sum.Repeats.Rows > 0 {
		fmt.Fprintf(w, "%s: %s\n", name, pipeline.RepeatsText(sum.Repeats))
	}
	for _, example := range sum.Repeats.Examples {
		fmt.Fprintf(w, "  same identity: %s\n", example)
	}
}

func feedResumeCommand(l link) *cobra.Command {
	return command.New(feedResumeText, command.Any, func(f *pflag.FlagSet) command.Run {
		l.flags(f)
		yes := f.Bool("yes", false, "accept that the table loses more than half of its rows or is empty, or that most subjects are hidden")
		return withFeed(&l, func(ctx context.Context, c *client.Client, stored *protocol.Feed) error {
			var list protocol.FeedList // for the cluster's clock
			if err := c.Feeds(ctx, &list); err != nil {
				return err
			}
			if err := record.Resume(ctx, c, stored, list.Now, *yes); err != nil {
				return err
			}
			_, err := fmt.Fprintf(l.Out, "resumed the feed %s, which compares its table with the source; start its feeder if that has exited\n", stored.Name)
			return err
		})
	})
}

func feedDropCommand(l link) *cobra.Command {
	return command.New(feedDropText, command.Any, func(f *pflag.FlagSet) command.Run {
		l.flags(f)
		var trust sourceConfirmation
		trust.flag(f)
		keep := f.Bool("keep-slot", false, "do not connect to the source; its replication slot, if any, goes on retaining the log")
		return withFeed(&l, func(ctx context.Context, c *client.Client, stored *protocol.Feed) error {
			if !*keep { // the slot goes first: without the record, nothing would show that it retains the log
				if err := dropFeedSlot(ctx, l.Streams, c, stored, &trust); err != nil {
					return err
				}
			}
			if _, err := c.Feed(ctx, &protocol.FeedWrite{Name: stored.Name, Drop: true, Put: protocol.Put{Table: stored.Table}}); err != nil {
				return err
			}
			_, err := fmt.Fprintf(l.Out, "dropped the feed %s; its data stays\n", stored.Name)
			return cmp.Or(err, noteStillHidden(ctx, c, stored, l.Out))
		})
	})
}

// errHiddenSource is the error of a command that needs a source which the cluster does not show.
var errHiddenSource = errors.New("the source of a feed is hidden from this user: it requires the role read on the feed's table")

// dropFeedSlot drops the replication slot of a feed, if it has one.
func dropFeedSlot(ctx context.Context, s Streams, c *client.Client, stored *protocol.Feed, trust *sourceConfirmation) error {
	const remedy = "-keep-slot drops the feed without its replication slot"
	if stored.Source == auth.Hidden {
		return fmt.Errorf("%w; %s", errHiddenSource, remedy)
	}
	d, err := record.ParseDefinition(stored.Source)
	if err != nil || d.Slot == "" {
		return nil //nolint:nilerr // the feed of another program has no slot of ours
	}
	var list protocol.FeedList
	if err := c.Feeds(ctx, &list, client.Linearizable()); err != nil {
		return err
	} else if n := len(record.SharingSlot(list.Feeds, d)); n > 1 {
		fmt.Fprintf(s.Out, "the replication slot %s stays for %d other feeds\n", d.Slot, n-1)
		return nil
	} else if d.Source != "" && slices.ContainsFunc(list.Feeds, func(f protocol.Feed) bool { return f.Source == auth.Hidden }) {
		return fmt.Errorf("another feed may share the slot, and %w; %s", errHiddenSource, remedy)
	}
	if err := trust.check(s, stored.Name, d); err != nil {
		return err
	}
	cluster, err := c.ClusterStatus(ctx)
	if err != nil {
		return err
	}
	done, err := replication.Drop(ctx, stored, d, cluster.ClusterID)
	if errors.Is(err, replication.ErrRunning) {
		return err
	} else if err != nil {
		return fmt.Errorf("drop the replication slot: %w; %s", err, remedy)
	}
	if done.Slot != "" {
		fmt.Fprintf(s.Out, "dropped the replication slot %s\n", done.Slot)
	}
	for _, warning := range done.Warnings {
		fmt.Fprintf(s.Err, "warning: %v\n", warning)
	}
	return nil
}
