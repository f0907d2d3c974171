package savedscreen

import (
	"cmp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestSelectDropsWhatNothingUses(t *testing.T) {
	saved := protocol.Screen{Params: `{"p":1}`, Sort: []protocol.ScreenKey{{Of: "key"}}, Columns: []protocol.ScreenColumn{
		{Of: "close"}, {As: "key", Of: "1"}, {As: "mean", Of: "$p"}, {As: "twice", Of: "2 * mean"}, {As: "chain", Of: "twice"},
		{As: "other", Of: "mean(twice.chain, 2d) + `twice` + later"}, {As: "later", Of: "1"}}}
	for want, request := range map[string]protocol.Screen{
		"close key ":                   {Select: []string{"close"}, Params: `{"p":2}`},
		"close later ":                 {Select: []string{"close"}, Sort: []protocol.ScreenKey{{Of: "later"}}},
		`key mean twice chain {"p":2}`: {Select: []string{"chain"}, Params: `{"p":2}`},
		`key mean twice {"p":1}`:       {Select: []string{"key"}, Filters: []protocol.ScreenFilter{{Column: "twice"}}},
		"key other ":                   {Select: []string{"other"}},
	} {
		q, err := resolveForEndUser(saved, request)
		var got []string
		for _, c := range q.Columns {
			got = append(got, cmp.Or(c.As, c.Of))
		}
		if got = append(got, string(q.Params)); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q, %v, want %q", got, err, want)
		}
	}
}
