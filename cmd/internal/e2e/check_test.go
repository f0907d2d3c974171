package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
)

func TestCheckFindsTheKnownErrorsForARestrictedReader(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	db, users, token := filepath.Join(dir, "db"), filepath.Join(dir, "users"), filepath.Join(dir, "token")
	must(t, "import", "-db", db, "-map", "us-reports", "../../../ingest/sample/bundled/us_reports.csv.gz")
	must(t, "user", "add", "-role", "read", "-tables", "1", "-token-file", token, users, "alice")
	check := []string{"check", "-token-file", token, "-addr", start(t, db, "-set", "auth.users_file="+users).addrs["native"]}
	status, out, errs := run(t, append(check, "-rules", "year", "-o", "csv")...)
	if status != 1 || !strings.Contains(errs, "findings 501, subjects 357") {
		t.Errorf("status %d: %s", status, errs)
	}
	for symbol := range strings.FieldsSeq("LPNT NEE FDP LUK FNF INCY JNJ UTHR XNCR CYH") {
		if !strings.Contains(out, "\nus:"+symbol+",") {
			t.Errorf("%s is not listed", symbol)
		}
	}
	for _, c := range []struct {
		args, want string
		status     int
	}{
		{"-subjects us:AAPL", "no findings", 0}, {"-table table2", "alice", 1}, {"-table nothing", "unknown table", 1},
		{"-from 1980 -to 1981", "nothing was checked", 0},
		{"-rules years", "unknown rule", 2}, {"-o xml", "want table", 2}, {"-from 2017 -to 2016", "ends before", 2},
	} {
		if status, out, errs := run(t, append(check, strings.Fields(c.args)...)...); status != c.status || out != "" || !strings.Contains(errs, c.want) {
			t.Errorf("%s: status %d, %q, %q; want %q", c.args, status, out, errs, c.want)
		}
	}
}

func TestCheckThroughAGatewayOnShards(t *testing.T) {
	t.Parallel()
	shards := openShardedNodes(natstest.Start(t, 1), 2)
	defer shards.Close()
	addr := startGateway(t, []string{shards.peers[0].Native, shards.peers[1].Native}).addrs["native"]
	rows, want := "subject,report_date,close,split\n", ""
	for i := range 40 { // all prices halve, and every second split is recorded
		rows += fmt.Sprintf("s:%02d,2020-01-02,100,\ns:%02[1]d,2020-01-03,50,%d\n", i, 1+i%2)
		if i%2 == 0 {
			want += fmt.Sprintf("s:%02d", i)
		}
	}
	file := filepath.Join(t.TempDir(), "px.csv")
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	must(t, "import", "-addr", addr, "-create", "-table", "px", "-cadence", "day", "-placement", "split", file)
	must(t, "catalog", "set", "-addr", addr, "-table", "px", "-splits", "px.split")
	for _, n := range shards.nodes {
		if err := n.WaitApplied(t.Context(), max(shards.nodes[0].Applied(), shards.nodes[1].Applied())); err != nil {
			t.Fatal(err)
		}
	}
	status, out, errs := run(t, "check", "-addr", addr, "-table", "px")
	if got := strings.Join(regexp.MustCompile(`(?m)^s:\d+`).FindAllString(out, -1), ""); status != 1 || got != want {
		t.Errorf("status %d:\n%s%s", status, out, errs)
	}
}
