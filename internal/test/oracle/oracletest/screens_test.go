package oracletest

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// onScreen returns a hook that changes screens.
func onScreen(change func(q *protocol.Screen)) func(Query) {
	return func(q Query) {
		if screen, ok := q.(*protocol.Screen); ok {
			change(screen)
		}
	}
}

// rewriting returns a hook that changes the text of every expression.
func rewriting(pairs ...string) func(Query) {
	r := strings.NewReplacer(pairs...)
	return onScreen(func(q *protocol.Screen) {
		q.Where = r.Replace(q.Where)
		for i := range q.Columns {
			q.Columns[i].Of = r.Replace(q.Columns[i].Of)
		}
		for i := range q.Sort {
			q.Sort[i].Of = r.Replace(q.Sort[i].Of)
		}
	})
}

// screenMutants each break one rule of docs/reference/queries.md or docs/reference/expressions.md.
var screenMutants = []mutant{
	{name: "a screen looks ahead by a day", query: onScreen(func(q *protocol.Screen) {
		if q.At.Given && q.At.Seconds < protocol.MaxTime-protocol.SecondsPerDay {
			q.At.Seconds += protocol.SecondsPerDay
		}
	})},
	{name: "a screen knows what was declared later", query: onScreen(func(q *protocol.Screen) { q.KnownAt = protocol.Instant{} })},
	{name: "the universe is everybody", query: onScreen(func(q *protocol.Screen) {
		if q.Topic == topics[1] {
			q.Topic = ""
		}
	})},
	{name: "what is unknown passes", query: onScreen(func(q *protocol.Screen) {
		if q.Where != "" {
			q.Where = "coalesce(" + q.Where + ", 1 = 1)"
		}
	})},
	{name: "missing sorts first when descending", query: onScreen(func(q *protocol.Screen) {
		if len(q.Sort) > 0 && q.Sort[0].Order == protocol.Descending {
			missing := protocol.ScreenKey{Of: "if((" + q.Sort[0].Of + ") is missing, 1, 0)"}
			q.Sort = append([]protocol.ScreenKey{missing}, q.Sort...)
		}
	})},
	{name: "ties come in descending order of their keys", query: onScreen(func(q *protocol.Screen) {
		q.Sort = append(q.Sort, protocol.ScreenKey{Of: "subject"})
	})},
	{name: "top_per keeps one more of each group", query: onScreen(func(q *protocol.Screen) {
		if q.TopPer.Limit > 0 {
			q.TopPer.Limit++
		}
	})},
	{name: "a year ago is a quarter ago", query: rewriting("yoy(", "qoq(", ", 1y)", ", 1q)")},
	{name: "a window asks for all its values", query: rewriting("4q, 1)", "4q)", "3q, 1)", "3q)", "5q, 2)", "5q)")},
	{name: "reports of other tables may have any age", query: rewriting(" within 400d", "", " within 2q", "", " within 1y", "")},
	{name: "the total is what top_per leaves", screen: func(_ *protocol.Screen, r *protocol.ScreenResult) { r.Total = r.Kept }},
	{name: "a missing number is zero", screen: func(_ *protocol.Screen, r *protocol.ScreenResult) {
		for i := range r.Columns {
			for row, v := range r.Columns[i].Numbers {
				if v != v {
					r.Columns[i].Numbers[row] = 0
				}
			}
		}
	}},
	{name: "the universe counts who has no report", screen: func(q *protocol.Screen, r *protocol.ScreenResult) {
		r.Universe = max(r.Universe, len(q.Subjects))
	}},
}

func TestScreenMutantsAreCaught(t *testing.T) {
	for _, m := range screenMutants {
		testCaught(t, m.name, func(t *rapid.T) string { return RunScreens(t, m.open()) })
	}
}

func TestScreensOfTheOracleAgreeWithThemselves(t *testing.T) {
	run := rapid.Custom(func(t *rapid.T) string { return RunScreens(t, mutant{}.open()) })
	for seed := range 10 {
		if failure := run.Example(seed); failure != "" {
			t.Fatal(failure)
		}
	}
}
