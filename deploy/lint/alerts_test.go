package lint

import (
	"os/exec"
	"testing"
)

func TestAlertsPrintTheRightValues(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("promtool is not installed; it is in Debian's package prometheus")
	}
	run(t, "promtool", "test", "rules", "testdata/alerts_test.yml")
}
