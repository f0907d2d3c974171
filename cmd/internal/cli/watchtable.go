package cli

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/term/fullscreen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// watchTable is the newest event of a watch, with what is needed to display it.
type watchTable struct {
	event  *client.WatchEvent
	at     time.Time
	tables []*protocol.Table // for display formats; nil = all digits are shown
	query  protocol.Screen   // with the columns of a saved screen
	style  numberStyle

	// Changes stay marked while only the counts change.
	changes []protocol.RowChange
}

// advance makes the table that of the next event.
func (w *watching) advance(ctx context.Context, t *watchTable, e *client.WatchEvent) {
	if t.event, t.at = e, time.Now(); e.Reset || len(e.Changes) > 0 {
		t.changes = e.Changes
	}
	if !e.Reset {
		return
	}
	// The node resolves a saved screen, so that the watch follows a new definition.
	var catalog protocol.Catalog
	if q := w.query; w.client.Catalog(ctx, &catalog) == nil && w.client.ResolveSaved(ctx, &q) == nil {
		t.tables, t.query, t.style = catalog.Tables, q, w.numbers.on(w.Out, w.Env)
	}
}

// write prints any delay, a status line, the subjects that have left, and at most maxRows rows.
func (w *watchTable) write(to io.Writer, maxRows int) error {
	page := w.event.Page
	g := pageGrid(page)
	if s := w.event.Stale; s.IsStale() {
		fmt.Fprintf(to, "Delayed since %s: %s\n", time.Unix(s.Since, 0).Format(time.DateTime), s.Message)
		maxRows = max(maxRows-1, 0)
	}
	g.rows = g.rows[:min(len(g.rows), maxRows)]
	g.formatWith(w.tables, &w.query, w.style)
	marks := make([]string, len(page.Rows))
	var left []string
	for _, c := range w.changes {
		if c.Left {
			left = append(left, c.Subject)
		} else {
			marks[c.To] = changeMark(&c)
		}
	}
	g.columns = slices.Insert(g.columns, 0, strings.Repeat(" ", markWidth))
	for i := range g.rows {
		g.rows[i] = slices.Insert(g.rows[i], 0, textCell(marks[i]))
	}
	fmt.Fprintf(to, "%s, index %d: %d of %d subjects satisfy the condition%s; %d are shown%s\n", w.at.Format(time.TimeOnly), w.event.Index,
		page.Total, page.Universe, keptNote(page), len(g.rows), leftOutNote(page.LeftOut))
	if len(left) > 0 {
		fmt.Fprint(to, "left: ", strings.Join(left, ", "))
	}
	fmt.Fprintln(to)
	return g.printTable(to)
}

// markWidth keeps the columns in place, whichever marks there are.
const markWidth = 4

func changeMark(c *protocol.RowChange) string {
	switch {
	case c.Entered:
		return "new"
	case c.Moved && c.To < c.From:
		return "up"
	case c.Moved && c.To > c.From:
		return "down"
	}
	return "*"
}

// printTables prints one table after another.
func (w *watching) printTables(ctx context.Context) error {
	var t watchTable
	return w.each(ctx, func(e *client.WatchEvent) error {
		if t.event != nil {
			fmt.Fprintln(w.Out)
		}
		w.advance(ctx, &t, e)
		return t.write(w.Out, math.MaxInt)
	})
}

// liveFrame is the number of lines of a live table that are not rows.
const liveFrame = 4

// showLive keeps the newest table on the terminal, until ctx ends or the user quits.
func (w *watching) showLive(ctx context.Context) error {
	ctx, quit := context.WithCancel(ctx)
	defer quit()
	screen, err := fullscreen.Open(w.Out, quit)
	if err != nil {
		return err
	}
	defer screen.Close()
	events, ended := make(chan *client.WatchEvent), make(chan error, 1)
	go func() {
		ended <- w.each(ctx, func(e *client.WatchEvent) error {
			select {
			case events <- e:
			case <-ctx.Done():
			}
			return nil
		})
	}()
	for t := (watchTable{}); ; {
		var text strings.Builder
		if _, rows := screen.Size(); t.event == nil {
			text.WriteString("waiting for the first page\n")
		} else if err := t.write(&text, max(rows-liveFrame, 0)); err != nil {
			return err
		}
		if err := screen.Draw(text.String() + "q quits"); err != nil {
			return err
		}
		select {
		case e := <-events:
			w.advance(ctx, &t, e)
		case <-screen.Resized:
		case err := <-ended:
			return err
		}
	}
}
