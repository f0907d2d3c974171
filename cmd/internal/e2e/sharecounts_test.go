package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// The flag shares is read from a killed node's directory and from its backup.
func TestStoredShareCountsOpen(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "share-counts")
	killed, restored := start(t, unpack(t, formats, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(formats, "backup.kama"))
	for _, node := range []*process{killed, restored} {
		got := must(t, "screen", "-table", "px", "-columns", "c = ago(close, 1d), v = ago(volume, 1d)", "-o", "csv", "-addr", node.addrs["native"])
		if !strings.HasSuffix(got, ",50,20\n") {
			t.Errorf("the day before the split:\n%s", got)
		}
	}
}
