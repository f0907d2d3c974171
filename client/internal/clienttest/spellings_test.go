package clienttest_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// countingClient returns a client of a node with the tables, and the number of its requests.
func countingClient(t *testing.T, tables ...protocol.Table) (*client.Client, *atomic.Int64) {
	addr, stop := exampleNode()
	t.Cleanup(stop)
	requests := new(atomic.Int64)
	c := open(t, client.Options{Addresses: []string{addr}, OnRequest: func(context.Context, client.RequestStats) { requests.Add(1) }})
	if _, err := c.PutTables(t.Context(), &protocol.PutTables{Tables: tables}); err != nil {
		t.Fatal(err)
	}
	return c, requests
}

func tableOf(name string, ids ...string) protocol.Table {
	t := protocol.Table{Name: name}
	for _, id := range ids {
		t.Indicators = append(t.Indicators, protocol.Indicator{ID: id})
	}
	return t
}

func TestFieldsFindColumnsWhateverTheirCaseAndUnderscores(t *testing.T) {
	type figures struct {
		Filed
		Return1D, SMA200, Q1Sales, Ebitda float64
		High52W                           float64 `kama:",readonly"`
	}
	tables := []protocol.Table{tableOf("library", "return_1d", "sma_200", "q1_sales", "EBITDA"), tableOf("vendor", "return1_d", "sma200", "q_1_sales", "ebitda")}
	tables[0].Formulas = []protocol.Formula{{ID: "high_52w", Expression: "2 * sma_200"}}
	tables[1].Formulas = []protocol.Formula{{ID: "HIGH52W", Expression: "2 * sma200"}}
	row := figures{Filed{Subject: "a", ReportDate: date(2024, 12, 31)}, 1, 2, 3, 4, 4}
	for _, screen := range []bool{false, true} {
		c, requests := countingClient(t, tables...)
		writeAndRead := func() {
			for _, table := range tables {
				if _, err := client.PutStructs(t.Context(), c, table.Name, []figures{row}); err != nil {
					t.Fatal(err)
				}
				if screen {
					expectFetched(t, c, &protocol.Screen{Table: table.Name}, row)
				} else {
					expectFetched(t, c, &protocol.Snapshot{View: protocol.View{Table: table.Name}, Subjects: []string{"a"}}, row)
				}
			}
		}
		writeAndRead()
		requests.Store(0)
		if writeAndRead(); requests.Load() != 4 {
			t.Errorf("two writes and two reads with known spellings took %d requests", requests.Load())
		}
	}
}

func TestOnlyUntaggedFieldsAreSpelledAnew(t *testing.T) {
	c, _ := countingClient(t, tableOf("t", "sma_200", "rsi_14", "RSI14"))
	q := &protocol.Screen{Table: "t"}
	expectFetched[struct{ SMA200 *float64 }](t, c, q)
	type tagged struct {
		V *float64 `kama:"sma200"`
	}
	if _, err := client.Fetch[tagged](t.Context(), c, q); !errors.Is(err, protocol.ErrUnknownIndicator) {
		t.Errorf("a tag with another spelling: %v", err)
	}
	_, err := client.Fetch[struct{ RSI14 *float64 }](t.Context(), c, q)
	if !errors.Is(err, client.ErrStruct) || !strings.Contains(err.Error(), `"rsi_14" or "RSI14"`) {
		t.Errorf("a field that matches two columns: %v", err)
	}
}

func TestAnUnknownColumnIsTheSameErrorInEveryQuery(t *testing.T) {
	c := exampleClient(t)
	type known struct{ NetProfit *float64 }
	type unknown struct{ NetProfits *float64 }
	for _, q := range []protocol.Fetchable{&protocol.Snapshot{Subjects: bothShares}, &protocol.Period{Subjects: bothShares}, &protocol.Screen{}} {
		if _, err := client.Fetch[unknown](t.Context(), c, q); !errors.Is(err, protocol.ErrUnknownIndicator) {
			t.Errorf("an unknown field of a %T: %v", q, err)
		}
	}
	for _, q := range []protocol.Watchable{
		&protocol.Snapshot{Subjects: bothShares, View: protocol.View{IDs: []string{"net_profit"}}, Ranking: protocol.Ranking{Field: "nope"}},
		&protocol.Snapshot{Subjects: bothShares, View: protocol.View{IDs: []string{"net_profit"}}, Where: "nope > 0"},
		&protocol.Screen{Where: "finance.nope > 0"}, &protocol.Screen{Among: "nope > 0"},
		&protocol.Screen{Sort: []protocol.ScreenKey{{Of: "ttm(nope)"}}}, &protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "nope"}}},
	} {
		if _, err := client.Fetch[known](t.Context(), c, q); !errors.Is(err, protocol.ErrUnknownIndicator) {
			t.Errorf("%s: %v", protocol.Words(q), err)
		}
		for _, err := range c.Watch(t.Context(), q) {
			if !errors.Is(err, protocol.ErrUnknownIndicator) {
				t.Errorf("a watch of %s: %v", protocol.Words(q), err)
			}
			break
		}
	}
	for where, unknownName := range map[string]bool{"nope > 0": true, "net_profit >": false, "nope(net_profit) > 0": false} {
		_, err := client.Fetch[known](t.Context(), c, &protocol.Screen{Where: where})
		if !errors.Is(err, protocol.ErrBadRequest) || errors.Is(err, protocol.ErrUnknownIndicator) != unknownName {
			t.Errorf("%s: %v", where, err)
		}
	}
}
