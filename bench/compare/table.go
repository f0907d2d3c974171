package compare

import (
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/term/table"
)

// WriteTable prints the lines for a terminal.
func (r *Report) WriteTable(w io.Writer) error {
	t := table.New("BENCHMARK", "RATIO", "MEDIAN", "MIN TO MAX", "FLOOR", "AIM", "VERDICT")
	for _, c := range r.Contests {
		name := c.ID
		for _, text := range c.description() {
			t.Row(name, text)
			name = ""
		}
		for _, l := range c.Lines {
			t.Row("", strings.Repeat("  ", strings.Count(l.ID, "/"))+l.What, figureText(l.Figure, l.Unit), spreadText(l.Figure), l.asked(l.Must),
				l.asked(l.Aim), string(l.Verdict))
		}
	}
	if err := t.Write(w); err != nil {
		return err
	}
	for _, note := range slices.Concat(r.Notes, r.reasons()) {
		fmt.Fprintln(w, note)
	}
	_, err := fmt.Fprintf(w, "%s %s\n", r.summary(), sharedCores)
	return err
}

// reasons returns each explanation of a verdict once, with the benchmarks to which it applies.
func (r *Report) reasons() (texts []string) {
	benchmarks := map[string][]string{}
	r.lines(func(c *ContestResult, l *LineResult) {
		text := fmt.Sprintf("%s: %s", l.Verdict, l.Why)
		if l.Why == "" || slices.Contains(benchmarks[text], c.ID) {
			return
		}
		if benchmarks[text] == nil {
			texts = append(texts, text)
		}
		benchmarks[text] = append(benchmarks[text], c.ID)
	})
	for i, text := range texts {
		texts[i] = strings.Join(benchmarks[text], ", ") + ": " + text
	}
	return texts
}

// WriteSides prints the absolute values of each side for a terminal.
func (r *Report) WriteSides(w io.Writer) error {
	t := table.Right("benchmark", "side", "requests/s", "server CPU us", "client CPU us", "P50 ms", "P99 ms", "response B")
	for _, c := range r.Contests {
		for _, s := range c.Sides {
			if s.Missing != "" || s.QPS.Median == 0 {
				continue
			}
			t.Row(c.ID, s.Label, number(s.QPS.Median), orDash(s.ServerCPU.Median), orDash(s.ClientCPU.Median),
				orDash(s.P50.Median), orDash(s.P99.Median), orDash(s.ReplySize))
		}
	}
	if err := t.Write(w); err != nil {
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

// figures returns the medians of the printedFigures that a side has, each after its name.
func (s *SideResult) figures() (texts []string) {
	for _, name := range printedFigures {
		if values := s.Rounds[name]; values != nil {
			texts = append(texts, strings.ReplaceAll(name, "_", " ")+" "+number(bench.SpreadOf(values).Median))
		}
	}
	return texts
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
