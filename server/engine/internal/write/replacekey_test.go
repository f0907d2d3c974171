package write

import (
	"reflect"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestOnlyTextsThatBecomeKeysAreReplaced(t *testing.T) {
	r := keyReplacement{from: "US", to: `N"W`}
	for text, want := range map[string]string{
		`of("US", x) / of( 'US' , of("US", x))`:                 `of("N""W", x) / of( "N""W" , of("N""W", x))`,
		`of(if(tag("US") in ("US", "CA"), "US", ("US")), x)`:    `of(if(tag("US") in ("US", "CA"), "N""W", ("N""W")), x)`,
		`of(coalesce(tag("US"), "US"), if(name = "US", 1, x))`:  `of(coalesce(tag("US"), "N""W"), if(name = "US", 1, x))`,
		`subject = "US" and of("USA", x) > if(x, 1, 2)) + "US"`: `subject = "US" and of("USA", x) > if(x, 1, 2)) + "US"`,
	} {
		if got, _ := r.inExpression(text, false); got != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
	}
}

func TestAKeyIsReplacedInAllPartsOfAScreen(t *testing.T) {
	screenOf := func(key string) protocol.Screen {
		read := `of("` + key + `", x)`
		return protocol.Screen{
			Subjects: []string{"KO", key}, Selection: protocol.Selection{Subject: key, Keyword: "FB"},
			Where: read + " > of($a, x) and name = $c", Among: read + " > 0", TopPer: protocol.TopPer{By: read}, Sort: []protocol.ScreenKey{{Of: read}},
			Columns: []protocol.ScreenColumn{
				{As: "label", Of: `"FB"`}, {As: "peer", Of: `if(label = "FB", "` + key + `", $b)`}, {As: "other", Of: "of(peer, x)"}, {Of: read},
			},
			Params: protocol.Params(`{"a":"` + key + `","b":"` + key + `","c":"FB","d":1.50}`),
		}
	}
	stored := screenOf("FB")
	if got := (keyReplacement{from: "FB", to: "META"}).inScreen(stored); !reflect.DeepEqual(got, screenOf("META")) {
		t.Errorf("got %+v", got)
	}
	if !reflect.DeepEqual(stored, screenOf("FB")) {
		t.Errorf("the stored screen became %+v", stored)
	}
}
