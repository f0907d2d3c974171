package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func saveScreener(t *testing.T, e *engine.Engine, q protocol.Screen) {
	t.Helper()
	table := protocol.Table{Name: "finance", Screens: []protocol.SavedScreen{{Name: "screener", Screen: q}}}
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}})
}

func runScreener(t *testing.T, e *engine.Engine, q protocol.Screen) *protocol.ScreenResult {
	t.Helper()
	var r protocol.ScreenResult
	if err := e.Screen(t.Context(), &q, &r); err != nil {
		t.Fatal(err)
	}
	return &r
}

// tagStocks gives most stocks two themes and a day, which depend on shift.
func tagStocks(t *testing.T, e *engine.Engine, stocks, shift int) {
	var s protocol.PutSubjects
	for i := range stocks {
		u := protocol.SubjectUpdate{Subject: protocol.Subject{Key: marketKey(i), Name: fmt.Sprint("Öl ", i+shift)}, Set: protocol.FieldName | protocol.FieldTags}
		if n := i + shift; n%11 != 0 {
			u.Tags = []protocol.Tag{{Kind: "day", Text: fmt.Sprintf("2024-01-%02d", 1+n%28)}, {Kind: "day", Text: "2024-06-30"},
				{Kind: "theme", Text: fmt.Sprint("Air", n%3)}, {Kind: "theme", Text: fmt.Sprint("Sea", n%5)}}
		}
		s.Subjects = append(s.Subjects, u)
	}
	apply(t, e, &protocol.Write{Subjects: &s})
}

func TestFiltersEqualConditions(t *testing.T) {
	const stocks = 600
	e := openMarket(t, stocks, 6)
	tagStocks(t, e, stocks, 0)
	columns := []protocol.ScreenColumn{{Of: "name"}, {As: "x", Of: "indicator_1 * 2"}, {As: "unused", Of: "indicator_3 + 7"}, {As: "place", Of: "rank(x)"},
		{As: "P/E", Of: "mean(pct(x + 1), 2q)"}, {Of: `tag("theme")`}, {As: "day", Of: `date(tag("day"))`}}
	saveScreener(t, e, protocol.Screen{Columns: columns, Sort: []protocol.ScreenKey{{Of: "x"}}})
	var few []string
	for i := 0; i < stocks; i += 23 {
		few = append(few, marketKey(i))
	}
	for shift := range 2 { // cached texts and days must follow the tags
		tagStocks(t, e, stocks, shift)
		for where, f := range map[string]protocol.ScreenFilter{
			"place between 3 and 300":          {Column: "place", Min: protocol.Some(3.0), Max: protocol.Some(300.0)},
			"mean(pct(x + 1), 2q) >= 0.4":      {Column: "P/E", Min: protocol.Some(0.4)},
			"mean(pct(x + 1), 2q) <= 0.4":      {Column: "P/E", Max: protocol.Some(0.4)},
			`name contains "Öl 2"`:             {Column: "name", Contains: "öL 2"},
			`tag("theme") contains "Sea2"`:     {Column: `tag("theme")`, Contains: "sEA2"},
			`tag("theme") in ("Sea1", "Air0")`: {Column: `tag("theme")`, In: []string{"Sea1", "Air0", "air1"}},
			`tag("day") contains "2024-01-1"`:  {Column: "day", From: "2024-01-10", To: "2024-01-19"},
		} {
			for _, q := range []protocol.Screen{{}, {Notices: true}, {Subjects: few}, {Only: few, Notices: true}} {
				plain := q
				plain.Where, plain.Columns, plain.Sort = where, columns, []protocol.ScreenKey{{Of: "x"}}
				want := runScreener(t, e, plain)
				want.Columns = []protocol.ScreenValues{want.Columns[6], want.Columns[4], want.Columns[0]}
				q.Saved, q.Filters, q.Select = "screener", []protocol.ScreenFilter{f}, []string{"day", "P/E", "name"}
				if diff := oracle.DiffScreens(want, runScreener(t, e, q)); diff != "" || want.Total == 0 {
					t.Errorf("%s, %d matches: %s", where, want.Total, diff)
				}
			}
		}
	}
}

func TestAllFiltersFitOnTheLargestColumns(t *testing.T) {
	e := openMarket(t, 100, 1)
	saved := protocol.Screen{Where: "1 > 0" + strings.Repeat("+0", 126), Limit: protocol.All}
	for i := range 60 {
		saved.Columns = append(saved.Columns, protocol.ScreenColumn{As: fmt.Sprint(strings.Repeat("c", 80), i),
			Of: fmt.Sprint("indicator_", 1+i%6, strings.Repeat("+1", 127))})
	}
	saveScreener(t, e, saved)
	q := protocol.Screen{Saved: "screener", Notices: true}
	all := runScreener(t, e, q)
	failed := map[string]bool{}
	for i := range protocol.MaxFilters {
		column, low, high := all.Columns[i%60], 1e6*float64(i), 9e8+1e6*float64(i)
		q.Filters = append(q.Filters, protocol.ScreenFilter{Column: column.Name, Min: protocol.Some(low), Max: protocol.Some(high)})
		for row, x := range column.Numbers {
			if protocol.IsMissing(x) || x < low || x > high {
				failed[all.Rows[row].Subject] = true
			}
		}
	}
	want := slices.DeleteFunc(all.Rows, func(r protocol.ScreenRow) bool { return failed[r.Subject] })
	if got := runScreener(t, e, q); len(want) == 0 || !slices.Equal(got.Rows, want) {
		t.Errorf("%v, want %v", got.Rows, want)
	}
}

func TestAPreparedScreenKeepsItsFilters(t *testing.T) {
	e := openMarket(t, 100, 1)
	q := protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "indicator_1"}, {As: "x", Of: "indicator_1 * 2"}}, Select: []string{"x"}, Notices: true,
		Filters: []protocol.ScreenFilter{{Column: "x", Max: protocol.Some(1e9)}}}
	var got protocol.ScreenResult
	prepared, err := e.PrepareScreen(t.Context(), &q, &got)
	if err == nil {
		err = e.ExecuteScreen(t.Context(), prepared, &protocol.ScreenChange{Numbers: []float64{3}}, &got, nil)
	}
	want := runScreener(t, e, protocol.Screen{Where: "x <= 1e9", Columns: []protocol.ScreenColumn{{As: "x", Of: "indicator_1 * 3"}}, Notices: true})
	if diff := oracle.DiffScreens(want, &got); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func TestAFilterRaisesTheNoticesOfItsCondition(t *testing.T) {
	e := openMarket(t, 100, 2)
	columns := []protocol.ScreenColumn{{Of: "subject"}, {As: "long", Of: "mean(indicator_1, 8q)"}}
	saveScreener(t, e, protocol.Screen{Where: "1 > 0", Columns: columns})
	want := runScreener(t, e, protocol.Screen{Where: `long >= 1 and subject contains "3"`, Columns: columns, Notices: true}).Notices
	got := runScreener(t, e, protocol.Screen{Saved: "screener", Select: []string{"subject"}, Notices: true,
		Filters: []protocol.ScreenFilter{{Column: "long", Min: protocol.Some(1.0)}, {Column: "subject", Contains: "3"}}}).Notices
	if !strings.Contains(fmt.Sprint(got), protocol.NoticeMissingData) || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestOtherRequestsRejectFiltersAndSelect(t *testing.T) {
	e := openMarket(t, 3, 1)
	for field, q := range map[string]protocol.Screen{"select": {Select: []string{"name"}}, "filters": {Filters: []protocol.ScreenFilter{{Column: "name", Contains: "a"}}}} {
		q.Columns = []protocol.ScreenColumn{{Of: "name"}}
		for kind, err := range map[string]error{
			"groups":  e.Groups(t.Context(), &protocol.Groups{Screen: q, By: "category"}, new(protocol.GroupList)),
			"returns": e.Returns(t.Context(), &protocol.Returns{Backtest: protocol.Backtest{Screen: q}}, new(protocol.Performance)),
			"saved":   (&protocol.SavedScreen{Name: "s", Screen: q}).Check(),
		} {
			if !errors.Is(err, protocol.ErrBadRequest) || !strings.Contains(err.Error(), field) {
				t.Errorf("%s in %s: %v", field, kind, err)
			}
		}
	}
}

// Shards exchange the series that of reads in the order in which their programs read them. Release
// 0.5.0 compiles each screen as one program.
func TestLinkedScreensBorrowSeriesInTheOrderOfOneProgram(t *testing.T) {
	a := openApplication(t, layout{shards: 3, split: allSplit}, 1)
	if err := a.disable(1, caches.Linking); err != nil {
		t.Fatal(err)
	}
	columns := []protocol.ScreenColumn{
		{As: "cached", Of: `of("s11", close)`},
		{As: "uncached", Of: `of("s12", if(status = "none", 0, close))`},
		{As: "ranked", Of: `rank(close * of("s13", if(status = "none", 0, close)))`},
	}
	for _, order := range [][]string{{"cached", "uncached", "ranked"}, {"uncached", "ranked", "cached"}, {"ranked", "cached"}} {
		for range a.shards { // They coordinate in turn.
			q := protocol.Screen{Table: "px", Columns: columns, Select: order, Notices: true}
			if err := a.Screen(&q, new(protocol.ScreenResult)); err != nil {
				t.Fatalf("%q: %.300s", order, err)
			}
		}
	}
}
