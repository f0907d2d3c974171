package cli

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var watchText = command.Text{
	Name: "watch", Args: "[CONDITION] [flags]", Short: "follow a screen, and show who enters, leaves and moves",
	Long: "Follows the result of a screen at the newest moment. It takes the flags of screen, except dates. A terminal shows a live table,\n" +
		"until q is pressed; a pipe gets one line of JSON for each event. With several addresses, the watch survives the failure of a node.",
	FlagGroups: queryGroups,
	Examples: `
  kamaitachi watch 'net_margin > 10%' -columns revenue_ttm -sort revenue_ttm -limit 20
  kamaitachi watch -saved fast_growth -o ndjson
  # This needs jq:
  kamaitachi watch -saved fast_growth | jq -c '.changes[]? | select(.entered)'
`}

// dateFlagNames are the flags of screen that a watch rejects.
var dateFlagNames = []string{"at", "every", "known-at"}

// watching is one run of `kamaitachi watch`.
type watching struct {
	link
	query   protocol.Screen
	output  string
	events  int
	timeout time.Duration
	client  *client.Client
}

// watchCommand is `kamaitachi watch`.
func watchCommand(s Streams) *cobra.Command {
	return command.New(watchText, 1, func(f *pflag.FlagSet) command.Run {
		w := &watching{link: link{Streams: s}}
		w.flags(f)
		w.numbersFlag(f)
		screenFlags(f, &w.query)
		savedFlag(f, &w.query)
		filterFlag(f, &w.query)
		selectFlag(f, &w.query)
		for _, name := range dateFlagNames {
			f.Lookup(name).Hidden = true
		}
		f.Lookup("saved").Usage = "follow the saved screen of this `name`; flags may override its page, sort, universe and parameters"
		f.Lookup("limit").Usage = "rows, at most 10,000; -1 = all (default 10, but all with -subjects)"
		f.StringVar(&w.output, "o", "", "output `format`: table or ndjson (default: table on a terminal, else ndjson)")
		choices(f, "o", "table", formatNDJSON)
		f.IntVar(&w.events, "events", 0, "exit after this `number` of events, including the first page (default: never)")
		f.DurationVar(&w.timeout, "timeout", time.Minute, "fail if no node serves the watch for this `time`")
		return func(ctx context.Context, args []string) error {
			if len(args) > 0 {
				w.query.Where = args[0]
			}
			if err := w.check(f); err != nil {
				return err
			}
			overrideSavedPage(f, &w.query)
			ctx, cancel := whileRead(ctx, w.Out)
			defer cancel()
			err := w.run(ctx)
			if errors.Is(err, context.Canceled) { // an interrupt or a closed pipe is the usual way to end it
				return nil
			}
			return atExpression(err, &w.query)
		}
	})
}

func (w *watching) check(f *pflag.FlagSet) error {
	switch i := slices.IndexFunc(dateFlagNames, f.Changed); {
	case i >= 0:
		return usageError("-%s: a watch follows the newest data; use kamaitachi screen for other dates", dateFlagNames[i])
	case w.output != "" && w.output != "table" && w.output != formatNDJSON:
		return usageError("-o %q: want table or ndjson", w.output)
	case w.events < 0:
		return usageError("-events %d: want a positive number", w.events)
	case w.timeout <= 0:
		return usageError("-timeout %v: want a positive duration", w.timeout)
	}
	return nil
}

func (w *watching) run(ctx context.Context) (err error) {
	connecting, cancel := context.WithTimeout(ctx, w.timeout)
	defer cancel()
	w.client, err = client.Connect(connecting, client.Options{Addresses: credentials.List(w.addr), Name: "kamaitachi watch",
		Timeouts: client.Timeouts{Request: w.timeout, Close: -1}})
	if err != nil {
		return err
	}
	defer w.client.Close()
	if err := warnOfUnknown(connecting, w.client, "watch", w.query.Subjects, w.Err); err != nil {
		return err
	}
	terminal := termtext.IsTerminal(w.Out)
	switch {
	case w.output == formatNDJSON, w.output == "" && !terminal:
		return w.each(ctx, func(e *client.WatchEvent) error { return writeEvent(termtext.Data(w.Out), e) })
	case terminal && w.events == 0:
		return w.showLive(ctx)
	}
	return w.printTables(ctx)
}

// each passes the events to show, until there were enough.
func (w *watching) each(ctx context.Context, show func(*client.WatchEvent) error) error {
	shown := 0
	for e, err := range w.client.Watch(ctx, &w.query) {
		if err == nil {
			err = show(e)
		}
		if shown++; err != nil || shown == w.events {
			return err
		}
	}
	return nil
}

// pageGrid returns a page of a watch as a grid.
func pageGrid(page *protocol.ScreenResult) *grid {
	return screenGrid(page, slices.ContainsFunc(page.Rows, func(r protocol.ScreenRow) bool { return r.Group != "" }))
}
