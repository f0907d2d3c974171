package archtest

import (
	"os"
	"slices"
	"testing"
)

func TestModuleKeepsTheHouseRules(t *testing.T) {
	sources, err := Read(os.DirFS("../../.."))
	if err != nil {
		t.Fatal(err)
	}
	if len(sources) < 10 {
		t.Fatalf("read %d files: this is not the module", len(sources))
	}
	faults, unused := Check(sources, slices.Concat(wallClocks, quotedElsewhere))
	for _, f := range append(faults, Unplaced(sources)...) {
		t.Error(f)
	}
	for _, e := range unused {
		t.Errorf("the exception %q excuses nothing: take it out", e.Name)
	}
}
