package savedscreen

import (
	"errors"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func resolveForEndUser(saved, request protocol.Screen) (protocol.Screen, error) {
	request.Saved, request.EndUserRows = "s", 100
	table := &protocol.Table{Name: "px", Indicators: []protocol.Indicator{{ID: "a-b"}}, Screens: []protocol.SavedScreen{{Name: "s", Screen: saved}}}
	err := Resolve(&request, []*protocol.Table{table}, nil)
	return request, err
}

func TestEndUsersChooseNoSubjectOrTag(t *testing.T) {
	columns := []protocol.ScreenColumn{{As: "key", Of: "$p"}, {As: "chosen", Of: `if(x > 0, key, "a")`}}
	for text, allowed := range map[string]bool{
		`tag("sector") in $p`: true, `of("index", (x)) > $p`: true, `of(tag("currency"), fx.usd) * key > 1`: true, `name = "of(" or x > $p`: true,
		`of($p, x) > 0`: false, `tag ($p) has "a"`: false, `rank(x by tag($p)) < 3`: false, `of(if((x) > $p, "a", "b"), x) > 0`: false,
		`of(chosen, x) > 0`: false, `of("a", x * $p) > 0`: false,
	} {
		for _, saved := range []protocol.Screen{{Where: text}, {Among: text}, {Sort: []protocol.ScreenKey{{Of: text}}}, {TopPer: protocol.TopPer{By: text}}} {
			saved.Columns = columns
			if _, err := resolveForEndUser(saved, protocol.Screen{Params: `{"\u0070":"b"}`}); (err == nil) != allowed || err != nil && !errors.Is(err, protocol.ErrForbidden) {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}

func TestEndUsersSortByColumns(t *testing.T) {
	saved := protocol.Screen{Limit: protocol.All, Columns: []protocol.ScreenColumn{{Of: "close"}, {As: "gain", Of: "x - 1"}, {As: "p/e", Of: "close / eps"}, {Of: "a-b"}, {Of: "2 * x"}}}
	for name, want := range map[string]string{"close": "close", "gain": "gain", "p/e": "close / eps", "a-b": "`a-b`", "column_5": "column_5", "2 * x": "", "eps": "", "x - 1": "", "-close": ""} {
		q, err := resolveForEndUser(saved, protocol.Screen{Sort: []protocol.ScreenKey{{Of: name}}})
		if want == "" && !errors.Is(err, protocol.ErrForbidden) || want != "" && (err != nil || q.Sort[0].Of != want || q.Limit != 100) {
			t.Errorf("%s: %+v, %v", name, q, err)
		}
	}
}

func TestAnEndUsersSortChangesNothingElse(t *testing.T) {
	saved := protocol.Screen{Columns: []protocol.ScreenColumn{{As: "a b", Of: "score"}, {As: "score", Of: "-close"}}, Sort: []protocol.ScreenKey{{Of: "close * $w"}}, Params: `{"w":1}`}
	if q, err := resolveForEndUser(saved, protocol.Screen{Sort: []protocol.ScreenKey{{Of: "score"}}, Params: `{"w":2}`}); err != nil || q.Params != "" {
		t.Errorf("with a parameter of the saved sort: %q, %v", q.Params, err)
	}
	if _, err := resolveForEndUser(saved, protocol.Screen{Sort: []protocol.ScreenKey{{Of: "a b"}}}); !errors.Is(err, protocol.ErrBadRequest) {
		t.Errorf("by a formula that a later column hides: %v", err)
	}
}

func TestEndUsersSeeNoExpressionAsAName(t *testing.T) {
	saved := protocol.Screen{Where: "column_5 > 0", Columns: []protocol.ScreenColumn{{Of: "close"}, {Of: "a-b"}, {Of: "finance.`net profit`"}, {Of: "close * 2"},
		{Of: `tag("x")`}, {Of: "px.close within 5d"}, {As: "column_6", Of: "1"}}}
	q, err := resolveForEndUser(saved, protocol.Screen{})
	var names []string
	for _, c := range q.Columns {
		names = append(names, c.As)
	}
	if want := []string{"", "", "", "column_4", "column_5_", "column_6_", "column_6"}; err != nil || !slices.Equal(names, want) || saved.Columns[3].As != "" {
		t.Errorf("the names are %q, %v; the definition has %+v", names, err, saved.Columns)
	}
}
