package lint

import "testing"

func TestAlertsPrintTheRightValues(t *testing.T) {
	run(t, "promtool", "test", "rules", "testdata/alerts_test.yml", "testdata/alerts_days_test.yml")
}
