package protocol

import (
	"errors"
	"testing"
)

func resolveForEndUser(saved, request Screen) (Screen, error) {
	request.Saved, request.EndUserRows = "s", 100
	table := &Table{Name: "px", Indicators: []Indicator{{ID: "a-b"}}, Screens: []SavedScreen{{Name: "s", Screen: saved}}}
	err := request.ResolveSaved([]*Table{table}, nil)
	return request, err
}

func TestEndUsersChooseNoSubjectOrTag(t *testing.T) {
	columns := []ScreenColumn{{As: "key", Of: "$p"}, {As: "chosen", Of: `if(x > 0, key, "a")`}}
	for text, allowed := range map[string]bool{
		`tag("sector") in $p`: true, `of("index", (x)) > $p`: true, `of(tag("currency"), fx.usd) * key > 1`: true, `name = "of(" or x > $p`: true,
		`of($p, x) > 0`: false, `tag ($p) has "a"`: false, `rank(x by tag($p)) < 3`: false, `of(if((x) > $p, "a", "b"), x) > 0`: false,
		`of(chosen, x) > 0`: false, `of("a", x * $p) > 0`: false,
	} {
		for _, saved := range []Screen{{Where: text}, {Among: text}, {Sort: []ScreenKey{{Of: text}}}, {TopPer: TopPer{By: text}}} {
			saved.Columns = columns
			if _, err := resolveForEndUser(saved, Screen{Params: `{"\u0070":"b"}`}); (err == nil) != allowed || err != nil && !errors.Is(err, ErrForbidden) {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}

func TestEndUsersSortByColumns(t *testing.T) {
	saved := Screen{Limit: All, Columns: []ScreenColumn{{Of: "close"}, {As: "gain", Of: "x - 1"}, {As: "p/e", Of: "close / eps"}, {Of: "a-b"}, {Of: "2 * x"}}}
	for name, want := range map[string]string{"close": "close", "gain": "gain", "p/e": "close / eps", "a-b": "`a-b`", "column_5": "column_5", "2 * x": "", "eps": "", "x - 1": "", "-close": ""} {
		q, err := resolveForEndUser(saved, Screen{Sort: []ScreenKey{{Of: name}}})
		if want == "" && !errors.Is(err, ErrForbidden) || want != "" && (err != nil || q.Sort[0].Of != want || q.Limit != 100) {
			t.Errorf("%s: %+v, %v", name, q, err)
		}
	}
}

func TestAnEndUsersSortChangesNothingElse(t *testing.T) {
	saved := Screen{Columns: []ScreenColumn{{As: "a b", Of: "score"}, {As: "score", Of: "-close"}}, Sort: []ScreenKey{{Of: "close * $w"}}, Params: `{"w":1}`}
	if q, err := resolveForEndUser(saved, Screen{Sort: []ScreenKey{{Of: "score"}}, Params: `{"w":2}`}); err != nil || q.Params != "" {
		t.Errorf("with a parameter of the saved sort: %q, %v", q.Params, err)
	}
	if _, err := resolveForEndUser(saved, Screen{Sort: []ScreenKey{{Of: "a b"}}}); !errors.Is(err, ErrBadRequest) {
		t.Errorf("by a formula that a later column hides: %v", err)
	}
}
