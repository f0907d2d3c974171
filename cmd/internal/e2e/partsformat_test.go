package e2e_test

import (
	"path/filepath"
	"regexp"
	"testing"
)

// The backup has an import whose list of created reports is in parts.
func TestAnImportInPartsIsUndoneAfterARestore(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "db")
	must(t, "restore", "-db", dir, filepath.Join(formatsDir, "parts-closed", "backup.kama"))
	node := start(t, dir)
	_, listed := ask(t, node.addrs["http"], "GET /api/v2/imports", "")
	id := regexp.MustCompile(`[0-9a-f]{32}`).FindString(listed)
	must(t, "import", "-addr", node.addrs["native"], "-yes", "-undo", id)
	if status := node.stop(t); status != 0 {
		t.Fatalf("the node ends with status %d", status)
	}
	if reports := line(t, must(t, "verify", "-db", dir), "reports"); reports != "0" {
		t.Errorf("%s reports are left after the undo", reports)
	}
}
