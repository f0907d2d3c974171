package compat

import (
	"fmt"
	"path/filepath"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// TestReleaseCatalog applies the catalog file of each release, and compares the dump of the result.
func TestReleaseCatalog(t *testing.T) {
	t.Parallel()
	program := product(t)
	for _, release := range releasesWith(t, "catalog.yaml") {
		node := startAlone(t, clustertest.Options{Program: program}).Nodes[0]
		run := func(line string) string {
			return runLine(t, program, filepath.Join("testdata", release), node.Native, line)
		}
		run("kamaitachi catalog apply catalog.yaml -yes")
		var dump struct{ Tables map[string]any }
		check(t, yaml.Unmarshal([]byte(run("kamaitachi catalog dump")), &dump))
		current := facts{}
		for name, table := range dump.Tables {
			current.add(name, appendValues(nil, "", table)...)
		}
		guard(t, release, "catalog", current.String(), lostFacts)
	}
}

// appendValues appends the path and value of each leaf of a JSON or YAML document.
func appendValues(statements []string, path string, value any) []string {
	switch value := value.(type) {
	case map[string]any:
		for key, inner := range value {
			statements = appendValues(statements, path+"."+key, inner)
		}
		return append(statements, path+"{}")
	case []any:
		for i, inner := range value {
			statements = appendValues(statements, fmt.Sprintf("%s[%d]", path, i), inner)
		}
		return statements
	}
	return append(statements, fmt.Sprintf("%s = %#v", path, value))
}
