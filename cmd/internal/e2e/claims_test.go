package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
)

// adjustedBars returns a file of 20 subjects, each with a split that its price ignores. An
// empty lastClose gives each an empty row, which -replace stores over an earlier report.
func adjustedBars(t *testing.T, lastClose string) string {
	rows := "subject,report_date,close,split\n"
	for i := range 20 {
		rows += fmt.Sprintf("s:%d,2020-01-02,50,\ns:%[1]d,2020-01-03,51,2\ns:%[1]d,2020-01-06,%s,\n", i, lastClose)
	}
	file := filepath.Join(t.TempDir(), "px.csv")
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// warnsOfClaim runs a command, whose standard error must have a text; "" = no warning.
func warnsOfClaim(t *testing.T, wantStatus int, want, line string, more ...string) {
	t.Helper()
	status, _, errs := run(t, append(strings.Fields(line), more...)...)
	if status != wantStatus || !strings.Contains(errs, want) || want == "" && strings.Contains(errs, "warning") {
		t.Errorf("%s: status %d, want %q in: %s", line, status, want, errs)
	}
}

func TestClaimsThroughAGatewayOnShards(t *testing.T) {
	t.Parallel()
	shards := openShardedNodes(natstest.Start(t, 1), 2)
	defer shards.Close()
	px := " -table px -addr " + startGateway(t, []string{shards.peers[0].Native, shards.peers[1].Native}).addrs["native"]
	warnsOfClaim(t, 0, "", "import -create -cadence day -placement split"+px, adjustedBars(t, "51"))
	warnsOfClaim(t, 0, "20 of 60 sampled reports", "import -replace"+px, adjustedBars(t, ""))
	warnsOfClaim(t, 0, "20 of 20 sampled splits", "catalog set -splits split close=per_share"+px)
	warnsOfClaim(t, 0, "20 of 60 reports", "check"+px)
	warnsOfClaim(t, 0, "", "delete -empty -yes"+px)
	if _, out, errs := run(t, strings.Fields("delete -empty -dry-run"+px)...); !strings.Contains(out, "delete 0 reports") {
		t.Error(out, errs)
	}
}

func TestClaimsNeedNoFurtherPermission(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), adjustedBars(t, "51")
	db, users := filepath.Join(dir, "db"), filepath.Join(dir, "users")
	for _, table := range []string{"px", "other"} {
		must(t, "import", "-db", db, "-create", "-cadence", "day", "-table", table, file)
	}
	as := func(user string) string { return "-token-file=" + filepath.Join(dir, user) }
	must(t, "user", "add", "-role", "write,admin", as("writer"), users, "writer")
	must(t, "user", "add", "-role", "read,write", "-tables", "px", as("reader"), users, "reader")
	px := " -table px -addr " + start(t, db, "-set", "auth.users_file="+users).addrs["native"]
	warnsOfClaim(t, 0, "", "catalog set -splits other.split close=per_share"+px, as("writer"))
	warnsOfClaim(t, 0, "without any value", "import -replace"+px, as("reader"), adjustedBars(t, ""))
	warnsOfClaim(t, 0, "", "delete -empty -yes"+px, as("reader"))
	warnsOfClaim(t, 0, "not fully checked", "check"+px, as("reader"))
	warnsOfClaim(t, 1, "may not use", "check -rules adjusted"+px, as("reader"))
}
