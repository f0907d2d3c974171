package e2e_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestARestrictedUserIsToldHowToImportItsExport(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	db, users, token := filepath.Join(dir, "db"), filepath.Join(dir, "users"), "-token-file="+filepath.Join(dir, "bob")
	must(t, "import", "-db", db, "-create", "-table", "pub", "-cadence", "day",
		write("pub.csv", "subject,report_date,effective,name,tag.sector,close\nA,2024-01-02,,Alpha,Tech,1\nA,,2024-01-03,,Bank,\n"))
	must(t, "user", "add", "-role", "read,write", "-tables", "pub", token, users, "bob")
	addr := start(t, db, "-set", "auth.users_file="+users).addrs["native"]
	export, load := write("e.csv", must(t, "export", "-table", "pub", "-addr", addr, token)), "import -table pub -addr "+addr

	const remedy = "-ignore name,status,category,tag.sector -skip notes"
	warnsOfClaim(t, 1, remedy, load+" -dry-run", token, export)
	warnsOfClaim(t, 1, remedy, load, token, export)
	warnsOfClaim(t, 0, "", load+" "+remedy, token, export)
	warnsOfClaim(t, 0, "", load+" -mirror", token, export) // It writes no attribute that is stored.
	renamed := write("renamed.csv", "subject,report_date,name,close\nA,2024-01-02,Alfa,1\n")
	warnsOfClaim(t, 1, "add -ignore name", load+" -mirror -dry-run", token, renamed)
	warnsOfClaim(t, 1, "all tables", "import -members -topic =x -dry-run -addr "+addr, token, write("m.csv", "subject\nA\n"))
}
