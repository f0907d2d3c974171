package compat

import (
	"os/exec"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestOldCatalogFileKeepsItsMeaning(t *testing.T) {
	t.Parallel()
	program, address := clustertest.Program(t), startAlone(t).Nodes[0].Native
	output(t, exec.Command(program, "catalog", "apply", "-addr", address, "-yes", "testdata/catalog.yaml"))

	var dump struct{ Tables map[string]any }
	check(t, yaml.Unmarshal([]byte(output(t, exec.Command(program, "catalog", "dump", "-addr", address))), &dump))
	var stored []string
	for name, table := range dump.Tables {
		stored = appendLeaves(stored, name+": ", table)
	}
	expectLines(t, "testdata/catalog.txt", stored)
}
