package main

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

const (
	// dayReport has the example's trading day. It is a run of its own, which the page describes
	// beside its table, so that it can be measured without the other benchmarks.
	dayReport  = "docs/benchmarks/day.json"
	sizingPage = "docs/operate/sizing.md"

	dayNotMeasured = "No figures are published. `make bench-day` measures them on your machine.\n"
)

// dayTable are the rows of the trading day. Its other benchmarks only guard against regressions.
var dayTable = []rows{
	{plainHTTP, "day-screener day-mix-quiet day-mix day-mix-busy day-latency day-period day-gateway"},
	{httpPush, "day-live day-live-busy"},
	{noRequests, "day-memory"},
}

// successors maps a benchmark to the benchmark of the trading day that takes its place in all
// documents, if that was measured.
var successors = map[string]string{
	"app-screener": "day-screener", "app-sectors": "day-screener", "app-filters": "day-screener",
	"app-watch": "day-live", "app-gateway-chart": "day-gateway",
}

// loadOwnRun returns a report that is a run of its own. It has no benchmarks if there is no such
// file.
func loadOwnRun(repository fs.FS, path string) (*compare.Report, error) {
	r, err := loadReport(repository, path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return new(compare.Report), nil
	case err != nil:
		return nil, fmt.Errorf("%s: %w", path, err)
	case r.Subjects != headlineSubjects || r.Scale != 1 || isMerged(r):
		return nil, fmt.Errorf("%s must be one run with the default -subjects and -scale", path)
	}
	return r, checkPeersAreShown(r)
}

// benchmark returns the benchmark with a name, or nil.
func (r results) benchmark(name string) *compare.ContestResult {
	if i := slices.IndexFunc(r, func(b *compare.ContestResult) bool { return b.ID == name }); i >= 0 {
		return r[i]
	}
	return nil
}

// current returns the ID of a benchmark or a ratio, or the ID of its successor if r has that.
func (r results) current(id string) string {
	name, _, _ := strings.Cut(id, "/")
	if next, ok := successors[name]; ok && r.benchmark(next) != nil {
		return next + strings.TrimPrefix(id, name)
	}
	return id
}

// daySections returns the section of benchmarksPage and that of sizingPage.
func daySections(day *compare.Report) (table, sizing string, err error) {
	if len(day.Contests) == 0 {
		return dayNotMeasured, dayNotMeasured, nil
	}
	table, tableErr := resultTable(day.Contests, dayTable)
	sizing, sizingErr := screenerTable(day)
	return describeRun(day) + "\n" + table, sizing, errors.Join(tableErr, sizingErr)
}

// screenerTable returns how many live screeners a core serves, by the rate of writes.
func screenerTable(day *compare.Report) (string, error) {
	const name, rate = "day-screeners", "writes_per_second"
	all := results(day.Contests)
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
	return t.Markdown() + fmt.Sprintf("\nMeasured by `make bench-day ONLY=%s` with version %s on %s.\n", name, day.Version, describeMachine(&day.Machine)), nil
}

var otherMachine = translated{"\nThe application's screener was measured on %s, %d cores.\n", "\n应用的选股器一行在 %s（%d 核）上测得。\n"}

// dayMachineNote corrects the caption of the README's table if the trading day ran elsewhere.
func dayMachineNote(run, day *compare.Report, lang language) string {
	if m := day.Machine; len(day.Contests) > 0 && (m.CPU != run.Machine.CPU || m.Cores != run.Machine.Cores) {
		return fmt.Sprintf(otherMachine[lang], m.CPU, m.Cores)
	}
	return ""
}
