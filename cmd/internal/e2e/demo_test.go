package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestDemoShowsTheScenariosAndLeavesNoFiles(t *testing.T) {
	t.Parallel()
	for _, demo := range []struct {
		args  []string
		wants []string
	}{
		{[]string{"-nodes", "1"}, []string{"31729 rows", "Scenario 1", "Scenario 2", "us:JPM", "Scenario 4", "ttm(operating_revenue)", "us:WMT",
			"1 period", "4 at a date", "direct, native", "direct, JSON"}},
		{[]string{"-tls"}, []string{"31729 rows", "us:WMT", "1 period", "2 recent", "3 ranking", "4 at a date", "direct, native", "direct, JSON",
			"gateway, native", "gateway, JSON", "with kill -9", "writes resumed after", "restarted and caught up", "every node has the writes",
			"over the native protocol: 0 failed", "over JSON: 0 failed", "Every port uses TLS"}},
	} {
		work, temp := t.TempDir(), t.TempDir()
		c := exec.Command(kamaitachi(t), append([]string{"demo", "-requests", "1000"}, demo.args...)...)
		c.Dir, c.Env = work, append(os.Environ(), "TMPDIR="+temp)
		out, err := c.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v\n%s", demo.args, err, out)
		}
		for _, want := range demo.wants {
			if !strings.Contains(string(out), want) {
				t.Errorf("the demo with %v does not show %q:\n%s", demo.args, want, out)
			}
		}
		for _, dir := range []string{work, temp} {
			left, err := os.ReadDir(dir)
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range left {
				t.Errorf("the demo with %v left %s", demo.args, filepath.Join(dir, f.Name()))
			}
		}
	}
}

// The requests would take hours, so only the time limit can end the loads.
func TestDemoEndsItsLoadsByTime(t *testing.T) {
	t.Parallel()
	status, out, errs := run(t, "demo", "-nodes", "1", "-requests", "2000000000", "-time", "100ms")
	if status != 0 || !strings.Contains(out, "at most 100ms or 2000000000 requests each") || !strings.Contains(out, "4 at a date") {
		t.Errorf("exit status %d:\n%s%s", status, out, errs)
	}
	for _, args := range [][]string{{"demo", "-time", "0"}, {"demo", "-time", "1s", "-shards", "2"}} {
		if status, _, errs := run(t, args...); status != 2 || !strings.Contains(errs, "want a positive time, without -shards") {
			t.Errorf("%v: exit status %d: %s", args, status, errs)
		}
	}
}

// deploy/lint runs the live demo itself, from the installed package.
func TestLiveDemoRejectsFlagsWithoutEffect(t *testing.T) {
	t.Parallel()
	if status, _, errs := run(t, "demo", "-live", "-shards", "2"); status != 2 || !strings.Contains(errs, "omit -shards") {
		t.Errorf("exit status %d: %s", status, errs)
	}
}
