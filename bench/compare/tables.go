package compare

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// This file selects what a report shows. The terminal, Markdown and HTML print the same tables.

// runTable returns the date, the machine and the programs of the run.
func (r *Report) runTable() *benchfmt.Table {
	t := benchfmt.NewTable(benchfmt.Left("", ""))
	t.Row("measured", fmt.Sprintf("%s, took %s", r.When.Format(time.RFC3339), r.Took))
	t.Row("kamaitachi", r.Version)
	if r.Against != "" {
		t.Row("other build", r.Against)
	}
	t.Row("CPU", fmt.Sprintf("%s, %d cores", r.Machine.CPU, r.Machine.Cores))
	t.Row("memory", r.Machine.Memory)
	t.Row("system", r.Machine.System)
	t.Row("Go", r.Machine.Go)
	for _, p := range r.Programs {
		t.Row(p.Name, p.Version)
	}
	t.Row("data", fmt.Sprintf("a generated market of %d subjects", r.Subjects))
	return t
}

// ratioTable returns the description of each benchmark, followed by its ratios and their targets.
func ratioTable(benchmarks ...*ContestResult) *benchfmt.Table {
	t := benchfmt.NewTable(benchfmt.Left("BENCHMARK", "RATIO", "MEDIAN", "MIN TO MAX", "FLOOR", "AIM", "VERDICT", "MISS"))
	for _, c := range benchmarks {
		name := c.ID
		for _, text := range c.description() {
			t.Row(name, text)
			t.Emphasize("BENCHMARK")
			name = ""
		}
		for _, l := range c.Lines {
			t.Row("  "+l.ID, l.What, figureText(l.Figure, l.Unit), spreadText(l.Figure), l.asked(l.Must), l.asked(l.Aim),
				string(l.Verdict), l.missText())
			t.Emphasize("MISS")
			if l.Verdict == Failed {
				t.Emphasize("VERDICT")
			}
		}
	}
	return t
}

// sideTable returns the absolute values of each side that completed requests.
func sideTable(benchmarks ...*ContestResult) *benchfmt.Table {
	t := benchfmt.NewTable(benchfmt.Right("benchmark", "side", "requests/s", "server CPU us", "client CPU us", "P50 ms", "P99 ms", "response B"))
	for _, c := range benchmarks {
		for _, s := range c.Sides {
			if s.Missing == "" && s.QPS.Median > 0 {
				t.Row(c.ID, s.Label, benchfmt.Number(s.QPS.Median), orDash(s.ServerCPU.Median), orDash(s.ClientCPU.Median),
					orDash(s.P50.Median), orDash(s.P99.Median), orDash(s.ReplySize))
			}
		}
	}
	return t
}

// reasons returns each explanation of a verdict once, with the benchmarks to which it applies.
func (r *Report) reasons() (texts []string) {
	benchmarks := map[string][]string{}
	r.lines(func(c *ContestResult, l *LineResult) {
		text := fmt.Sprintf("%s: %s", l.Verdict, l.Why)
		if l.Verdict == Shown {
			text = l.Why
		}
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

// figures returns the medians of the printedFigures that a side has, each after its name.
func (s *SideResult) figures() (texts []string) {
	for _, name := range printedFigures {
		if values := s.Rounds[name]; values != nil {
			texts = append(texts, strings.ReplaceAll(name, "_", " ")+" "+benchfmt.Number(bench.SpreadOf(values).Median))
		}
	}
	return texts
}

// shortfall returns what a line lacks, or "".
func (l *LineResult) shortfall() string {
	median := figureText(l.Figure, l.Unit)
	switch {
	case l.Verdict == Failed && l.Why != "":
		return "fails: " + l.Why
	case l.misses(l.Must):
		return fmt.Sprintf("is %s; the floor is %s", median, l.asked(l.Must))
	case l.misses(l.Aim):
		return fmt.Sprintf("is %s; the aim is %s", median, l.asked(l.Aim))
	case l.Verdict != NotMeasured && !l.meets(l.Figure.Median, 1):
		return fmt.Sprintf("is %s: the peer is ahead", median)
	}
	return ""
}

// losses describes each ratio that fails, misses a target or is behind its peer.
func (r *Report) losses() (texts []string) {
	r.lines(func(c *ContestResult, l *LineResult) {
		if why := l.shortfall(); why != "" {
			texts = append(texts, fmt.Sprintf("%s, %s: %s %s", l.ID, c.What, l.What, why))
		}
	})
	return texts
}
