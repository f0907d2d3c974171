package e2e_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestAdjustedHistoryFollowsSplitsOnAllFronts(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{})
	g, master := c.StartGateway(), c.Master()
	load := func(table, rows string) {
		must(t, "import", "-addr", master.Native, "-create", "-table", table, "-cadence", "day", writeRows(t, rows))
	}
	check := func(want string) {
		t.Helper()
		c.Level()
		for range 3 { // the third response of a node comes from its cache
			for _, address := range []string{master.HTTP, g.HTTP} {
				for _, path := range []string{"/api/v2/period", "/api/v2/recent", "/kamaitachi/api/data/v1/period", "/api/v1/snapshot/recent"} {
					_, got := clustertest.Ask(address, http.MethodPost, path, `{"table":"px","subjects":"A","ids":"close","adjusted":true}`)
					if !strings.Contains(got, `"close":`+want) {
						t.Fatalf("%s%s: want %s in %s", address, path, want, got)
					}
				}
			}
			got := must(t, "query", "recent", "-addr", g.Native, "-table", "px", "-subjects", "A", "-ids", "close", "-adjusted", "-o", "csv")
			if !strings.Contains(got, ","+want+"\n") {
				t.Fatalf("want %s in %s", want, got)
			}
		}
	}
	load("px", "subject,report_date,close\nA,2024-01-02,120\n")
	load("actions", "subject,report_date,ratio\nA,2024-02-01,2\n")
	check("120")
	must(t, "catalog", "set", "-addr", master.Native, "-table", "px", "-splits", "actions.ratio", "close=per_share")
	check("60")
	load("actions", "subject,report_date,ratio\nA,2024-03-01,4\n")
	check("15")
}
