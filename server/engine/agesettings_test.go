package engine_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestSettingsOfAgeAreSetKeptAndCleared(t *testing.T) {
	catalog := []*protocol.Table{{Number: 1, Name: "px"}}
	for _, step := range []struct {
		change    protocol.Table
		overdue   string
		forecasts bool
	}{
		{protocol.Table{Overdue: "30d", Forecasts: true}, "30d", true},
		{protocol.Table{Keep: "1y"}, "30d", true},
		{protocol.Table{Overdue: protocol.OverdueNever}, protocol.OverdueNever, true},
		{protocol.Table{NoForecasts: true}, protocol.OverdueNever, false},
		{protocol.Table{Overdue: protocol.NoSetting}, "", false},
	} {
		step.change.Name = "px"
		var err error
		catalog, err = engine.GrowTables(catalog, &protocol.PutTables{Tables: []protocol.Table{step.change}})
		if err != nil {
			t.Fatal(err)
		}
		if got := catalog[0]; got.Overdue != step.overdue || got.Forecasts != step.forecasts || got.NoForecasts {
			t.Errorf("after %+v the table is %+v", step.change, got)
		}
	}
}

func TestInvalidSettingsOfAgeAreRejected(t *testing.T) {
	for want, change := range map[string]protocol.Table{
		"expected a span":      {Name: "px", Overdue: "30"},
		"both set and cleared": {Name: "px", Forecasts: true, NoForecasts: true},
	} {
		_, err := engine.GrowTables(nil, &protocol.PutTables{Tables: []protocol.Table{change}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", change, err, want)
		}
	}
}
