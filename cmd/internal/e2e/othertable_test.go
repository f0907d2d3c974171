package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestTheHintOfATableRevealsNoForbiddenFormula(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), adjustedBars(t, "")
	db, users := filepath.Join(dir, "db"), filepath.Join(dir, "users")
	reader, admin := "-token-file="+filepath.Join(dir, "reader"), "-token-file="+filepath.Join(dir, "admin")
	for _, table := range []string{"px", "secret"} {
		must(t, "import", "-db", db, "-create", "-cadence", "day", "-table", table, file)
	}
	must(t, "user", "add", "-role", "read", "-tables", "finance,px", reader, users, "reader")
	must(t, "user", "add", "-role", "admin", admin, users, "admin")
	addr := "-addr=" + start(t, db, "-set", "auth.users_file="+users).addrs["native"]
	for _, table := range []string{"px", "secret"} {
		must(t, "catalog", "define", "-table", table, "doubled = 2 * close", addr, admin)
	}
	status, _, errs := run(t, "screen", "doubled > 1", addr, reader)
	if status != 1 || !strings.HasSuffix(errs, "use -table px\n") {
		t.Errorf("status %d: %s", status, errs)
	}
}
