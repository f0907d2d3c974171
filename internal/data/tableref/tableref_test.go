package tableref

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var catalog = []*protocol.Table{
	{Name: "new", Indicators: []protocol.Indicator{{ID: "split"}}},
	{Number: 1, Name: "market", Indicators: []protocol.Indicator{{ID: "px.split"}, {ID: "old", Retired: true}}},
	{Number: 20, Name: "market.px", Indicators: []protocol.Indicator{{ID: "close"}, {ID: "split"}}},
}

func nameOf(t *protocol.Table) string {
	if t == nil {
		return ""
	}
	return t.Name
}

func TestFind(t *testing.T) {
	for ref, want := range map[string]string{"market": "market", "1": "market", "020": "market.px", "new": "new", "2": "", "0": "", "": ""} {
		if got := nameOf(Find(catalog, ref)); got != want {
			t.Errorf("%q names the table %q, want %q", ref, got, want)
		}
	}
}

func TestRatios(t *testing.T) {
	for setting, want := range map[string][2]string{
		"20.split": {"market.px", "split"}, "market.px.split": {"market", "px.split"}, "new.split": {"new", "split"},
		"market.old": {}, "20.open": {}, "3.split": {}, "market": {}, "": {},
	} {
		if holder, id := Ratios(catalog, setting); [2]string{nameOf(holder), id} != want {
			t.Errorf("%q names %q of the table %q, want %q", setting, id, nameOf(holder), want)
		}
	}
}
