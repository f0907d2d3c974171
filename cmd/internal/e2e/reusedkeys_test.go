package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDefinitionsKeepTheirCompanyWhenASaveTakesItsKey(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	run := func(line string) string {
		t.Helper()
		return must(t, append(strings.Fields(line), "-addr", node.addrs["native"])...)
	}
	path := filepath.Join(t.TempDir(), "prices.csv")
	if err := os.WriteFile(path, []byte("subject,report_date,close\nFB,2022-06-08,196\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run("import -create -cadence day -table t " + path)
	run(`catalog define -table t peer=of("FB",close)`)
	run("catalog save listed -table t -subjects FB -columns close,peer")
	run("subject rename -yes FB META")
	check := func(line, row string) {
		t.Helper()
		if got := run(line + " -o csv"); !strings.Contains(got, row) {
			t.Errorf("%s: want %q in:\n%s", line, row, got)
		}
	}
	check("screen -saved listed", "\nMETA,META,196,196\n")
	status, response := ask(t, node.addrs["http"], "POST /data/v1/save?table=t", `{"id":"FB","data":{"2022-06-08":[40]}}`)
	if status != "" || !strings.Contains(response, "true") {
		t.Fatalf("save: %s %s", status, response)
	}
	check("screen -saved listed", "\nMETA,META,196,196\n")
	check("screen -table t -subjects FB -columns close,peer", "\nFB,FB,40,196\n")
}
