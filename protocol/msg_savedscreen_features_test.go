package protocol

import (
	"errors"
	"testing"
)

func TestNoClientGetsASavedScreenWithoutItsOptions(t *testing.T) {
	narrowed, have := Screen{Among: "x > 0"}, FeatureSetOf(FeatureFormulas)
	m, err := OpTables.Downgrade(&Catalog{Tables: []*Table{{Name: "t", Screens: []SavedScreen{{Name: "a", Screen: narrowed}, {Name: "b"}}}}}, have)
	if err != nil {
		t.Fatal(err)
	}
	if got := m.(*Catalog).Tables[0].Screens; len(got) != 1 || got[0].Name != "b" {
		t.Errorf("the catalog has %+v", got)
	}
	resolved := &Resolution{Request: Backtest{Screen: narrowed}}
	if _, err := OpResolve.Downgrade(resolved, have); !errors.Is(err, ErrBadRequest) {
		t.Errorf("RESOLVE: %v", err)
	}
	if _, err := OpResolve.DowngradePayload(resolved.AppendTo(nil), FeatureSetOf(FeatureOptions)); err != nil {
		t.Errorf("with the feature: %v", err)
	}
}
