package watchtest_test

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// firstDay is noon of 2090-01-01, later than the dated attributes of most random writes.
const firstDay = 43_830*protocol.SecondsPerDay + 12*3600

// savedName is the saved screen that a plan redefines.
const savedName = "watched"

type action int

const (
	write    action = iota
	redefine        // the saved screen
	newDay
	kill
	freeze
	drain
	settle // wait until all watchers that read have the newest page
)

type step struct {
	action action
	write  *protocol.Write
	saved  protocol.Screen
	node   int
}

// plan is a random history, with the queries that are watched during it.
type plan struct {
	setup   []step // before the watches begin
	steps   []step
	queries []protocol.Message
}

func columns(names ...string) (all []protocol.ScreenColumn) {
	for _, name := range names {
		all = append(all, protocol.ScreenColumn{Of: name})
	}
	return all
}

// definitions of the saved screen use no indicator, so that they prevent no change of the catalog.
var definitions = []protocol.Screen{
	{Columns: columns("year", "category"), Sort: []protocol.ScreenKey{{Of: "report_date"}}, Limit: 3},
	{Columns: columns("year", "category"), Sort: []protocol.ScreenKey{{Of: "category"}}, Limit: 4},
	{Columns: columns("topic"), Where: `category != "fund"`},
}

// sensitive are queries that most writes of a plan change.
func sensitive(w *oracletest.World) []protocol.Message {
	income := []protocol.ScreenKey{{Of: "operating_income"}}
	return []protocol.Message{
		&protocol.Screen{Columns: columns("operating_income", "assets"), Sort: income, Limit: 3},
		&protocol.Screen{Where: `category = "stock"`, Columns: columns("net_profit"), Sort: income, Limit: 5},
		&protocol.Screen{Columns: columns("operating_income"), Sort: income, TopPer: protocol.TopPer{By: `tag("concept")`, Limit: 2}},
		&protocol.Snapshot{View: protocol.View{IDs: []string{"operating_income"}, With: protocol.WithSubjects | protocol.WithReports},
			Subjects: w.Keys, Ranking: protocol.Ranking{Limit: 4}},
		&protocol.Screen{Saved: savedName},
	}
}

var plans = rapid.Custom(func(t *rapid.T) *plan {
	w := oracletest.RandomWorld().Draw(t, "world")
	w.Tagged, w.Crowd, w.Deep = true, min(w.Crowd, 30), min(w.Deep, 40)
	p := &plan{queries: sensitive(w)}
	for range 5 {
		p.queries = append(p.queries, w.RandomWatch(t))
	}
	for _, setup := range w.WatchSetup(t) {
		p.setup = append(p.setup, step{write: setup})
	}
	p.setup = append(p.setup, step{action: redefine, saved: definitions[0]})
	// The first hidden subject opens a version gate, which needs all nodes to be up.
	p.setup = append(p.setup, step{write: protocol.WriteOf(&protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{hidden.Update("sample")}})})
	today := int64(firstDay)
	for _, a := range rapid.Permutation([]action{kill, freeze, drain, newDay, newDay, redefine, redefine}).Draw(t, "actions") {
		if a == newDay {
			today += protocol.SecondsPerDay
			p.steps = append(p.steps, step{write: categories(t, w, today)})
		}
		p.steps = append(p.steps, step{action: a, node: rapid.IntRange(0, 2).Draw(t, "node"),
			saved: rapid.SampledFrom(definitions).Draw(t, "definition")})
		for range rapid.IntRange(2, 6).Draw(t, "writes") {
			p.steps = append(p.steps, step{write: w.RandomWrite(t)}, step{write: incomes(t, w)})
		}
		if a == freeze || rapid.Bool().Draw(t, "settle") {
			p.steps = append(p.steps, step{action: settle})
		}
	}
	return p
})

// incomes reorders the subjects.
func incomes(t *rapid.T, w *oracletest.World) *protocol.Write {
	p := &protocol.Put{IDs: []string{"operating_income"}}
	for _, key := range rapid.SliceOfN(rapid.SampledFrom(w.Keys), 1, 3).Draw(t, "subjects") {
		p.Reports = append(p.Reports, protocol.Report{Subject: key, ReportDate: 19_813 * protocol.SecondsPerDay,
			Values: []float64{float64(rapid.IntRange(-5, 50).Draw(t, "income"))}})
	}
	return &protocol.Write{Put: p}
}

// categories gives the subjects other categories from a day on.
func categories(t *rapid.T, w *oracletest.World, day int64) *protocol.Write {
	p := &protocol.PutSubjects{}
	for _, key := range slices.Compact(slices.Sorted(slices.Values(w.Keys))) {
		category := rapid.SampledFrom([]string{"fund", "stock", "bond"}).Draw(t, "category")
		p.Subjects = append(p.Subjects, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Category: category},
			Set: protocol.FieldCategory, Effective: protocol.At(protocol.DayStart(day))})
	}
	return &protocol.Write{Subjects: p}
}
