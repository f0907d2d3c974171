package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/base/docsection"
)

// TestDocumentedAlerts compares the tables of docs/operate/monitoring.md with the annotations of
// the rules; -update writes the tables.
func TestDocumentedAlerts(t *testing.T) {
	const (
		page    = "../../../docs/operate/monitoring.md"
		command = "go test ./cmd/internal/e2e -run DocumentedAlerts -update"
		header  = "| %s | Meaning | Action |\n| --- | --- | --- |\n%s"
	)
	rows := alertRows(t)
	critical := fmt.Sprintf(header, "Critical alert", strings.Join(rows["critical"], ""))
	warnings := fmt.Sprintf(header, "Warning", strings.Join(rows["warning"], ""))
	tables := docsection.Sections{"alerts": critical + "\n" + warnings}
	if err := tables.Check(page, command, *update); err != nil {
		t.Errorf("%v (the tables come from deploy/prometheus/alerts.yml)", err)
	}
}

// alertRows returns a row of a table for each alerting rule, by severity and sorted by name.
func alertRows(t *testing.T) map[string][]string {
	t.Helper()
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert       string
				Labels      struct{ Severity string }
				Annotations struct{ Meaning, Action string }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(readText(t, "../../../deploy/prometheus/alerts.yml")), &file); err != nil {
		t.Fatal(err)
	}
	// The rules link to pages by their paths in the repository, as messages do.
	relative := strings.NewReplacer("](docs/operate/", "](", "](docs/", "](../")
	rows := map[string][]string{}
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			if rule.Alert == "" {
				continue
			}
			severity, text := rule.Labels.Severity, rule.Annotations
			if text.Meaning == "" || text.Action == "" || (severity != "critical" && severity != "warning") {
				t.Fatalf("%s needs the annotations meaning and action, and the severity critical or warning", rule.Alert)
			}
			row := fmt.Sprintf("| `%s` | %s | %s |\n", rule.Alert, text.Meaning, text.Action)
			rows[severity] = append(rows[severity], relative.Replace(row))
		}
	}
	for _, list := range rows {
		slices.Sort(list)
	}
	return rows
}
