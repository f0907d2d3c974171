package auth

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestExpressionsLeadToNoOtherTable asks, for a user of one table, everything that has expressions.
func TestExpressionsLeadToNoOtherTable(t *testing.T) {
	u := newUser("bob", protocol.RoleRead, []string{"finance"}, secret{})
	for _, text := range []string{"pe < 30", "pe < 30.5 and name = \"macro.gdp\"", "macro.gdp > 1", "`2`.cpi > 1", "ago(macro.gdp within 1y, 1q) > 1"} {
		screen := protocol.Screen{Table: "finance", Where: text}
		other := text[0] != 'p'
		for op, m := range map[protocol.Op]protocol.Message{
			protocol.OpScreen:         &screen,
			protocol.OpExplain:        &protocol.Explain{Screen: screen},
			protocol.OpGroups:         &protocol.Groups{Screen: screen},
			protocol.OpBacktest:       &protocol.Backtest{Screen: screen},
			protocol.OpReturns:        &protocol.Returns{Backtest: protocol.Backtest{Screen: protocol.Screen{Table: "finance"}}, Weight: text},
			protocol.OpSnapshot:       &protocol.Snapshot{View: protocol.View{Table: "finance"}, Where: text},
			protocol.OpSelectSnapshot: &protocol.SelectSnapshot{View: protocol.View{Table: "finance"}, Where: text},
			protocol.OpSelectPeriod:   &protocol.SelectPeriod{View: protocol.View{Table: "finance"}, Where: text},
		} {
			if err := u.Permit(op, m); errors.Is(err, protocol.ErrForbidden) != other || u.Free()>>op&1 != 0 {
				t.Errorf("%s with %s: %v", op, text, err)
			}
		}
	}
}

func TestGroupingsAndPricesLeadToNoOtherTable(t *testing.T) {
	u := newUser("bob", protocol.RoleRead, []string{"finance"}, secret{})
	screen := protocol.Screen{Table: "finance"}
	for text, other := range map[string]bool{"close": false, "px.close": true} {
		if err := u.Permit(protocol.OpGroups, &protocol.Groups{Screen: screen, By: text}); errors.Is(err, protocol.ErrForbidden) != other {
			t.Errorf("by %s: %v", text, err)
		}
	}
	for text, other := range map[string]bool{"close": false, "px.close": true, "px.1001": true, "2.1001": true, ".close": true} {
		q := &protocol.Returns{Backtest: protocol.Backtest{Screen: screen}, Price: text}
		if err := u.Permit(protocol.OpReturns, q); errors.Is(err, protocol.ErrForbidden) != other {
			t.Errorf("price %s: %v", text, err)
		}
	}
}
