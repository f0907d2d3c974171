package archtest

import "fmt"

// layer is a group of folders. Its packages may import their own layer and the layers below.
type layer struct {
	name    string
	folders []string // each with the packages inside it
}

// layers are listed from the top down. Every package belongs to one.
var layers = []layer{
	{"programs", []string{"cmd", "docs", "examples", "internal/test", "tools"}},
	{"benchmarks", []string{"bench"}},
	{"gateway and loading of data", []string{"gateway", "ingest"}},
	{"node, HTTP API and SDK", []string{"server", "httpcompat", "client", "embedding", "internal/console"}},
	{"cluster", []string{"internal/cluster"}},
	{"query", []string{"internal/query"}},
	{"data", []string{"internal/data"}},
	{"configuration", []string{"conf"}},
	{"network", []string{"internal/net"}},
	{"terminal", []string{"internal/term"}},
	{"telemetry", []string{"internal/telemetry"}},
	{"security", []string{"internal/security"}},
	{"operating system", []string{"internal/sys"}},
	{"schema", []string{"internal/schema"}},
	{"protocol", []string{"protocol"}},
	{"base", []string{"internal/base"}},
}

// layerOf returns the index of a package's layer, or -1 if it has none.
func layerOf(dir string) int {
	for i, l := range layers {
		for _, folder := range l.folders {
			if matches(folder+"/...", dir) {
				return i
			}
		}
	}
	return -1
}

// above returns why dir may not import target if target is in a higher layer, and "" otherwise.
func above(dir, target string) string {
	from, to := layerOf(dir), layerOf(target)
	if from < 0 || to < 0 || to >= from {
		return ""
	}
	return fmt.Sprintf("imports point down, and the layer %q is higher (archtest/layers.go)", layers[to].name)
}

// Unplaced returns a fault for each package that is in no layer.
func Unplaced(sources []*Source) []Fault {
	var faults []Fault
	seen := map[string]bool{}
	for _, s := range sources {
		if dir := s.Dir(); !seen[dir] && layerOf(dir) < 0 {
			faults = append(faults, Fault{s.Path, 1, "package " + dir + " is in no layer: move it to a folder of archtest/layers.go"})
		}
		seen[s.Dir()] = true
	}
	return faults
}
