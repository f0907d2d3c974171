package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// fixedAnnotations matches the annotations that have no template, with their continuation lines.
var fixedAnnotations = regexp.MustCompile(`(?m)^ {10}(meaning|action): .*\n( {12}.*\n)*`)

// TestAlertsPrintTheRightValues runs the unit tests on a copy of the rules without the fixed
// annotations. promtool compares all annotations, so each test would otherwise repeat those texts.
func TestAlertsPrintTheRightValues(t *testing.T) {
	const rules = "../prometheus/alerts.yml"
	run(t, "promtool", "check", "rules", rules)
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(rules)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "alerts.yml"), fixedAnnotations.ReplaceAll(text, nil), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, "promtool", "test", "rules", filepath.Join(dir, "alerts_test.yml"), filepath.Join(dir, "alerts_days_test.yml"))
}
