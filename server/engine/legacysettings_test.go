package engine_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestSettingsOfMigratedTablesAreValidated(t *testing.T) {
	catalog := []*protocol.Table{{Number: 1, Name: "finance", MarketZone: "Asia/Shanghai", LocalMidnights: true}, {Number: 2, Name: "other"}}
	for want, change := range map[string]protocol.Table{
		"requires a market zone": {Name: "other", LocalMidnights: true},
		"clear both":             {Name: "finance", MarketZone: protocol.NoSetting},
		"both set and cleared":   {Name: "finance", LocalMidnights: true, NoLocalMidnights: true},
		"a setting of table 1":   {Name: "other", RowsTable: "finance"},
		"create that table":      {Name: "finance", RowsTable: "unknown"},
		"another table":          {Name: "finance", RowsTable: "1"},
	} {
		if _, err := engine.GrowTables(catalog, &protocol.PutTables{Tables: []protocol.Table{change}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", change, err, want)
		}
	}
	change := protocol.Table{Name: "finance", MarketZone: protocol.NoSetting, NoLocalMidnights: true, RowsTable: "2"}
	grown, err := engine.GrowTables(catalog, &protocol.PutTables{Tables: []protocol.Table{change}})
	if err != nil {
		t.Fatal(err)
	}
	if got := grown[0]; got.LocalMidnights || got.NoLocalMidnights || got.MarketZone != "" || got.RowsTable != "other" {
		t.Errorf("the table is %+v", got)
	}
}
