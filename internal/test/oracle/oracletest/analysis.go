package oracletest

import (
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Analyst is a Target that answers what is built on screens too. The mutants are none, so that
// their histories stay as they are.
type Analyst interface {
	Groups(q *protocol.Groups, l *protocol.GroupList) error
	Explain(q *protocol.Explain, e *protocol.Explanation) error
	Backtest(q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error
}

// moves gives every second key another pool, category and tag from a day on, so that the universe
// of then is not that of today.
func (w *World) moves() *protocol.Write {
	p := &protocol.PutSubjects{}
	for i, key := range w.Keys {
		if i%2 == 0 {
			u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Effective: protocol.At(day("2024-01-15")),
				Set: protocol.FieldTopics | protocol.FieldTags | protocol.FieldCategory}
			u.Category, u.Topics, u.Tags = "fund", topics[1:2], []protocol.Tag{{Kind: tagKinds[0], Text: tagTexts[1]}}
			p.Subjects = append(p.Subjects, u)
		}
	}
	return &protocol.Write{Time: 5, Subjects: p}
}

// groupPhrases are columns of groups, written as screenPhrases are.
var groupPhrases = []string{"count()", "count(I)", "median(I)", "max(I)", "min(O)", "sum(sign(I))", "count(I) / count()", `if(count() > 2, "many", "few")`,
	"max(year)", "max(yoy(I))"}

// analysis draws a question that only an Analyst is asked.
func (w *World) analysis(t *rapid.T) Query {
	screen := w.screen(t)
	screen.Today = sometimes(t, "universe of today")
	switch rapid.IntRange(0, 8).Draw(t, "analysis") {
	case 0:
		return screen
	case 1:
		q := w.values(t)
		q.At = moment(t, "at")
		return q
	case 2:
		return &protocol.Explain{Screen: *screen, Subject: pick(t, "subject", append(w.Keys[:len(w.Keys):len(w.Keys)], unknownKeys[0]))}
	case 3, 4:
		return w.backtest(t, screen)
	case 5, 6:
		return w.conditional(t)
	}
	q := &protocol.Groups{Screen: *screen, By: pick(t, "by", []string{`tag("concept")`, `tag("concept")`, `tag("industry")`, "category", "status"})}
	q.Columns, q.Sort, q.TopPer = nil, nil, protocol.TopPer{}
	for _, as := range []string{"first", "次"}[:rapid.IntRange(0, 2).Draw(t, "columns")] {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: as, Of: w.fill(t, pick(t, "figure", groupPhrases), q.Table, 0)})
	}
	for range rapid.IntRange(0, 2).Draw(t, "keys") {
		key := protocol.ScreenKey{Of: w.fill(t, pick(t, "figure", groupPhrases), q.Table, 0), Order: pick(t, "order", []protocol.Order{0, 1})}
		q.Sort = append(q.Sort, key)
	}
	if rarely(t, "odd groups") {
		q.By = pick(t, "odd by", []string{"", "name", `tag("mood")`, "category status"})
	}
	return q
}

// backtest draws the dates of a back-test, and what is known at each; few are refused.
func (w *World) backtest(t *rapid.T, screen *protocol.Screen) *protocol.Backtest {
	q := &protocol.Backtest{Screen: *screen, Known: pick(t, "known", []protocol.Knowledge{1, 2, 2, 3, 0}), Dates: some(t, "dates", moments, 1, 4)}
	if q.At = (protocol.Instant{}); rarely(t, "at beside dates") {
		q.At = protocol.At(moments[0])
	}
	if rarely(t, "odd known") {
		q.Known = 4
	}
	if q.Known == protocol.KnownAtDate {
		q.Lag = pick(t, "lag", []int{0, 0, 30, -1, 200, protocol.MaxLag + 1})
	}
	return q
}

// conditional draws a ranking with a condition.
func (w *World) conditional(t *rapid.T) Query {
	view := w.view(t)
	rank, where := ranking(t, view.Table), w.expression(t, 'C', view.Table, 2)
	switch rapid.IntRange(0, 3).Draw(t, "ranking") {
	case 0:
		return &protocol.SelectSnapshot{Selection: w.selection(t), View: view, Ranking: rank, Timestamp: moment(t, "timestamp"), Range: span(t), Where: where}
	case 1:
		return &protocol.SelectPeriod{Selection: w.selection(t), View: view, Ranking: rank, Range: span(t), Where: where}
	}
	q := &protocol.Snapshot{View: view, Ranking: rank, Timestamp: moment(t, "timestamp"), Range: span(t), Where: where}
	w.subjectsOrTopic(t, q)
	return q
}
