package engine_test

import (
	"maps"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestAnUnusedBuiltInTableIsNotDelayed(t *testing.T) {
	r := openEmptyRigOfCalendars(t, rigMonday, engine.Options{})
	builtIn, err := conf.LoadCatalog("")
	if err != nil {
		t.Fatal(err)
	}
	for _, table := range builtIn {
		r.define(table)
	}
	r.define(protocol.Table{Name: "px"})
	r.write(&protocol.Write{Feed: &protocol.FeedWrite{Name: "companies", Cursor: "1"}})
	want := map[string]bool{"finance": false, "table2": false, "table3": false, "px": true}
	expect := func(when string) {
		t.Helper()
		r.now += 3600 // so that every feed has stopped
		got := map[string]bool{}
		for _, d := range r.Feeds().Delays {
			got[d.Table] = d.Stale.IsStale()
		}
		if !maps.Equal(got, want) {
			t.Errorf("%s: the verdicts are %v, want %v", when, got, want)
		}
	}
	expect("at first")

	report := protocol.Report{Subject: "a", ReportDate: rigMonday, Values: []float64{1}}
	r.write(&protocol.Write{Put: &protocol.Put{Table: "finance", IDs: []string{"assets"}, Reports: []protocol.Report{report}}})
	want["finance"] = true
	expect("with a report")

	r.write(&protocol.Write{Feed: &protocol.FeedWrite{Name: "empty", Cursor: "1", Put: protocol.Put{Table: "table2"}}})
	want["table2"] = true
	expect("with a feed")

	r.define(protocol.Table{Name: "table3", Calendars: []protocol.Calendar{{Name: "all", Zone: "UTC"}}})
	want["table3"] = true
	expect("with a calendar")
}
