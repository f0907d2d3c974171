package protocol

import "testing"

func TestOlderClientsReceiveTheNewestImports(t *testing.T) {
	all := &ImportList{Imports: make([]Import, MaxKeptImports)}
	all.Imports[MaxKeptImports-1].Source = "newest"
	for have, want := range map[FeatureSet]int{AllFeatures(): MaxKeptImports, AllFeatures() &^ FeatureSetOf(FeatureTableImports): MaxImports} {
		m, err := OpImports.Downgrade(all, have)
		if err != nil {
			t.Fatal(err)
		}
		var got ImportList
		if err := got.Decode(m.AppendTo(nil)); err != nil || len(got.Imports) != want || got.Imports[want-1].Source != "newest" {
			t.Errorf("%d imports, want %d: %v", len(got.Imports), want, err)
		}
	}
}
