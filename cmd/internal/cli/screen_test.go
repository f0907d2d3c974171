package cli

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestColumnsAreSplitOutsideOfExpressions(t *testing.T) {
	var got []protocol.ScreenColumn
	for _, item := range splitExpressions("report_date, margin = round(net_profit / revenue, 2),`a,b`, cheap=pe <= 3, x = name = \"a, (b\",") {
		got = append(got, screenoption.Column(item))
	}
	want := []protocol.ScreenColumn{{Of: "report_date"}, {As: "margin", Of: "round(net_profit / revenue, 2)"}, {Of: "`a,b`"}, {As: "cheap", Of: "pe <= 3"},
		{As: "x", Of: `name = "a, (b"`}}
	if !slices.Equal(got, want) {
		t.Errorf("%+v\nwant %+v", got, want)
	}
}
