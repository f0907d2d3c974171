package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"
)

var calendarsFixture = filepath.Join(formatsDir, "calendars")

// checkCalendars checks that a node has the calendars of the fixture.
func checkCalendars(t *testing.T, addr string) {
	t.Helper()
	if got := must(t, "catalog", "apply", "-dry-run", filepath.Join(calendarsFixture, "catalog.yaml"), "-addr", addr); !strings.Contains(got, "no changes") {
		t.Errorf("the calendars differ:\n%s", got)
	}
}

func TestStoredCalendarsOpen(t *testing.T) {
	t.Parallel()
	killed, restored := start(t, unpack(t, calendarsFixture, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(calendarsFixture, "backup.kama"))
	for _, p := range []*process{killed, restored} {
		must(t, "catalog", "set", "-table", "px", "-keep", "100y", "-yes", "-addr", p.addrs["native"]) // leaves the calendars alone
		checkCalendars(t, p.addrs["native"])
	}
}
