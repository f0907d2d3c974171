package e2e_test

import (
	"path/filepath"
	"testing"
)

func TestStoredSettingsOfAgeOpen(t *testing.T) {
	t.Parallel()
	fixture := filepath.Join(formatsDir, "overdue")
	killed, restored := start(t, unpack(t, fixture, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(fixture, "backup.kama"))
	for _, p := range []*process{killed, restored} {
		for _, want := range []string{"overdue: never\n    forecasts: true\n", "overdue: 30d\n", "fresh: none\n"} {
			wantOutput(t, 0, want, "catalog", "dump", "-addr", p.addrs["native"])
		}
	}
}
