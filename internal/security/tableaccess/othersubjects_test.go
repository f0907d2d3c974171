package tableaccess

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAttributesOfOtherSubjectsNeedACallOfTheirOwn(t *testing.T) {
	columns := []protocol.ScreenColumn{{As: "key", Of: "subject"}, {As: "alias", Of: "key"}, {As: "parent", Of: `of("a", name)`}}
	for text, allowed := range map[string]bool{
		`of("a", name) = "x"`:                          true,
		`of($key, if(status in ("a", "b"), 1, 2))`:     true,
		`close * of(tag("currency"), fx.usd)`:          true,
		`of(if(name = "a", "b", subject), fx.usd)`:     true,
		`of(of(tag("fund"), tag("currency")), fx.usd)`: true,
		`mean(of(tag("currency"), fx.usd), 5d)`:        true,
		`rank(close by = parent) + profit`:             true,
		"of(\"a\", `name` + close)":                    true,

		`of("a", if(fx.usd > 0, subject, subject))`:      false,
		`1 + (of ($key, (pe > 0 and tag("x") has "y")))`: false,
		`of("a", of(tag("currency"), fx.usd))`:           false,
		`of("a", if(pe > 0, alias, alias))`:              false,
		`ago(if(pe > 0, of("a", subject), "x"), 1d)`:     false,
		`count(pe > 0 and parent = "x", 5d)`:             false,
	} {
		q := &protocol.Screen{Columns: columns, Sort: []protocol.ScreenKey{{Of: text}}}
		if err := CheckOtherSubjects(q); (err == nil) != allowed || err != nil && !errors.Is(err, protocol.ErrForbidden) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
