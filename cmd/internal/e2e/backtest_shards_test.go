package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
)

func TestBacktestsAndShareCountsThroughAGatewayOnShardsForARestrictedReader(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file, users, token, peer := filepath.Join(dir, "px.csv"), filepath.Join(dir, "users"), filepath.Join(dir, "token"), filepath.Join(dir, "peer")
	must(t, "user", "add", "-role", "read", "-tables", "px", "-token-file", token, users, "alice")
	must(t, "user", "add", "-role", "peer,read,write,admin", "-token-file", peer, users, "operator")
	secret, err := os.ReadFile(peer)
	if err != nil {
		t.Fatal(err)
	}
	guard, err := auth.Open(users, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer guard.Close()
	shards := openGuardedShards(natstest.Start(t, 1), 2, guard, strings.TrimSpace(string(secret)))
	defer shards.Close()
	node := shards.peers[0].Native
	rows := "subject,report_date,close,volume,split,raw,failed\nnew,2024-03-11,1,1,,1,1\n" // a day of only zeros would be no trading day
	// A split on 2 February, and no trading in the first week of March.
	for i := range 16 {
		rows += fmt.Sprintf("s:%d,2024-01-31,100,10,,100,8\ns:%[1]d,2024-02-01,100,10,,100,8\n"+
			"s:%[1]d,2024-02-02,50,20,2,50,6\ns:%[1]d,2024-03-11,75,20,,75,0\n", i)
	}
	if err := os.WriteFile(file, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	must(t, "import", "-addr", node, "-token-file", peer, "-create", "-table", "px", "-cadence", "day", "-placement", "split", file)
	must(t, "catalog", "set", "-addr", node, "-token-file", peer, "-table", "px", "-splits", "px.split", "close=per_share", "volume=shares")
	if err := shards.nodes[1].WaitApplied(t.Context(), shards.nodes[0].Applied()); err != nil {
		t.Fatal(err)
	}
	gateway := startGateway(t, []string{node, shards.peers[1].Native}, "-set", "auth.users_file="+users, "-set", "auth.token_file="+peer).addrs["native"]

	const backtest = "backtest -table px -at 2024-01..2024-02 -known-at at -limit 16 -show summary -price "
	for _, c := range []struct {
		args, out, errs string
		status          int
	}{
		{"groups -by close -table px -at 2024-02-02 -columns v=sum(ago(volume,1d)),t=sum(ago(close*volume,1d))", "320,16000\n", "", 0},
		{backtest + "raw", "", "matches the split ratio 2 in px.split", 1},
		{backtest + "failed", "portfolio,-0.25,", "16 subjects", 0},
		{backtest + "failed -zero-is-loss", "portfolio,-1,", "", 0},
		{backtest + "px.close", "portfolio,0.5,", "", 0},
		{backtest + "other.raw", "", `may not use table "other"`, 1},
	} {
		status, out, errs := run(t, append(strings.Fields(c.args), "-o", "csv", "-addr", gateway, "-token-file", token)...)
		if status != c.status || !strings.Contains(out, c.out) || !strings.Contains(errs, c.errs) || c.errs == "" && strings.Contains(errs, "notice") {
			t.Errorf("%s: status %d, want %q and %q:\n%s%s", c.args, status, c.out, c.errs, out, errs)
		}
	}
}
