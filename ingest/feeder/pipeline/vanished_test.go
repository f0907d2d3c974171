package pipeline

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestReadersOfAColumn(t *testing.T) {
	px := &protocol.Table{Number: 1, Name: "px", Indicators: []protocol.Indicator{{ID: "last", Code: "c7"}}}
	for _, c := range []struct {
		column, expression string
		reads              bool
	}{
		{"last", "2 * px.last > $limit", true}, {"last", "px.c7", true}, {"last", "px.`last`", true}, {"last", "last", false},
		{"last", "px.last_price", false}, {"last", `name = "px.last"`, false}, {"name", `name = "x"`, true},
		{"tag.sector", `tag("sector") has "x"`, true}, {"tag.sector", "sector", false}, {"topics", `topic has "x"`, true},
	} {
		for _, other := range []*protocol.Table{
			{Name: "other", Formulas: []protocol.Formula{{ID: "f", Expression: c.expression}}},
			{Name: "other", Screens: []protocol.SavedScreen{{Name: "s", Screen: protocol.Screen{Sort: []protocol.ScreenKey{{Of: c.expression}}}}}},
		} {
			if got := readerOf(&protocol.Catalog{Tables: []*protocol.Table{px, other}}, px, c.column); (got != "") != c.reads {
				t.Errorf("%s in %s: the reader is %q", c.column, c.expression, got)
			}
		}
	}
}

func TestManyLostColumnsFitIntoACursor(t *testing.T) {
	var names []string
	for i := range protocol.MaxIndicators {
		names = append(names, fmt.Sprint("<column>", i))
	}
	c := record.Cursor{Lost: shortened(names)}
	if len(c.String()) > 2*maxLostBytes || c.Lost[0] != names[0] || c.Lost[len(c.Lost)-1] != otherColumns {
		t.Errorf("the cursor is %s", &c)
	}
}

func TestBadAliasesAreRejected(t *testing.T) {
	for _, text := range []string{"a", "=b", "a=b,", "a=b,a=c"} {
		if _, err := parseAliases(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
