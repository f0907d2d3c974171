package compare

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestBenchmarksAreConsistent(t *testing.T) {
	if ids := IDs(); len(slices.Compact(slices.Sorted(slices.Values(ids)))) != len(ids) {
		t.Errorf("a name is used twice: %v", ids)
	}
	for _, b := range slices.Concat(standardSuite, largeSuite, namedOnly) {
		b = b.planned(&lab{o: &Options{}})
		var labels []string
		for _, s := range b.sides {
			if slices.Contains(labels, s.label()) {
				t.Errorf("%s: two sides have the label %s", b.name, s.label())
			}
			labels = append(labels, s.label())
		}
		if len(b.ratios) == 0 || b.name != strings.ToLower(b.name) {
			t.Errorf("%s needs a ratio and a name in lower case", b.name)
		}
		if b.cached == "" {
			t.Errorf("%s does not say what its sides have cached", b.name)
		}
		for _, r := range b.ratios {
			if len(r.peers) == 0 || slices.ContainsFunc(r.peers, func(p string) bool { return !slices.Contains(labels[1:], p) }) {
				t.Errorf("%s/%s: the peers %q are not among %q", b.name, r.key, r.peers, labels[1:])
			}
			if r.aim != 0 && r.floor != 0 && r.atMost() != (r.aim < r.floor) {
				t.Errorf("%s/%s: the aim %v is on the wrong side of the floor %v", b.name, r.key, r.aim, r.floor)
			}
		}
	}
}

func TestFloorsCompareTheCPUOfTwoBuilds(t *testing.T) {
	o := Options{Floors: true}
	run, err := o.selected(standardSuite, largeSuite)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]float64{}
	for _, b := range run {
		p := b.planned(&lab{o: &o, other: &lab{release: baseRelease}})
		if len(p.sides) != 2 || len(p.ratios) != 1 || p.ratios[0].of.name != serverCPU.name {
			t.Errorf("%s has %d sides and the ratios %+v", b.name, len(p.sides), p.ratios)
		}
		got[b.name] = p.ratios[0].floor
	}
	want := map[string]float64{"ranking": 1.03, "period": 1.05, "recent": 1.05, "as-of": 1.05, "ranking-http": 1.03, "ranking-wide": 1.05,
		"screen-newest": 1.05, "screen-past": 1.05, "screen-periods": 1.05, "screen-groups": 1.05, "writes": 1.05, "import-offline": 1.05,
		"import-cluster": 1.05, "screen-past-new": 1.05}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// floorsAgainst returns the floors that a run of some benchmarks judges against a release.
func floorsAgainst(t *testing.T, release string, only ...string) map[string]float64 {
	t.Helper()
	o := Options{Only: only}
	run, err := o.selected(standardSuite, largeSuite)
	if err != nil {
		t.Fatal(err)
	}
	floors := map[string]float64{}
	for _, b := range run {
		for _, r := range b.planned(&lab{o: &o, other: &lab{release: release}}).ratios {
			if r.floor != 0 {
				floors[b.name+"/"+r.key] = r.floor
			} else if r.key == againstKey && b.hasFloor() && r.unjudged == "" {
				t.Errorf("%s does not say why its floor is not judged against %s", b.name, release)
			}
		}
	}
	return floors
}

func TestFloorsAreJudgedOnlyAgainstTheirRelease(t *testing.T) {
	only := []string{"recent", "trading-tick", "start", "day-live", "day-gateway", "library-pe"}
	want := map[string]float64{"day-gateway/nginx": 1.2}
	if got := floorsAgainst(t, "0.1.0", only...); !maps.Equal(got, want) {
		t.Errorf("against another release: got %v, want %v", got, want)
	}
	maps.Copy(want, map[string]float64{"recent/against": 1.05, "trading-tick/against": 1.05, "start/against": 1.05, "day-live/against": 0.9,
		"day-live/events": 0.95, "library-pe/against": 1.05})
	if got := floorsAgainst(t, baseRelease, only...); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFloorsOfPastDates(t *testing.T) {
	want := map[string]float64{"app-past/polars": 1, "dates-quote/before": 1.5, "dates-new-day/before": 1.5}
	for _, name := range append(names(datesSuite), "app-past", "day-cursor") {
		want[name+"/against"] = 1.05
	}
	want["dates-library/against"] = 0.7
	if got := floorsAgainst(t, baseRelease, datesGroup, "app-past", "day-cursor"); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFloorsOfTheTradingDay(t *testing.T) {
	want := map[string]float64{"day-ranking/against": 1.03, "day-ranking-http/against": 1.03, "day-screener/served-numpy": 0.5,
		"day-write-100/against": 1.1, "day-write-5000/against": 1.1, "day-live/against": 0.9, "day-live/events": 0.95,
		"day-memory/against": 1.1, "dates-library/against": 0.7}
	for name, floor := range map[string]float64{"screener": 0.55, "screener-ticking": 0.55, "notices": 0.55, "watchlist": 0.55,
		"watchlist-ticking": 0.55, "chart": 0.65, "movers": 1.1, "repeated": 1.1, "mix-quiet": 0.55, "mix": 0.55, "mix-busy": 0.65,
		"mix-gateway": 0.7, "first-100": 0.9, "first-5000": 0.55} {
		want["day-"+name+"/against"] = floor
		want["day-"+name+"/bytes"] = 1.1
	}
	if got := floorsAgainst(t, baseRelease, dayFloorsGroup); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestPastGroupNamesExistingBenchmarks(t *testing.T) {
	o := Options{Only: []string{pastGroup}}
	if run, err := o.selected(standardSuite, largeSuite); err != nil || len(run) != len(pastNames) {
		t.Errorf("got %v, %v; want %v", names(run), err, pastNames)
	}
}

func TestWidePanelHasAHundredDistinctFactors(t *testing.T) {
	distinct := map[string]bool{}
	for _, column := range wideFactors() {
		distinct[column.Of] = true
	}
	if len(distinct) != 100 {
		t.Errorf("got %d", len(distinct))
	}
}

func TestEmptyLargeSuiteIsAnError(t *testing.T) {
	o := Options{LargeRows: true}
	if _, err := o.selected(standardSuite, nil); err == nil || !strings.Contains(err.Error(), "no benchmarks") {
		t.Errorf("got %v", err)
	}
}

func TestInvalidOptionsAreRejected(t *testing.T) {
	if err := (&Options{Program: os.Args[0]}).Validate(); err != nil {
		t.Error(err)
	}
	for want, o := range map[string]Options{
		"exclude each other": {Quick: true, Full: true}, `"P99"`: {Only: []string{"P99"}}, "rounds": {Rounds: -1}, "time": {Time: -1},
		"subjects": {Subjects: 5}, "make program": {Program: t.TempDir() + "/none"}, "scale": {Scale: 2}, "-floors needs": {Floors: true},
		"other build": {Against: t.TempDir() + "/none"}, "has no floor": {Floors: true, Against: os.Args[0], Only: []string{"gateway-http"}},
	} {
		o.Program = cmp.Or(o.Program, os.Args[0])
		if err := o.Validate(); !errors.Is(err, ErrOptions) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestMergeReplacesOnlyWhatWasMeasuredAgain(t *testing.T) {
	var text bytes.Buffer
	if err := sampleReport().WriteJSON(&text); err != nil {
		t.Fatal(err)
	}
	r, err := ReadReport(&text)
	if err != nil {
		t.Fatal(err)
	}
	r.Scale = 1
	if r.Mergeable(Options{}) != nil || r.Mergeable(Options{Subjects: 300}) == nil || r.Mergeable(Options{Against: "old"}) == nil {
		t.Error("exactly the runs with the same data and builds must be accepted")
	}
	r.Merge(&Report{Version: "v2", Machine: Machine{CPU: "other"}, Contests: []*ContestResult{{ID: "topic"}, {ID: "new"}}})
	if c := r.Contests; len(c) != 3 || c[0].Remeasured != "" || len(c[0].Lines) != 3 || c[1].Lines != nil || !strings.Contains(c[1].Remeasured, "v2") {
		t.Errorf("got %+v", c)
	}
	if c := r.Contests; r.Machine.CPU != "A | B" || c[0].Machine != nil || c[1].Machine.CPU != "other" || c[2].Machine.CPU != "other" {
		t.Error("exactly the merged benchmarks must have the machine of the later run")
	}
	if _, err := ReadReport(strings.NewReader("{}")); err == nil {
		t.Error("an empty object was read as a report")
	}
}
