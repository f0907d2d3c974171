package main

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// screenerTable returns how many live screeners a core serves, by the rate of writes.
func screenerTable(run *compare.Report) (string, error) {
	const name, rate = "day-screeners", "writes_per_second"
	all := results(run.Contests)
	for _, id := range []string{name + "/slow", name + "/busy"} {
		if _, _, err := all.find(id); err != nil {
			return "", err
		}
	}
	sides := slices.SortedFunc(slices.Values(all.benchmark(name).Sides), func(a, b *compare.SideResult) int {
		return int(median(a, rate) - median(b, rate))
	})
	t := benchfmt.NewTable(benchfmt.Right("Writes per second", "Events per screener and second", "Live screeners per core"))
	for _, s := range sides {
		t.Row(fmt.Sprint(median(s, rate)), benchfmt.Rounded(median(s, "events_per_page_and_second")), benchfmt.Rounded(median(s, "pages_per_core")))
	}
	return t.Markdown() + fmt.Sprintf("\nMeasured by `make bench-day ONLY=%s` on %s.\n", name, describeMachine(&run.Machine)), nil
}
