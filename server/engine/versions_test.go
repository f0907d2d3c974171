package engine_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// rememberer answers as it did before while nothing has changed that the answer depends on, as a
// cache does.
type rememberer struct {
	*target
	known map[string]memory
	hits  *int
}

type memory struct {
	result protocol.Result
	on     []engine.Dependency
	since  uint64
}

func openRememberer(setUp func(r *rememberer)) func() oracletest.Target {
	return func() oracletest.Target {
		r := &rememberer{target: open().(*target), known: map[string]memory{}, hits: new(int)}
		setUp(r)
		return r
	}
}

// Reopen forgets everything: versions begin anew.
func (r *rememberer) Reopen() error {
	clear(r.known)
	return r.target.Reopen()
}

// answer asks only if the answer is not known or may be another one by now.
func (r *rememberer) answer(q protocol.Query, out *protocol.Result, ask func() error) error {
	key := oracletest.Describe(q)
	applied := r.Applied()
	if known, ok := r.known[key]; ok && r.Unchanged(known.on, known.since) {
		*r.hits++
		*out = clone(&known.result)
		out.Applied = applied
		return nil
	}
	if err := ask(); err != nil {
		return err
	}
	on, known := r.AppendDependencies(nil, q)
	if !known {
		return nil
	}
	r.known[key] = memory{clone(out), on, applied}
	return nil
}

func clone(r *protocol.Result) protocol.Result {
	c := *r
	c.IDs, c.Subjects, c.Heads = slices.Clone(r.IDs), slices.Clone(r.Subjects), slices.Clone(r.Heads)
	c.Groups, c.Stamps, c.Values = slices.Clone(r.Groups), slices.Clone(r.Stamps), slices.Clone(r.Values)
	return c
}

func (r *rememberer) Query(q protocol.Query, out *protocol.Result) error {
	return r.answer(q, out, func() error { return r.target.Query(q, out) })
}

// dependencies returns what the answer to a query of a topic, or else of subjects, depends on.
func dependencies(e *engine.Engine, topic string, subjects ...string) []engine.Dependency {
	on, _ := e.AppendDependencies(nil, &protocol.Snapshot{Topic: topic, Subjects: subjects})
	return on
}

func TestVersionsShowWhichAnswersStillHold(t *testing.T) {
	t.Parallel()
	hits := 0
	rapid.Check(t, func(t *rapid.T) {
		oracletest.Check(t, openRememberer(func(r *rememberer) { r.hits = &hits }))
	})
	if hits < histories() && histories() >= 30 { // of fewer histories the number depends on chance
		t.Errorf("only %d answers were remembered: this says little", hits)
	}
}

// Each kind of change moves the version of what it changes, so that an answer from before no longer
// counts, and no other.
func TestVersionsMoveWithEveryChange(t *testing.T) {
	put := &protocol.Write{Put: &protocol.Put{Reports: []protocol.Report{{Subject: marketKey(1), ReportDate: 5, Values: make([]float64, 6)}}}}
	update := func(key string, set protocol.SubjectField, s protocol.Subject) *protocol.Write {
		s.Key = key
		return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: s, Set: set}}}}
	}
	removal := func(key string) *protocol.Write {
		return &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: []string{key}}}
	}
	renaming := &protocol.Write{Rename: &protocol.Rename{From: marketKey(1), To: "33:renamed"}}
	topics := func(list ...string) protocol.Subject { return protocol.Subject{Topics: list} }
	cases := []struct {
		name    string
		write   *protocol.Write
		topic   string
		subject string
	}{
		{"reports of a subject", put, "", marketKey(1)},
		{"reports in a topic", put, marketTopic, ""},
		{"no more reports", &protocol.Write{Delete: &protocol.Delete{Subjects: []string{marketKey(1)}}}, "", marketKey(1)},
		{"a name", update(marketKey(1), protocol.FieldName, protocol.Subject{Name: "new"}), "", marketKey(1)},
		{"a subject that comes to exist", update("33:new", protocol.FieldName, protocol.Subject{Name: "new"}), "", "33:new"},
		{"a name in a topic", update(marketKey(1), protocol.FieldName, protocol.Subject{Name: "new"}), marketTopic, ""},
		{"a subject leaves a topic", update(marketKey(1), protocol.FieldTopics, topics("other")), marketTopic, ""},
		{"a subject joins a topic", update("33:new", protocol.FieldTopics, topics(marketTopic)), marketTopic, ""},
		{"some reports go", &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "1",
			Subjects: []string{marketKey(1)}, Undeclared: true}}, "", marketKey(1)},
		{"a subject goes", removal(marketKey(1)), "", marketKey(1)},
		{"a subject goes from a topic", removal(marketKey(1)), marketTopic, ""},
		{"a subject gets another key", renaming, "", marketKey(1)},
		{"another key comes to exist", renaming, "", "33:renamed"},
		{"an indicator goes", &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveIndicator, Table: "1",
			Indicator: "indicator_2"}}, "", "nobody"},
		{"the catalog grows", &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "more"}}}}, "", "nobody"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			e := openMarket(t, 3, 1)
			on := dependencies(e, c.topic, c.subject)
			stranger := dependencies(e, "", "a stranger")[1:]
			before := e.Applied()
			apply(t, e, c.write)
			if e.Unchanged(on, before) {
				t.Error("nothing it depends on has changed")
			}
			if !e.Unchanged(stranger, before) {
				t.Error("a stranger has changed too")
			}
		})
	}
}

// All reports of a table that go move every version at once, without a walk over the subjects.
func TestVersionsAllMoveWithTheReportsOfAWholeTable(t *testing.T) {
	e := openMarket(t, 3, 1)
	on := dependencies(e, marketTopic)
	before := e.Applied()
	apply(t, e, &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "1"}})
	if e.Unchanged(on, before) {
		t.Error("nothing in the topic has changed")
	}
}

// Each part of what an answer depends on, left out, leaves an old answer standing.
func TestVersionsAreAllNeeded(t *testing.T) {
	report := func(key string) *protocol.Write {
		return &protocol.Write{Put: &protocol.Put{Reports: []protocol.Report{
			{Subject: key, ReportDate: protocol.SecondsPerDay, Values: []float64{1, 2, 3, 4, 5, 6}}}}}
	}
	renamed := &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "finance",
		Indicators: []protocol.Indicator{{ID: "indicator_7"}}}}}}
	subjects := []string{marketKey(0), marketKey(1)}
	for _, c := range []struct {
		name  string
		part  int // of the dependencies
		ids   []string
		topic string
		write *protocol.Write
	}{
		{"the catalog", 0, []string{"indicator_7"}, "", renamed},
		{"the first subject", 1, []string{"indicator_1"}, "", report(subjects[0])},
		{"the last subject", 2, []string{"indicator_1"}, "", report(subjects[1])},
		{"the topic", 1, []string{"indicator_1"}, marketTopic, report(subjects[1])},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := openMarket(t, 3, 1)
			q := &protocol.Snapshot{View: protocol.View{IDs: c.ids}, Topic: c.topic}
			if c.topic == "" {
				q.Subjects = subjects
			}
			answer := func() string {
				var r protocol.Result
				err := e.Query(q, &r)
				r.Applied = 0
				return fmt.Sprint(err, r.AppendTo(nil))
			}
			on, _ := e.AppendDependencies(nil, q)
			before, applied := answer(), e.Applied()
			apply(t, e, c.write)
			if answer() == before {
				t.Fatal("the answer is the same: the change says nothing")
			}
			if e.Unchanged(on, applied) {
				t.Error("the old answer stands")
			}
			if !e.Unchanged(slices.Delete(slices.Clone(on), c.part, c.part+1), applied) {
				t.Error("another dependency has moved too: this one is not needed")
			}
		})
	}
}

func TestVersionsAreSavedAndLoadedAtOneIndexOnly(t *testing.T) {
	e := openMarket(t, 20, 2)
	topic := dependencies(e, marketTopic)
	first, second := dependencies(e, "", marketKey(1)), dependencies(e, "", marketKey(2))
	start := e.Applied()
	put := func(i int) {
		apply(t, e, &protocol.Write{Put: &protocol.Put{Reports: []protocol.Report{{Subject: marketKey(i), ReportDate: 5, Values: make([]float64, 6)}}}})
	}
	put(1)
	var saved bytes.Buffer
	if at, err := e.SaveVersions(&saved); err != nil || at != e.Applied() {
		t.Fatalf("saved at %d: %v", at, err)
	}
	text := saved.Bytes()
	put(2)
	if err := e.LoadVersions(bytes.NewReader(text)); !errors.Is(err, engine.ErrVersions) {
		t.Errorf("versions of an earlier index: error is %v, want ErrVersions", err)
	}
	for _, on := range [][]engine.Dependency{topic, first, second} {
		if e.Unchanged(on, start) {
			t.Error("a change was lost")
		}
	}
	for at := 0; at < len(text); at += 1 + len(text)/50 {
		bad := slices.Clone(text)
		bad[at] ^= 1
		if err := e.LoadVersions(bytes.NewReader(bad)); !errors.Is(err, engine.ErrVersions) {
			t.Errorf("damaged at byte %d: error is %v, want ErrVersions", at, err)
		}
		if err := e.LoadVersions(bytes.NewReader(text[:at])); !errors.Is(err, engine.ErrVersions) {
			t.Errorf("cut at byte %d: error is %v, want ErrVersions", at, err)
		}
	}
	saved.Reset()
	if _, err := e.SaveVersions(&saved); err != nil {
		t.Fatal(err)
	}
	if err := e.LoadVersions(&saved); err != nil {
		t.Fatal(err)
	}
	if e.Unchanged(second, start) || !e.Unchanged(second, e.Applied()) {
		t.Error("the loaded versions are not those that were saved")
	}
}
