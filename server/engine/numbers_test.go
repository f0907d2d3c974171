package engine_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// numbering returns the numbers of all subjects, in the order of their keys.
func numbering(t testing.TB, x *target) string {
	t.Helper()
	var l protocol.SubjectList
	if err := x.Subjects(&protocol.ListSubjects{Numbered: true, Limit: protocol.All}, &l); err != nil {
		t.Fatal(err)
	}
	text := protocol.EpochText(l.Numbers.Epoch())
	for i, s := range l.Subjects {
		text += fmt.Sprintf(" %s=%d", s.Key, l.Numbers.At(i))
	}
	return text
}

// numberedWrites are entries in which subjects come, go, come again and get other names.
func numberedWrites() []*protocol.Write {
	report := func(keys ...string) *protocol.Write {
		p := &protocol.Put{}
		for _, key := range keys {
			p.Reports = append(p.Reports, protocol.Report{Subject: key, ReportDate: 1, Type: "0409", Values: []float64{float64(len(key))}})
		}
		return &protocol.Write{Put: p}
	}
	remove := func(keys ...string) *protocol.Write {
		return &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: keys}}
	}
	table := protocol.Table{Number: 1, Name: "finance", DefaultReportType: "0409", Indicators: []protocol.Indicator{{ID: "a"}}}
	return []*protocol.Write{
		{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}, report("z", "m", "a"), remove("m"), report("m", "k"),
		{Rename: &protocol.Rename{From: "z", To: "b"}}, remove("k", "a"), report("z", "a long key of a subject longer than 16 bytes"),
		{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: protocol.NewSubject("new")}}}},
	}
}

// Nodes get the same log in other pieces, and begin anew at other moments, after which their chunks
// have the subjects in another order.
func TestSubjectsHaveTheNumbersOfTheLogOnEveryNode(t *testing.T) {
	nodes := []*target{open().(*target), open().(*target), open().(*target)}
	first := nodes[0]
	if err := first.store.Identify(strings.Repeat("5a", 16), first.store.NodeID()); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes[1:] {
		if err := n.store.Identify(first.store.ClusterID(), n.store.NodeID()); err != nil {
			t.Fatal(err)
		}
	}
	for i, w := range numberedWrites() {
		for j, n := range nodes {
			if outcomes, err := n.Engine.Apply(uint64(i+1), []*protocol.Write{w}); err != nil || outcomes[0] != nil {
				t.Fatal(err, outcomes)
			}
			if j > 0 && i%j == 0 {
				if err := n.Reopen(); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	const want = "5a5a5a5a5a5a5a5a a long key of a subject longer than 16 bytes=8 b=6 m=4 new=9 z=7"
	for i, n := range nodes {
		if got := numbering(t, n); got != want {
			t.Errorf("node %d: %s, want %s", i, got, want)
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestUnknownNumbersAreErrorsAndNeverOtherSubjects(t *testing.T) {
	x := open().(*target)
	defer x.Close()
	for i, w := range numberedWrites() {
		if _, err := x.Engine.Apply(uint64(i+1), []*protocol.Write{w}); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(epoch uint64, numbers ...uint32) error {
		q := protocol.Snapshot{View: protocol.View{IDs: []string{"a"}, Numbers: protocol.AppendEpoch(nil, epoch)}}
		for _, n := range numbers {
			q.Numbers = protocol.AppendNumber(q.Numbers, n)
		}
		return x.Query(&q, &protocol.Result{})
	}
	if err := ask(x.Epoch(), 6, 7); err != nil {
		t.Error(err)
	}
	for name, err := range map[string]error{
		"of a deleted subject": ask(x.Epoch(), 6, 3), "of a renamed subject": ask(x.Epoch(), 1), "no number": ask(x.Epoch(), 0),
		"not given yet": ask(x.Epoch(), 10), "out of all ranges": ask(x.Epoch(), 1<<32-1), "their epoch differs": ask(x.Epoch()+1, 6), "of no epoch": ask(0, 6),
	} {
		var e *protocol.Error
		if !errors.As(err, &e) || e.Code != protocol.CodeUnknownNumber || e.Detail != protocol.EpochText(x.Epoch()) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := ask(x.Epoch()); !errors.Is(err, protocol.ErrBadRequest) {
		t.Errorf("no subject: %v", err)
	}
	numbers := protocol.AppendNumber(protocol.AppendEpoch(nil, x.Epoch()), 6)
	view := protocol.View{IDs: []string{"a"}, Numbers: numbers}
	for _, q := range []protocol.Query{&protocol.Snapshot{View: view, Subjects: []string{"b"}}, &protocol.Period{View: view, Subjects: []string{"b"}},
		&protocol.Snapshot{View: view, Topic: "t"}, &protocol.SelectSnapshot{View: view, Selection: protocol.Selection{Kind: "k", Topic: "t"}}} {
		if err := x.Query(q, &protocol.Result{}); !errors.Is(err, protocol.ErrBadRequest) {
			t.Errorf("%T that names subjects too: %v", q, err)
		}
	}
}

func TestAPreparedQueryByNumberEndsWithItsSubjects(t *testing.T) {
	x := open().(*target)
	defer x.Close()
	writes := numberedWrites()
	for i, w := range writes {
		if _, err := x.Engine.Apply(uint64(i+1), []*protocol.Write{w}); err != nil {
			t.Fatal(err)
		}
	}
	q := &protocol.Snapshot{View: protocol.View{IDs: []string{"a"}, With: protocol.WithNumbers}, Subjects: []string{"z", "b"}}
	var r protocol.Result
	if err := x.Query(q, &r); err != nil {
		t.Fatal(err)
	}
	p := prepare(t, x.Engine, &protocol.Snapshot{View: protocol.View{IDs: []string{"a"}, Numbers: append(protocol.Numbers(nil), r.Numbers...)}})
	if keys, _ := shown(t, p); len(keys) != 2 || keys[0] != "b" {
		t.Errorf("it shows %v", keys)
	}
	gone := &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: []string{"b"}}}
	if _, err := x.Engine.Apply(uint64(len(writes)+1), []*protocol.Write{gone}); err != nil {
		t.Fatal(err)
	}
	if err := p.Execute(&protocol.Change{}, &r); !errors.Is(err, protocol.ErrUnknownNumber) {
		t.Errorf("without one of them: %v", err)
	}
}

// Data of a program that knew no numbers get them by an entry of the log.
func TestARenumberingNumbersDataThatHadNone(t *testing.T) {
	nodes := []*target{open().(*target), open().(*target)}
	for i, w := range numberedWrites() {
		for _, n := range nodes {
			if _, err := n.Engine.Apply(uint64(i+1), []*protocol.Write{w}); err != nil {
				t.Fatal(err)
			}
		}
	}
	last := uint64(len(numberedWrites()) + 1)
	b := nodes[0].store.NewBatch() // as that program commits
	if err := errors.Join(b.Commit(last, true), b.Close(), nodes[0].Reopen()); err != nil {
		t.Fatal(err)
	}
	if nodes[0].Epoch() != 0 || !strings.HasPrefix(numbering(t, nodes[0]), " a long key of a subject longer than 16 bytes=0 b=0") {
		t.Errorf("it still has %s", numbering(t, nodes[0]))
	}
	anew := &protocol.Write{Subjects: protocol.Renumbering()}
	for _, n := range nodes {
		if outcomes, err := n.Engine.Apply(last+1, []*protocol.Write{anew}); err != nil || outcomes[0] != nil {
			t.Fatal(err, outcomes)
		}
	}
	want := protocol.EpochText(anew.Subjects.Renumbers()) + " a long key of a subject longer than 16 bytes=1 b=2 m=3 new=4 z=5"
	for i, n := range nodes {
		if err := n.Reopen(); err != nil {
			t.Fatal(err)
		}
		if got := numbering(t, n); got != want {
			t.Errorf("node %d: %s, want %s", i, got, want)
		}
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}
}

// numbered asks by number what lists subjects that all have one.
type numbered struct{ *target }

func (n numbered) Query(q protocol.Query, r *protocol.Result) error {
	v := q.Asked()
	_, keys := q.Scope()
	if v == nil || len(keys) == 0 {
		return n.target.Query(q, r)
	}
	with := v.With
	v.With |= protocol.WithNumbers
	err := n.target.Query(q, r)
	v.With = with
	if err != nil {
		return err
	}
	if r.Numbers.Len() != len(keys) {
		return fmt.Errorf("%d numbers for %d subjects", r.Numbers.Len(), len(keys))
	}
	for i, key := range keys {
		if r.Numbers.At(i) == 0 {
			if len(r.Subjects) > 0 && r.Subjects[0].Key == key {
				return fmt.Errorf("%q is answered and has no number", key)
			}
			r.With &^= protocol.WithNumbers
			return nil
		}
	}
	numbers := append(protocol.Numbers(nil), r.Numbers...)
	switch q := q.(type) {
	case *protocol.Snapshot:
		own := *q
		own.Subjects, own.Numbers = nil, numbers
		return n.target.Query(&own, r)
	case *protocol.Period:
		own := *q
		own.Subjects, own.Numbers = nil, numbers
		return n.target.Query(&own, r)
	case *protocol.Recent:
		own := *q
		own.Subjects, own.Numbers = nil, numbers
		return n.target.Query(&own, r)
	}
	return fmt.Errorf("%T lists subjects", q)
}

func TestQueriesByNumberAreAnsweredAsTheOracle(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		oracletest.Check(t, func() oracletest.Target { return numbered{open().(*target)} })
	})
}
