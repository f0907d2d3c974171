package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

// compareTiny runs benchmarks on tiny data, and returns the report and all output. Speed decides
// the exit status, so it is only compared with the report.
func compareTiny(t *testing.T, args ...string) (*compare.Report, string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "compare-test-") // under root, PostgreSQL runs as a user who cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o711); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "report.json")
	status, out, errs := runProgram(t, clustertest.CompareProgram(t), append([]string{"-program", kamaitachi(t), "-rounds", "1",
		"-time", "10ms", "-subjects", "100", "-scale", "0.01", "-quiet", "-json", path, "-dir", dir,
		"-example", filepath.Join("../../..", compare.DefaultExample)}, args...)...)
	f, err := os.Open(path)
	if err != nil {
		t.Fatalf("%v\n%s%s", err, out, errs)
	}
	defer f.Close()
	r, err := compare.ReadReport(f)
	if err != nil {
		t.Fatal(err)
	}
	if (status == 1) != (r.Err() != nil) || status > 1 {
		t.Errorf("exit status %d for a report with the error %v\n%s", status, r.Err(), errs)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "kamaitachi-compare-*")); len(left) > 0 {
		t.Errorf("%v was not removed", left)
	}
	return r, out + errs
}

// requireAllSides checks that each side was measured, which includes the check of its results.
func requireAllSides(t *testing.T, benchmarks []string) {
	t.Helper()
	r, _ := compareTiny(t, "-only", strings.Join(benchmarks, ","))
	if len(r.Contests) != len(benchmarks) {
		t.Errorf("%d benchmarks ran, want %v", len(r.Contests), benchmarks)
	}
	var missing []string
	for _, c := range r.Contests {
		if len(c.Sides) == 0 && c.Lines[0].Verdict != compare.NotMeasured {
			t.Errorf("%s broke: %s", c.ID, c.Lines[0].Why)
		}
		for _, s := range c.Sides {
			switch {
			case strings.HasSuffix(s.Label, "(other build)"):
			case s.Missing != "":
				missing = append(missing, s.Missing)
			case s.Requests == 0 || s.Failed > 0:
				t.Errorf("%s, %s: %d of %d requests failed", c.ID, s.Label, s.Failed, s.Requests)
			}
		}
	}
	if missing != nil {
		need.Absent(t, strings.Join(missing, "; "))
	}
}

func TestBenchComparePeersAgreeWithTheNode(t *testing.T) {
	t.Parallel()
	requireAllSides(t, []string{"ranking-computed", "ranking-connections", "gateway-native", "gateway-http", "import-offline",
		"screen-newest", "screen-past", "screen-periods", "screen-groups", "screen-past-new", "screen-past-periods",
		"app-screener", "app-past", "app-gateway-chart", "day-screener"})
}

func TestBenchCompareChecksTheListsOfTheTradingDay(t *testing.T) {
	t.Parallel()
	requireAllSides(t, []string{"trading-http", "trading-screens", "trading-sse", "trading-tokens", "trading-native", "trading-converted"})
}

func TestBenchCompareChecksTheScreensOfTheApplication(t *testing.T) {
	t.Parallel()
	requireAllSides(t, []string{"app-sectors", "app-watch", "app-repeated", "app-chart", "app-tick-beta"})
}

func TestBenchCompareChecksThePagesOfTheExample(t *testing.T) {
	t.Parallel()
	requireAllSides(t, []string{"day-mix-gateway", "day-live-busy", "day-latency"})
}

func TestBenchCompareChecksTheFiguresOfTheLibrary(t *testing.T) {
	t.Parallel()
	requireAllSides(t, []string{"library-pe", "library-return", "library-rsi"})
}

func TestBenchCompareRunsEveryBenchmark(t *testing.T) {
	t.Parallel()
	// Valgrind cannot run a program that has the race detector.
	requireAllSides(t, slices.DeleteFunc(compare.IDs(), func(id string) bool { return raceflag.On && strings.HasPrefix(id, "instructions-") }))
}

func TestBenchCompareNamesMissingPeersAndBothBuilds(t *testing.T) {
	t.Parallel()
	none := filepath.Join(t.TempDir(), "none")
	release := filepath.Join(t.TempDir(), "release") // this build, with the version that the floor is against
	script := "#!/bin/sh\nif [ \"$1\" = version ]; then echo kamaitachi 0.7.0; exit; fi\nexec '" + kamaitachi(t) + "' \"$@\"\n"
	if err := os.WriteFile(release, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	r, _ := compareTiny(t, "-only", "recent", "-redis", none, "-valkey", none, "-against", release)
	lines := r.Contests[0].Lines
	if l := lines[0]; l.ID != "recent/get" || l.Verdict != compare.NotMeasured || !strings.Contains(l.Why, "Redis is not installed") {
		t.Errorf("the ratio against missing peers is %+v", l)
	}
	if l := lines[len(lines)-2]; l.ID != "recent/against" || l.Figure.Rounds < 2 || l.Must != 1.05 || l.Verdict == compare.Shown {
		t.Errorf("the ratio against the build %q is %+v", r.Against, l)
	}
	if want := must(t, "version"); "kamaitachi "+r.Version+"\n" != want || r.Against != "kamaitachi 0.7.0" {
		t.Errorf("the report names the builds %q and %q, want %q and release 0.7.0", r.Version, r.Against, want)
	}
}

func TestBenchCompareFailsIfAPeerReturnsOtherResults(t *testing.T) {
	t.Parallel()
	tarantool := need.Program(t, "tarantool")
	wrong := filepath.Join(t.TempDir(), "tarantool")
	script := "#!/bin/sh\nif [ -f \"$1\" ]; then sed -i.orig 's/ascending and 1 or -1/1/' \"$1\"; fi\nexec '" + tarantool + "' \"$@\"\n"
	if err := os.WriteFile(wrong, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	r, said := compareTiny(t, "-only", "ranking-computed", "-tarantool", wrong, "-redis", wrong+".none", "-valkey", wrong+".none")
	if r.Contests[0].Lines[0].Verdict != compare.Failed || !strings.Contains(said, "results differ") {
		t.Errorf("a peer that always sorts ascending passed:\n%s", said)
	}
}
