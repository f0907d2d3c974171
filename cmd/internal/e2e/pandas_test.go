package e2e_test

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// TestRealScreensMatchPandas runs testdata/recompute.py, which loads real prices and filings into a
// node and recomputes its results. With -short it uses one company in 25.
func TestRealScreensMatchPandas(t *testing.T) {
	t.Parallel()
	prices, reports := marketFiles(t)
	python, every := pythonWithPandas(t), "1"
	if testing.Short() {
		every = "25"
	}
	node := start(t, t.TempDir())
	out, err := exec.Command(python, "-B", "testdata/recompute.py", "--program", kamaitachi(t), "--native", node.addrs["native"],
		"--http", node.addrs["http"], "--prices", prices, "--reports", reports, "--every", every).CombinedOutput()
	if err != nil {
		t.Error(err)
	}
	t.Logf("%s", out)
}

// marketFiles returns the paths of daily prices and of the bundled filings. The prices are real if
// the data set us-prices is present, and generated otherwise.
func marketFiles(t *testing.T) (prices, reports string) {
	t.Helper()
	prices = need.DataPath(t, "us-prices/us_prices.csv.gz")
	if _, err := os.Stat(prices); err != nil {
		t.Logf("the prices are generated: %v", err)
		prices = filepath.Join(t.TempDir(), "prices.csv")
		if out, err := exec.Command(pythonWithPandas(t), "-B", "../../../scripts/generate_prices.py", prices).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	return prices, "../../../ingest/sample/bundled/us_reports.csv.gz"
}

// pythonWithPandas returns $PYTHON or python3, or else the system's, for which Debian installs
// pandas.
func pythonWithPandas(t *testing.T) string {
	t.Helper()
	for _, python := range []string{cmp.Or(os.Getenv("PYTHON"), "python3"), "/usr/bin/python3"} {
		if exec.Command(python, "-c", "import importlib.util as u, sys; sys.exit(not u.find_spec('pandas'))").Run() == nil {
			return python
		}
	}
	need.Absent(t, "this test needs Python with pandas")
	return ""
}
