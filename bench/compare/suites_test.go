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
	want := map[string]float64{"ranking": 1.1, "period": 1.1, "recent": 1.1, "as-of": 1.1, "ranking-http": 1.1, "ranking-wide": 1.2,
		"screen-newest": 1.2, "screen-past": 1.2, "screen-periods": 1.2, "screen-groups": 1.2, "writes": 1.2, "import-offline": 1.2,
		"import-cluster": 1.2, "screen-past-new": 1.2}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFloorsAreJudgedOnlyAgainstTheirRelease(t *testing.T) {
	for release, want := range map[string]map[string]float64{
		"0.2.0": {"ranking": 1.1, "trading-tick": 0.7, "screen-past": 1.2},
		"0.3.0": {"screen-past": 1.2, "trading-latency": 0.5, "start": 0.65},
		"0.4.0": {},
	} {
		o := Options{Only: []string{"ranking", "trading-tick", "screen-past", "trading-latency", "start"}}
		run, err := o.selected(standardSuite, largeSuite)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range run {
			ratios := b.planned(&lab{o: &o, other: &lab{release: release}}).ratios
			r := ratios[slices.IndexFunc(ratios, func(r ratio) bool { return r.key == againstKey })]
			if r.floor != want[b.name] || (r.unjudged == "") != (r.floor != 0) {
				t.Errorf("%s against %s: floor %v (%s), want %v", b.name, release, r.floor, r.unjudged, want[b.name])
			}
		}
	}
}

func TestFloorsAgainstRelease050(t *testing.T) {
	o := Options{Only: []string{dayGroup, "windows-past", "research-panel", "research-ranks"}}
	run, err := o.selected(standardSuite, largeSuite)
	if err != nil {
		t.Fatal(err)
	}
	floors := func(release string) map[string]float64 {
		got := map[string]float64{}
		for _, b := range run {
			for _, r := range b.planned(&lab{o: &o, other: &lab{release: release}}).ratios {
				if r.floor != 0 {
					got[b.name+"/"+r.key] = r.floor
				}
			}
		}
		return got
	}
	want := map[string]float64{"day-gateway/nginx": 1.2}
	if got := floors(release040); !maps.Equal(got, want) {
		t.Errorf("against another release: got %v, want %v", got, want)
	}
	maps.Copy(want, map[string]float64{"day-screener/against": 0.4, "day-mix/against": 0.55, "day-live/against": 0.4, "day-live/events": 1,
		"day-live-busy/against": 0.8, "day-period/against": 0.6, "day-period-http/against": 0.6, "day-ranking/against": 1.1,
		"day-ranking-http/against": 1.1, "day-memory/against": 1.25, "windows-past/against": 1.1, "research-panel/against": 1.1,
		"research-ranks/against": 1.1})
	if got := floors(release050); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFloorsOfTheDefaults(t *testing.T) {
	o := Options{Only: []string{"day-screener", "day-live", "screen-newest", "screen-past-new"}, Floors: true}
	run, err := o.selected(standardSuite, largeSuite)
	if err != nil || len(run) != len(o.Only) {
		t.Fatalf("%d benchmarks, %v", len(run), err)
	}
	for _, b := range run {
		ratios := b.planned(&lab{o: &o, other: &lab{release: release060}}).ratios
		if r := ratios[len(ratios)-1]; r.key != againstKey || r.floor != 1.1 {
			t.Errorf("%s has the ratio %+v", b.name, r)
		}
	}
}

func TestFloorsOfTheLibrary(t *testing.T) {
	o := Options{Only: []string{libraryGroup, "app-import"}}
	run, err := o.selected(standardSuite, largeSuite)
	if err != nil {
		t.Fatal(err)
	}
	for release, importFloor := range map[string]float64{release030: 0, release040: 1.1, release050: 1.15} {
		got := map[string]float64{}
		for _, b := range run {
			for _, r := range b.planned(&lab{o: &o, other: &lab{release: release}}).ratios {
				got[b.name+"/"+r.key] = r.floor
			}
		}
		want := map[string]float64{"app-import/against": importFloor,
			"library-pe/baseline": 1.3, "library-return/baseline": 1.3, "library-rsi/baseline": 1.3}
		if !maps.Equal(got, want) {
			t.Errorf("against %s: got %v, want %v", release, got, want)
		}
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
