package cli

import (
	"fmt"
	"io"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// printFeeds prints a row for each feed, and then their last errors.
func printFeeds(w io.Writer, feeds []clusterview.Feed) error {
	g := &grid{columns: []string{"FEED", "TABLE", "STATE", "LAG", "SLOT", "LAST SUCCESS", "LAST ERROR"}}
	for i := range feeds {
		f := &feeds[i]
		g.rows = append(g.rows, []cell{textCell(f.Name), {text: f.Table, none: f.Table == ""}, textCell(f.State), textCell(f.Lag().String()),
			textCell(f.Slot()), textCell(f.Ago(f.LastSuccess)), textCell(f.Ago(f.LastErrorAt))})
	}
	err := g.printTable(w)
	for i := 0; i < len(feeds) && err == nil; i++ {
		switch f := &feeds[i]; {
		case f.State == protocol.FeedFailing, f.State == protocol.FeedDegraded:
			_, err = fmt.Fprintf(w, "feed %s: %s\n", f.Name, f.LastError)
		case f.State == protocol.FeedSilent:
			_, err = fmt.Fprintf(w, "feed %s: its feeder last reported %s\n", f.Name, f.Ago(f.Heartbeat))
		case f.LastError != "":
			_, err = fmt.Fprintf(w, "feed %s: recovered from: %s\n", f.Name, f.LastError)
		}
	}
	return err
}
