package engine_test

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestOnlyFiltersAsAConditionDoes(t *testing.T) {
	e := openMarket(t, 1_500, 6)
	run := func(q protocol.Screen) (r protocol.ScreenResult) {
		if err := e.Screen(t.Context(), &q, &r); err != nil {
			t.Fatal(err)
		}
		return r
	}
	all := run(protocol.Screen{Limit: protocol.All, Columns: []protocol.ScreenColumn{{Of: "report_date"}}})
	past := protocol.At(int64(all.Columns[0].Numbers[0]-1) * protocol.SecondsPerDay)
	for _, step := range []int{2, 97} { // dense and sparse lists are read in different ways
		list := []string{"unknown"}
		for i := 0; i < len(all.Rows); i += step {
			list = append(list, all.Rows[i].Subject)
		}
		for _, of := range []string{"indicator_1", "rank(indicator_1)", "mean(pct(indicator_1), 2q)"} {
			for _, q := range []protocol.Screen{{}, {Topic: marketTopic, Where: "indicator_2 > indicator_3", Notices: true}, {Subjects: list[:9]},
				{Among: "pct(indicator_2) > 0.3"}, {At: past, KnownAt: past, Fresh: "2y", Offset: 2}} {
				q.Columns, q.Sort, q.Limit = []protocol.ScreenColumn{{As: "x", Of: of}}, []protocol.ScreenKey{{Of: "x"}}, 10
				condition := q
				condition.Where = cmp.Or(q.Where, "1 = 1") + " and subject in $list"
				condition.Params, q.Only = protocol.Params(`{"list":["`+strings.Join(list, `","`)+`"]}`), list
				got, want := run(q), run(condition)
				if got.Total == 0 || fmt.Sprint(got.Total, got.Rows, got.Columns) != fmt.Sprint(want.Total, want.Rows, want.Columns) {
					t.Errorf("every %d, %s: %v, want %v", step, of, got, want)
				}
			}
		}
	}
	groups := &protocol.Groups{Screen: protocol.Screen{Only: []string{"a"}}, By: "category"}
	if err := e.Groups(t.Context(), groups, new(protocol.GroupList)); !errors.Is(err, protocol.ErrBadRequest) || !strings.Contains(err.Error(), "only:") {
		t.Errorf("groups: %v", err)
	}
}

func TestWatchesWithOnlyFormBatchesDespiteRanks(t *testing.T) {
	e := openMarket(t, 3, 4)
	for where, shared := range map[string]bool{"rank(indicator_1) > 1": true, "indicator_1 > 1": false} {
		scope, err := e.Tracker().Scope(&protocol.Screen{Topic: marketTopic, Where: where, Only: []string{"a"}})
		if err != nil || scope.Shared != shared || !scope.Separable {
			t.Errorf("%s: %+v, %v", where, scope, err)
		}
	}
}
