package oracletest

import (
	"cmp"
	"slices"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// WatchSetup returns the writes after which most of RandomWatch's queries have rows.
func (w *World) WatchSetup(t *rapid.T) []*protocol.Write {
	return append(w.Setup(), measured(t), w.quarters("finance", 0), w.quarters("macro", 3))
}

// RandomWatch draws a screen or ranking at the newest moment. Some are invalid.
func (w *World) RandomWatch(t *rapid.T) protocol.Message {
	view := w.view(t)
	view.KnownAt = protocol.Instant{}
	switch rapid.IntRange(0, 3).Draw(t, "watched") {
	case 0:
		q := &protocol.Snapshot{View: view, Ranking: ranking(t, view.Table), Fresh: freshOfRanking(t)}
		w.subjectsOrTopic(t, q)
		return q
	case 1:
		return &protocol.SelectSnapshot{Selection: w.selection(t), View: view, Ranking: ranking(t, view.Table), Fresh: freshOfRanking(t)}
	}
	q := w.screen(t)
	q.At, q.KnownAt = protocol.Instant{}, protocol.Instant{}
	if rapid.Bool().Draw(t, "filtered") {
		q.Only = rapid.SliceOfN(rapid.SampledFrom(w.Keys), 1, 6).Draw(t, "only")
	}
	if rapid.Bool().Draw(t, "own filters") {
		addFilters(t, q)
	}
	return q
}

// randomFilters are for the columns that screen gives no name.
var randomFilters = map[string][]protocol.ScreenFilter{
	"report_date": {{From: "2020-01-01"}, {From: "1990-01-01", To: "2023-12-31"}},
	"name":        {{Contains: "A"}},
	"1001":        {{Min: protocol.Some(1.0)}, {Min: protocol.Some(-5.0), Max: protocol.Some(20.0)}},
	"year":        {{Max: protocol.Some(2023.0)}},
}

// addFilters filters and selects some columns of a screen.
func addFilters(t *rapid.T, q *protocol.Screen) {
	for _, c := range slices.Backward(q.Columns) {
		name := cmp.Or(c.As, c.Of)
		if rapid.Bool().Draw(t, "selected") {
			q.Select = append(q.Select, name)
		}
		if filters := randomFilters[name]; filters != nil && rapid.Bool().Draw(t, "filtered") {
			f := pick(t, "filter", filters)
			f.Column = name
			q.Filters = append(q.Filters, f)
		}
	}
}

// ComparePage tells how the page of a watch, or the error that ended it, differs from the model's
// result of its query. It returns "" if they agree.
func ComparePage(model *oracle.Model, query protocol.Message, page *protocol.ScreenResult, err error) string {
	ranking, ok := query.(protocol.Query)
	if !ok {
		return Compare(model, givenPage{model, page, err}, query)
	}
	var r protocol.Result
	if want := model.Query(ranking, &r); want != nil || err != nil {
		return oracle.DiffErrors(want, err)
	}
	want := protocol.RankingPage(&r)
	want.Applied = page.Applied
	return oracle.DiffScreens(want, page)
}

// givenPage responds to every screen with one page or error.
type givenPage struct {
	*oracle.Model
	page *protocol.ScreenResult
	err  error
}

func (g givenPage) Screen(_ *protocol.Screen, r *protocol.ScreenResult) error {
	if g.err == nil {
		*r = *g.page
		r.Applied = g.Applied()
	}
	return g.err
}
