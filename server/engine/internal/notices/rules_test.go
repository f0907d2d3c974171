package notices_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model/modeltest"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// noCache serves queries that are not cached, on a table that ends on the given day.
type noCache struct {
	notices.Cache
	newest int64
}

func (n noCache) NewestDay(int) int64 { return n.newest }

// market has, on 2024-04-30, two reports that are not declared yet, an annual report, an old
// report, and an estimate.
func market(t *testing.T) *model.Root {
	return modeltest.Root(t, []protocol.Subject{{Key: "a"}, {Key: "b"}, {Key: "c"}, {Key: "d"}, {Key: "e"}, {Key: "f"}}, modeltest.Table{
		Table: protocol.Table{Name: "t", Series: "Q:3m, K:12m", Indicators: []protocol.Indicator{{ID: "sales"}}},
		Reports: []string{
			"a 2024-03-31 2024-04-20 Q 1",
			"b 2024-03-31 2024-05-10 Q 1",
			"c 2024-03-31 2024-05-11 Q 1",
			"d 2023-12-31 2024-02-20 K 1",
			"e 2021-12-31 2022-02-20 Q 1",
			"f 2024-03-31 2024-04-01 estimate 1",
		},
	})
}

// inspect runs the first round of a query that compares the sales of some subjects on 2024-04-30.
func inspect(t *testing.T, q notices.Query, subjects ...uint32) *notices.Audit {
	q.At, q.Now = modeltest.Time(t, "2024-04-30"), modeltest.Time(t, "2025-01-01").Seconds
	q.Today = q.Now
	q.Usages = []expr.Usage{{Compared: expr.Matches, Spans: []expr.SpanUsage{{Name: "sales", Kind: expr.Flow, Scope: expr.Matches}}}}
	q.Cache = noCache{newest: pit.DayOf(modeltest.Time(t, "2024-03-31").Seconds)}
	r, a := new(pit.Reader), new(notices.Audit)
	r.Start(t.Context(), market(t), new(series.Reader), nil)
	r.MoveTo(asof.OfRanking(r.Root.Catalog(), 0, q.At, protocol.Instant{}, asof.Clock{Now: q.Now, Today: q.Today}))
	for scope := range a.Subjects {
		a.Subjects[scope] = subjects
	}
	a.Begin(r, q)
	a.Inspect()
	return a
}

func finish(a *notices.Audit) []protocol.Notice {
	a.FollowUp()
	return a.Describe()
}

func summary(all []protocol.Notice) string {
	var parts []string
	for _, n := range all {
		parts = append(parts, fmt.Sprint(n.Code, " ", n.Count))
	}
	return strings.Join(parts, ", ")
}

func TestRulesApplyInTheirOrder(t *testing.T) {
	for _, c := range []struct {
		query    notices.Query
		subjects []uint32
		want     string
	}{
		{notices.Query{}, []uint32{0}, ""},
		{notices.Query{Ranking: true}, []uint32{0, 1, 2, 3, 4, 5}, "mixed_spans 1, mixed_types 1, look_ahead 2"},
		{notices.Query{}, []uint32{0, 1, 2, 4}, ""},
		{notices.Query{BeforeFresh: []uint32{3, 4}}, nil, "stale 2"},
	} {
		if got := summary(finish(inspect(t, c.query, c.subjects...))); got != c.want {
			t.Errorf("subjects %v: got %q, want %q", c.subjects, got, c.want)
		}
	}
}

func TestShardsFindWhatOneNodeFinds(t *testing.T) {
	q, all := notices.Query{Ranking: true}, []uint32{0, 1, 2, 3, 4, 5}
	want := finish(inspect(t, q, all...))
	for cut := range len(all) + 1 {
		lead, other := inspect(t, q, all[:cut]...), inspect(t, q, all[cut:]...)
		merged := partial.Value(lead.FirstRound).Merge(partial.Value(other.FirstRound).Encode())
		shared := partial.Value(other.FirstRound).Replace(partial.Value(lead.FirstRound).Encode())
		lead.FollowUp()
		other.FollowUp()
		collected := partial.Value(lead.SecondRound).Merge(partial.Value(other.SecondRound).Encode())
		if err := errors.Join(merged, shared, collected); err != nil {
			t.Fatal(err)
		}
		if got := lead.Describe(); !slices.Equal(got, want) {
			t.Errorf("divided at %d: got %v, want %v", cut, got, want)
		}
	}
}

func TestARankingByDayNamesTheNewestDayOfANotice(t *testing.T) {
	day := func(date string, types ...string) (reports []pit.Current) {
		for i, name := range types {
			typ, _ := market(t).FindType(name)
			reports = append(reports, pit.Current{Number: uint32(i), Report: series.ID{Date: modeltest.Time(t, date).Seconds, Type: typ}.Report()})
		}
		return reports
	}
	days := [][]pit.Current{day("2024-03-31", "Q", "Q"), day("2023-12-31", "Q", "K"), day("2022-12-31", "Q", "K")}
	got := finish(inspect(t, notices.Query{Ranking: true, Days: days}))
	if summary(got) != "mixed_spans 1" || !strings.HasPrefix(got[0].Message, "on 2023-12-31, ") {
		t.Errorf("got %v", got)
	}
}
