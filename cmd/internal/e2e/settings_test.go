package e2e_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func writeRows(t *testing.T, rows string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// Settings reach all nodes through the log, over JSON too, and a restore brings them back.
func TestSettingsInACluster(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{})
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	slave, master := c.Slaves()[0], c.Master()
	post := func(path, body, want string) {
		t.Helper()
		if _, got := slave.Post(path, body); !strings.Contains(got, want) {
			t.Errorf("%s %s: want %s in %s", path, body, want, got)
		}
	}
	must(t, "import", "-addr", master.Native, "-create", "-table", "px",
		writeRows(t, "subject,report_date,close\nA,2013-12-31,1\nA,2014-01-02,2\nA,2024-01-02,3\nB,2010-01-01,4\n"))
	post("/api/v2/delete", `{"what":"expired","table":"px","keep":"10y","dry_run":true}`,
		`{"reports":2,"values":2,"subjects":2,"indicators":0,"tables":0,"left":0,"newest":"2024-01-02","cutoff":"2014-01-02","dry_run":true`)
	post("/api/v2/tables", `[{"name":"px","keep":"10"}]`, "such as 90d")
	post("/api/v2/tables", `[{"name":"ratios","cadence":"day","placement":"everywhere","indicators":[{"id":"split"}]}]`, `{"data":{"count":1`)
	const settings = `"keep":"10y","report_types":["0408"],"amendments":"merge","splits":"ratios.split","placement":"split"`
	post("/api/v2/tables", `[{"name":"px",`+settings+`,"indicators":[{"id":"close","per_share":true}]}]`, `{"data":{"count":1`)
	backup := filepath.Join(t.TempDir(), "backup.kama")
	must(t, "backup", "-addr", master.Native, backup)
	post("/api/v2/tables", `[{"name":"px","keep":"none","report_types":[],"amendments":"replace","splits":"none","placement":"everywhere"}]`, `{"data":{"count":1`)
	if _, got := clustertest.Ask(slave.HTTP, http.MethodGet, "/api/v2/tables", ""); strings.Contains(got, "keep") || strings.Contains(got, "report_types") ||
		strings.Contains(got, "placement") {
		t.Errorf("settings are left: %s", got)
	}
	must(t, "restore", "-addr", master.Native, "-force", backup)
	c.Level()
	post("/data/v1/save?id=px", `{"id":"B","data":{"1262304000":[5]}}`, "the cutoff of table")
	must(t, "import", "-addr", master.Native, "-table", "px", writeRows(t, "subject,report_date,close\nB,2024-01-03,5\n"))
	c.Level()
	for _, n := range c.Nodes {
		_, tables := clustertest.Ask(n.HTTP, http.MethodGet, "/api/v2/tables", "")
		_, rows := n.Post("/data/v1/search", `{"table":"px"}`)
		if !strings.Contains(tables, settings) || !strings.Contains(rows, "[3]") || !strings.Contains(rows, "[5]") || strings.Contains(rows, "[2]") {
			t.Errorf("node %s has %s\n%s", n.Native, tables, rows)
		}
	}
}
