package compare

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// WriteTable prints the lines for a terminal.
func (r *Report) WriteTable(w io.Writer) error {
	if err := ratioTable(r.Contests...).WriteText(w); err != nil {
		return err
	}
	for _, note := range r.reasons() {
		fmt.Fprintln(w, note)
	}
	_, err := fmt.Fprintf(w, "%s %s\n", r.summary(), sharedCores)
	return err
}

// WriteSides prints the absolute values of each side for a terminal.
func (r *Report) WriteSides(w io.Writer) error {
	if err := sideTable(r.Contests...).WriteText(w); err != nil {
		return err
	}
	for _, c := range r.Contests {
		for _, s := range c.Sides {
			if figures := s.figures(); figures != nil {
				fmt.Fprintf(w, "%s, %s: %s\n", c.ID, s.Label, strings.Join(figures, "; "))
			}
		}
	}
	return nil
}

// WriteMarkdown writes the report as a Markdown page.
func (r *Report) WriteMarkdown(w io.Writer) error {
	m := bufio.NewWriter(w)
	fmt.Fprintf(m, "# Benchmarks\n\nWritten by `%s`; do not edit. Each ratio compares two sides that were measured in alternation, "+
		"for %d rounds of about %s s each. It is the median of the rounds, with their minimum and maximum. "+
		"Two builds are compared in shorter slices where the load allows it. %s\n\n%s\n\n",
		r.Command, r.Rounds, benchfmt.Number(r.Seconds), sharedCores, r.summary())
	fmt.Fprintf(m, "%s\n## Ratios\n\n%s", r.runTable().Markdown(), ratioTable(r.Contests...).Markdown())
	writeList(m, "Losses", r.losses())
	writeList(m, "Notes", r.reasons())
	fmt.Fprint(m, "\n## Absolute values\n\nMedians of the rounds. Server CPU is the user and system time of the server's process per request, "+
		"which does not depend on how heavy the load generator is; client CPU is that of the load generator. "+
		"For imports, a request is a report.\n\n", sideTable(r.Contests...).Markdown())
	return m.Flush()
}

// writeList writes a Markdown section, unless it has no items.
func writeList(w io.Writer, title string, items []string) {
	if len(items) > 0 {
		fmt.Fprintf(w, "\n## %s\n\n- %s\n", title, strings.Join(items, "\n- "))
	}
}

var (
	innermost = regexp.MustCompile(`[\[{][^\[\]{}]*[\]}]`)
	lineBreak = regexp.MustCompile(`\n *`) // never part of a JSON string
)

// WriteJSON writes the whole report, with each innermost array or object on one line.
func (r *Report) WriteJSON(w io.Writer) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	text = innermost.ReplaceAllFunc(text, func(value []byte) []byte { return lineBreak.ReplaceAll(value, nil) })
	_, err = w.Write(append(text, '\n'))
	return err
}
