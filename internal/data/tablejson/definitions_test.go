package tablejson

import (
	"reflect"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestDefinitionsSurviveADescription(t *testing.T) {
	want := &protocol.Table{Name: "t", Indicators: []protocol.Indicator{{ID: "a", Format: "0.0%"}},
		Formulas: []protocol.Formula{{ID: "f", Expression: "a < 1", Title: "F", Unit: "u", Format: "0", Topic: "p"}},
		Screens: []protocol.SavedScreen{
			{Name: "bare"},
			{Name: "dates", Dates: []int64{1704067199, 1703980800}, Known: protocol.KnownAtDate, Lag: -1, Screen: protocol.Screen{Subjects: []string{"x"}}},
			{Name: "latest", Known: protocol.KnownLatest, Screen: protocol.Screen{Topic: "p"}},
			{Name: "all", Title: "T", Screen: protocol.Screen{Where: "f > 0", Columns: []protocol.ScreenColumn{{Of: "a"}, {As: "b", Of: "a + 1"}},
				Sort:      []protocol.ScreenKey{{Of: "a"}, {Of: "b", Order: protocol.Ascending}},
				Selection: protocol.Selection{Kind: "k", Topic: "p", Subject: "s", Keyword: "w", Match: protocol.MatchExact},
				At:        protocol.At(1704067199), KnownAt: protocol.At(1704067260), TopPer: protocol.TopPer{By: "status", Limit: 2},
				Offset: 1, Limit: -1, Today: true, Among: "a > 0", Fresh: "1y", ReportTypes: []string{"q"}}},
		}}
	if got, err := ReadDescription(Describe(want)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s\nread as %+v, %v", Describe(want), got, err)
	}
	for screen, want := range map[string]string{`"at":"soon"`: `"at"`, `"known_at":"then"`: `"known_at"`, `"wher":""`: "wher",
		`"sort":[{"of":"a","order":"up"}]`: "asc or desc"} {
		if _, err := ReadDescription([]byte(`{"screens":[{` + screen + `}]}`)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", screen, err, want)
		}
	}
}
