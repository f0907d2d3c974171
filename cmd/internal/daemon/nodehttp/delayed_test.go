package nodehttp

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestEveryReadNamesTheCauseOfADelay(t *testing.T) {
	s := openScreener(t)
	h := s.handler(&Backend{Node: s.Node}, unlimited, unlimited)
	define := func(table protocol.Table) {
		_, err := s.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}})
		s.must(err)
	}
	define(protocol.Table{Name: "finance", Formulas: []protocol.Formula{{ID: "price", Expression: "px.close"}}})
	chart := protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "close"}}}
	define(protocol.Table{Name: "px", Screens: []protocol.SavedScreen{{Name: "chart", Screen: chart}}})
	const list = `{"table":"px","ids":"close","subjects":"33:1"}`
	reads := map[string][]screenRequest{
		"prices": {
			{path: "/kamaitachi/api/data/v1/snapshot", body: list}, {path: "/kamaitachi/api/data/v1/period", body: list},
			{path: "/api/v1/snapshot/recent", body: list}, {path: "/api/v2/snapshot", body: list}, {"/api/v2/snapshot", list, "Accept", "text/csv"},
			{path: "/api/v2/screen", body: savedRequest.body}, {path: "/api/v2/groups", body: `{"table":"px","by":"close"}`},
			{path: "/api/v2/explain", body: `{"table":"px","where":"close > 0","subject":"33:1"}`},
			{path: "/api/v2/panel", body: `{"table":"px","columns":["close"]}`}, {path: "/api/v2/export?table=px"}, {savedPath, "", "If-None-Match", "*"},
			{path: "/api/v2/history", body: `{"saved":"chart","subject":"33:1"}`},
		},
		"filings": {{path: "/api/v2/snapshot", body: `{"table":"finance","ids":"price","subjects":"33:1"}`}},
		"ann":     {savedRequest, {path: savedPath}},
	}
	expect := func(cause string, caller string, r screenRequest) {
		t.Helper()
		for range 3 { // the last response may come from the cache
			got := s.send(h, caller, r)
			_, named, _ := strings.Cut(got, "Kamaitachi-Delayed: ")
			if named, _, _ = strings.Cut(named, "; since="); named != cause || got[0] > '3' || strings.Contains(got, "X-Kamaitachi-Stale") {
				t.Errorf("%s %s: want the cause %q, got %.500s", r.path, r.body, cause, got)
			}
			inBody := strings.HasPrefix(r.path, "/api/v2/") && got[0] == '2' && strings.Contains(got, "application/json")
			if strings.Contains(got, `"stale":{"code":"`+cause) != (inBody && cause != "") {
				t.Errorf("%s %s: the body is wrong about the cause %q: %.900s", r.path, r.body, cause, got)
			}
		}
	}
	expectAll := func(cause string) {
		t.Helper()
		before := s.hits()
		for caller, requests := range reads {
			for _, r := range requests {
				expect(cause, caller, r)
			}
		}
		expect("", "filings", screenRequest{path: "/api/v2/snapshot", body: `{"table":"finance","ids":"a","subjects":"33:1"}`})
		if s.hits() == before {
			t.Errorf("no response with the cause %q came from the cache", cause)
		}
	}
	define(protocol.Table{Name: "px", Calendars: []protocol.Calendar{{Name: "tokyo", Zone: "UTC", Weekdays: "mon-sun", Every: "10s"}}})
	expectAll("")

	s.ahead.Add(11) // no write ends the cached responses
	s.must(s.Engine().JudgeCalendars(t.Context()))
	expectAll(protocol.NoticeDataLate)
	expect("", "prices", screenRequest{path: screenPath, body: `{"saved":"top","at":"2020-01-02"}`})
	if got := s.send(h, "ann", savedRequest); !strings.Contains(got, `"code":"data_late"`) || strings.Contains(got, "tokyo") {
		t.Errorf("an end user gets the code of the notice, and no calendar: %s", got)
	}

	s.tick(1)
	s.must(s.Engine().JudgeCalendars(t.Context())) // the write yields to a judgment that is under way
	expectAll("")
	s.ahead.Add(4 * protocol.DefaultFeedInterval)
	expectAll(protocol.NoticeFeedStopped)
}

// A subject may be unknown only because its feed has stopped.
func TestAnUnknownSubjectNamesTheCauseOfADelay(t *testing.T) {
	s := openScreener(t)
	h := s.handler(&Backend{Node: s.Node}, unlimited, unlimited)
	s.tick(1)
	for _, stopped := range []bool{false, true} {
		for _, path := range []string{"/api/v2/history", "/api/v2/explain"} {
			r := screenRequest{path: path, body: `{"saved":"top","subject":"new"}`}
			if got := s.send(h, "prices", r); !strings.HasPrefix(got, "404") || strings.Contains(got, "Kamaitachi-Delayed: feed_stopped") != stopped {
				t.Errorf("%s, with stopped = %t: %s", path, stopped, got)
			}
			if got := s.send(h, "filings", r); strings.Contains(got, "Kamaitachi-Delayed") {
				t.Errorf("%s tells a user about a table that it may not read: %s", path, got)
			}
		}
		s.ahead.Add(4 * protocol.DefaultFeedInterval)
	}
}
