package compare

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const listSubjects = 30

var (
	listFormulas = []protocol.Formula{
		{ID: "change", Expression: "close / ago(close, 1d) - 1"},
		{ID: "pe", Expression: "close / ttm(finance.net_profit)"},
		{ID: "of_high", Expression: "close / max(high, 250d, 1)"},
	}
	liveColumns   = []string{"close", "change", "pe", "of_high"}
	storedColumns = []string{"close", "open", "high", "low"}
)

// watchlist is a user's page: the close and three more columns, sorted by the first of those.
type watchlist struct {
	subjects, columns []string
	screen            bool // it is requested as a screen instead of a ranking
}

// newList returns a list of random subjects.
func (t *tradingNode) newList(columns []string, screen bool) watchlist {
	w := watchlist{subjects: make([]string, 0, listSubjects), columns: columns, screen: screen}
	for len(w.subjects) < listSubjects {
		if key := t.market.Keys[t.rnd.IntN(len(t.market.Keys))]; !slices.Contains(w.subjects, key) {
			w.subjects = append(w.subjects, key)
		}
	}
	return w
}

func (w watchlist) asRanking() *protocol.Snapshot {
	return &protocol.Snapshot{View: protocol.View{Table: dailyTable, IDs: w.columns}, Subjects: w.subjects,
		Ranking: protocol.Ranking{Field: w.columns[1], Limit: listSubjects}}
}

func (w watchlist) asScreen() *protocol.Screen {
	q := &protocol.Screen{Table: dailyTable, Subjects: w.subjects, Sort: []protocol.ScreenKey{{Of: w.columns[1]}}, Limit: listSubjects}
	for _, c := range w.columns {
		q.Columns = append(q.Columns, protocol.ScreenColumn{Of: c})
	}
	return q
}

// asJSON returns the name of the list's endpoint, and the fields of its body without braces.
func (w watchlist) asJSON() (endpoint, fields string) {
	fields = fmt.Sprintf(`"table":%q,"limit":%d,`, dailyTable, listSubjects)
	subjects, columns := strings.Join(w.subjects, `","`), strings.Join(w.columns, `","`)
	if w.screen {
		return "screen", fields + fmt.Sprintf(`"universe":{"subjects":["%s"]},"columns":["%s"],"sort":[{"of":%q}]`, subjects, columns, w.columns[1])
	}
	return "snapshot", fields + fmt.Sprintf(`"subjects":["%s"],"ids":["%s"],"field":%q,"order":-1`, subjects, columns, w.columns[1])
}

// page returns the cells that a list must have. They come from a screen that spells the formulas
// out, whose prices must be those of the last tick.
func (t *tradingNode) page(ctx context.Context, w watchlist) ([]string, error) {
	q := w.asScreen()
	for _, f := range listFormulas {
		if i := slices.Index(w.columns, f.ID); i >= 0 {
			q.Columns[i] = protocol.ScreenColumn{As: "spelled_" + f.ID, Of: f.Expression}
		}
	}
	q.Sort[0].Of = q.Columns[1].Of
	var r protocol.ScreenResult
	if err := t.sdk.Screen(ctx, q, &r); err != nil {
		return nil, err
	}
	if len(r.Rows) != listSubjects {
		return nil, fmt.Errorf("%w: a list has %d rows, want %d", errMismatch, len(r.Rows), listSubjects)
	}
	for _, c := range r.Columns {
		if !slices.ContainsFunc(c.Numbers, func(v float64) bool { return valueText(v) != "" }) {
			return nil, fmt.Errorf("%w: a list has no value of %s", errMismatch, c.Name)
		}
	}
	for i, row := range r.Rows {
		if got, want := r.Columns[0].Numbers[i], t.shownClose(w, row.Subject); got != want {
			return nil, fmt.Errorf("%w: the close of %s is %v, want %v", errMismatch, row.Subject, got, want)
		}
	}
	return pageCells(&r), nil
}

// expectPage returns an error unless got are the current cells of a list.
func (t *tradingNode) expectPage(ctx context.Context, w watchlist, got []string) error {
	want, err := t.page(ctx, w)
	if err != nil {
		return err
	}
	return equalRows(got, want)
}

// pageCells returns the subject and the values of each row.
func pageCells(r *protocol.ScreenResult) (all []string) {
	for i, row := range r.Rows {
		all = append(all, row.Subject)
		for _, c := range r.Columns {
			all = append(all, valueText(c.Numbers[i]))
		}
	}
	return all
}

// jsonRow is a row of a ranking, screen or watch over HTTP.
type jsonRow struct {
	Subject struct{ Subject string }
	Data    map[string]json.Number
}

// cells is pageCells for rows of the list in JSON.
func (w watchlist) cells(rows []jsonRow) (all []string) {
	for _, row := range rows {
		all = append(all, row.Subject.Subject)
		for _, c := range w.columns {
			all = append(all, row.Data[c].String())
		}
	}
	return all
}
