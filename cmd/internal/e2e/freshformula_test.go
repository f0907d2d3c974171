package e2e_test

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
)

func checkFreshFormula(t *testing.T, addr, want string) {
	t.Helper()
	got := must(t, "screen", "-table", "px", "-subjects", "us:A", "-columns", "everyone,listed", "-at", "2024-01-09", "-o", "csv", "-addr", addr)
	if !strings.HasSuffix(got, want+"\n") {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The setting is read from a killed node's directory and from its backup, and changed over HTTP.
func TestStoredFreshFormulaOpens(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "fresh-formula")
	killed, restored := start(t, unpack(t, formats, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(formats, "backup.kama"))
	checkFreshFormula(t, killed.addrs["native"], ",101,100")
	checkFreshFormula(t, restored.addrs["native"], ",101,100")

	const formula = `{"id":"everyone","expression":"sum(close)","fresh":"1m"}`
	url := "http://" + killed.addrs["http"] + "/api/v2/tables"
	response, err := http.Post(url, "application/json", strings.NewReader(`[{"name":"px","formulas":[`+formula+`]}]`))
	if err == nil {
		response.Body.Close()
		response, err = http.Get(url)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if listed, err := io.ReadAll(response.Body); err != nil || !strings.Contains(string(listed), formula) {
		t.Errorf("the catalog: %s, %v", listed, err)
	}
	checkFreshFormula(t, killed.addrs["native"], ",100,100")
}
