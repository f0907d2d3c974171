package e2e_test

import (
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const definedRows = "subject,report_date,revenue,profit\nA,2022-12-31,100,10\nA,2023-12-31,200,50\nB,2022-12-31,40,20\nB,2023-12-31,50,5\n"

// Definitions are written and read as JSON through a gateway, reach every node, and are restored.
func TestDefinitionsInACluster(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{})
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	gateway, master := c.StartGateway(), c.Master()
	ask := func(path, body, want string) {
		t.Helper()
		method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == ""]
		if _, got := clustertest.Ask(gateway.HTTP, method, "/api/v2/"+path, body); !strings.Contains(got, want) {
			t.Errorf("%s %s: want %s in %s", path, body, want, got)
		}
	}
	must(t, "import", "-addr", master.Native, "-create", "-table", "t", writeRows(t, definedRows))
	const definitions = `"formulas":[{"id":"margin","expression":"profit / revenue","format":"0%"}],"screens":[{"name":"best","where":"profit > 0",` +
		`"columns":["profit",{"as":"r","of":"revenue"}],"sort":[{"of":"profit","order":"desc"}],` +
		`"at":["2022-12-31","2023-12-31T12:00:00Z"],"known_at":"at+1d","limit":1}]`
	ask("tables", `[{"name":"t","indicators":[{"id":"profit","title":"Profit","format":"0.0","update":true}],`+definitions+`}]`, `{"count":1}`)
	ask("tables", `[{"name":"t","indicators":[{"id":"profit","title":"Other"}]}]`, "keeps its title and unit")
	for body, want := range map[string]string{`"formulas":[{"id":"x"}]`: "an expression is required", `"formulas":[{"id":"x","of":"1"}]`: "of",
		`"screens":[{"name":"x","where":"proft > 0"}]`: "proft", `"screens":[{"name":"x","delete":true}]`: "no such screen"} {
		ask("tables", `[{"name":"t",`+body+`}]`, want)
	}
	ask("tables", `[{"name":"finance","screens":[{"name":"best"}]}]`, "cannot both have")
	ask("screen/dates", `{"saved":"best"}`, `{"at":"2022-12-31",`)
	ask("screen", `{"saved":"best","at":"2022-12-31"}`, `"subject":"B"`)
	ask("screen", `{"saved":"best","where":"profit > 1"}`, "can be overridden")
	ask("explain", `{"saved":"best","subject":"A","at":"2023-12-31"}`, `"passes":true`)
	c.Level()
	runSavedNatively(t, gateway.Native)

	backup := filepath.Join(t.TempDir(), "backup.kama")
	must(t, "backup", "-addr", master.Native, backup)
	ask("tables", `[{"name":"t","formulas":[{"id":"margin","delete":true}],"screens":[{"name":"best","sort":[{"of":"revenue"}],"limit":1}]}]`, `{"count":1}`)
	ask("screen", `{"saved":"best","at":"2022-12-31"}`, `"subject":"A"`)
	must(t, "restore", "-addr", master.Native, "-force", backup)
	c.Level()
	for _, n := range c.Nodes {
		if _, got := clustertest.Ask(n.HTTP, http.MethodGet, "/api/v2/tables", ""); !strings.Contains(got, `"title":"Profit","unit":"","format":"0.0"}],`+definitions) {
			t.Errorf("node %s has %s", n.Native, got)
		}
	}
}

// runSavedNatively sends the name of the screen "best" with the Go SDK.
func runSavedNatively(t *testing.T, addr string) {
	t.Helper()
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{addr}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	one, got := protocol.Screen{Saved: "best", At: protocol.At(1704067199), Offset: 1}, ""
	for _, dates := range [][]int64{nil, {1672531199}} {
		for r, err := range c.ScreenAtDates(t.Context(), &protocol.Backtest{Screen: protocol.Screen{Saved: "best"}, Dates: dates}) {
			if err != nil {
				t.Fatal(err)
			}
			got += r.Rows[0].Subject
		}
	}
	var r protocol.ScreenResult
	var e protocol.Explanation
	if err := errors.Join(c.Screen(t.Context(), &one, &r), c.Explain(t.Context(), &protocol.Explain{Screen: one, Subject: "B"}, &e)); err != nil {
		t.Fatal(err)
	}
	if got += r.Rows[0].Subject; got != "BABB" || !e.Passes {
		t.Errorf("subjects %s, want BABB; explained as %+v", got, e)
	}
	if err := c.Screen(t.Context(), &protocol.Screen{Saved: "worst"}, &r); !errors.Is(err, protocol.ErrNotFound) {
		t.Errorf("an unknown name: %v", err)
	}
	if _, err := c.PrepareScreen(t.Context(), &one); !errors.Is(err, protocol.ErrBadRequest) {
		t.Errorf("preparing a saved screen: %v", err)
	}
}
