package engine_test

import (
	"errors"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// localizing is a target that takes the steps of a node.
type localizing struct{ *target }

func (l localizing) Apply(w *protocol.Write) (index uint64, err error) {
	local := w
	if err = l.Check(w); err == nil {
		local, err = l.Localize(w)
	}
	if err != nil {
		return l.Applied(), err
	}
	index, err = l.target.Apply(local)
	w.Removed = local.Removed
	return index, err
}

func TestZonesAnswerAsTheOracle(t *testing.T) {
	for name, open := range map[string]func(engine.Options) oracletest.Target{
		"evicted": func(o engine.Options) oracletest.Target {
			evicting := forgetting["no history on the heap"]
			evicting.Clock = o.Clock
			return localizing{bounded(evicting)().(*target)}
		},
		"on shards": func(o engine.Options) oracletest.Target {
			return layout{shards: 2, split: allSplit, options: o, chunks: true}.open()
		},
		"watched": func(o engine.Options) oracletest.Target {
			return layout{shards: 1, split: allSplit, options: o, chunks: true}.watched()
		},
	} {
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				oracletest.CheckZones(t, func(c *oracletest.Clock) oracletest.Target { return open(engine.Options{Clock: c}) })
			})
		})
	}
}

func mustDate(text string) int64 {
	seconds, err := times.Date(text)
	if err != nil {
		panic(err)
	}
	return seconds
}

func zoning(table, zone string) *protocol.Write {
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: table, Cadence: protocol.CadenceDay, MarketZone: zone, Indicators: []protocol.Indicator{{ID: "close"}}},
	}}}
}

func quoteDeclared(table, subject, declared string) *protocol.Write {
	return &protocol.Write{Put: &protocol.Put{Table: table, Reports: []protocol.Report{
		{Subject: subject, ReportDate: mustDate("2024-01-08"), DeclareDate: protocol.At(mustDate(declared)), Values: []float64{1}},
	}}}
}

// Each write is prepared before another one is applied.
func TestWritesRaceWithAChangeOfZone(t *testing.T) {
	const shanghai = "Asia/Shanghai"
	morning := func() *protocol.Write { return quoteDeclared("px", "A", "2024-01-09T07:00:00+08:00") }
	for name, c := range map[string]struct {
		shards         int
		zone           string
		prepared, wins *protocol.Write
		want           error
	}{
		"a zone is set":        {1, "", morning(), zoning("px", shanghai), engine.ErrStaleSurvey},
		"the zone changes":     {2, "America/New_York", morning(), zoning("px", shanghai), engine.ErrStaleSurvey},
		"the zone is cleared":  {1, shanghai, morning(), zoning("px", "none"), engine.ErrStaleSurvey},
		"days suit any zone":   {1, "", quoteDeclared("px", "A", "2024-01-09"), zoning("px", shanghai), nil},
		"a time would move":    {1, "", zoning("px", shanghai), morning(), protocol.ErrBadRequest},
		"a time would stay":    {1, "", zoning("px", "Europe/London"), morning(), nil},
		"one shard has a time": {2, "", zoning("px", shanghai), morning(), engine.ErrStaleSurvey},
	} {
		t.Run(name, func(t *testing.T) {
			s := layout{shards: c.shards, split: allSplit}.open()
			defer s.Close()
			_, created := s.Apply(zoning("px", c.zone))
			local, err := s.shares[0].Localize(c.prepared)
			if err == nil {
				err = s.shares[0].Survey(t.Context(), local)
			}
			_, won := s.Apply(c.wins)
			if err := errors.Join(created, err, won); err != nil {
				t.Fatal(err)
			}
			for _, share := range s.shares {
				if _, err := (unchecked{share}).Apply(local); !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}
			}
		})
	}
}

// A node whose zone data lack a zone still applies the log, and says why it cannot serve the table.
func TestUnknownZoneInTheLog(t *testing.T) {
	e := open().(*target)
	defer e.Close()
	apply(t, e.Engine, zoning("px", "Mars/Tharsis"))
	apply(t, e.Engine, quoteDeclared("px", "A", "2024-01-09"))
	_, written := e.Localize(quoteDeclared("px", "A", "2024-01-09T12:00:00Z"))
	for _, err := range []error{written, e.Screen(&protocol.Screen{Table: "px"}, new(protocol.ScreenResult)),
		e.Engine.Query(&protocol.Get{Table: "px", Subject: "A"}, new(protocol.Result))} {
		if !errors.Is(err, protocol.ErrUnsupported) {
			t.Errorf("got %v", err)
		}
	}
}

// B joins a topic on 10 January. Formulas, also of another table, follow the query's own table.
func TestTodayTurnsAtLocalMidnight(t *testing.T) {
	var now oracletest.Clock
	now.Store(mustDate("2024-01-09T12:00:00Z"))
	e := bounded(engine.Options{Clock: &now})().(*target)
	defer e.Close()
	e.IndexAll()
	joining := func(key, day string) protocol.SubjectUpdate {
		return protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Name: "in", Topics: []string{"index"}},
			Set: protocol.FieldTopics | protocol.FieldName, Effective: protocol.At(mustDate(day))}
	}
	apply(t, e.Engine, &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{joining("A", "2020"), joining("B", "2024-01-10")}}})
	for _, table := range [][2]string{{"utc", ""}, {"cn", "Asia/Shanghai"}, {"us", "America/New_York"}} {
		w := zoning(table[0], table[1])
		w.Tables.Tables[0].Formulas = []protocol.Formula{{ID: "place", Expression: "rank(close)", Topic: "index"},
			{ID: "ranked", Expression: "coalesce(utc.place, 0)"}, {ID: "named", Expression: `name = "in"`}, {ID: "age", Expression: "days(report_date, at) - 1"}}
		apply(t, e.Engine, w)
		apply(t, e.Engine, quoteDeclared(table[0], "B", "2024-01-08"))
	}
	e.Tracker().Take()
	for _, step := range []struct {
		now, want       string
		turned, differs bool
	}{
		{"2024-01-09T15:59:59Z", "[0 0 0]", false, false},
		{"2024-01-09T16:00:00Z", "[1 0 0]", true, true},
		{"2024-01-10T00:00:00Z", "[1 1 0]", true, true},
		{"2024-01-10T04:59:59Z", "[1 1 0]", false, true},
		{"2024-01-10T05:00:00Z", "[1 1 1]", true, false},
	} {
		now.Store(mustDate(step.now))
		for _, id := range []string{"ranked", "named", "age"} {
			var got []float64
			for _, table := range []string{"cn", "utc", "us"} {
				var r protocol.Result
				if err := e.Query(&protocol.Snapshot{View: protocol.View{Table: table, IDs: []string{id}}, Subjects: []string{"B"}}, &r); err != nil {
					t.Fatal(err)
				}
				got = append(got, r.Values...)
			}
			if fmt.Sprint(got) != step.want {
				t.Errorf("%s: %s is %v, want %s", step.now, id, got, step.want)
			}
		}
		if got := e.Tracker().Take().Everything; got != step.turned {
			t.Errorf("%s: all watches run again: %t", step.now, got)
		}
		_, kept := e.AppendDependencies(nil, &protocol.Snapshot{View: protocol.View{Table: "us", IDs: []string{"close"}}, Topic: "index"})
		if kept == step.differs || step.differs && !e.Turned() {
			t.Errorf("%s: responses are kept: %t, and bypassed: %t", step.now, kept, e.Turned())
		}
	}
}
