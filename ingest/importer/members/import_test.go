package members

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// node is an engine that takes imports.
type node struct {
	t           *testing.T
	engine      *engine.Engine
	id          protocol.ImportID // of the last import
	writes      int               // of the last import
	beforeWrite func()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newNode(t *testing.T) *node {
	st, err := store.Open("db", store.Options{FS: vfs.NewMem()})
	must(t, err)
	t.Cleanup(func() { st.Close() })
	e, err := engine.Open(st, engine.Options{NoSync: true})
	must(t, err)
	return &node{t: t, engine: e, beforeWrite: func() {}}
}

func (n *node) write(m protocol.WriteMessage) error {
	outcomes, err := n.engine.Apply(n.engine.Applied()+1, []*protocol.Write{protocol.WriteOf(m)})
	must(n.t, err)
	return outcomes[0]
}

func (n *node) update(u protocol.SubjectUpdate) {
	must(n.t, n.write(&protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}))
}

func (n *node) undo(id protocol.ImportID) {
	must(n.t, n.write(&protocol.Remove{Kind: protocol.RemoveImport, Import: id, Undo: true}))
}

func (n *node) list(q protocol.ListSubjects) (l protocol.SubjectList) {
	q.Limit = protocol.MaxLimit
	must(n.t, n.engine.Subjects(&q, &l))
	return l
}

// dump returns all that is stored of the subjects.
func (n *node) dump() string {
	l := n.list(protocol.ListSubjects{History: true})
	text := fmt.Sprintln(l.History)
	for _, s := range l.Subjects {
		text += fmt.Sprintln(*s)
	}
	return text
}

func (n *node) load(csv string, o Options) (Summary, error) {
	mapping, err := dataset.ReadMembersMapping("", nil, dataset.MemberDays{})
	must(n.t, err)
	in := dataset.NewInput(strings.NewReader(csv))
	src, err := dataset.NewCSV(in, dataset.SourceOptions{Mapping: mapping})
	must(n.t, err)
	list, err := Read(n.t.Context(), src.(*dataset.MemberRows), nil, 0, func(row *dataset.RowError) { n.t.Error(row) })
	must(n.t, err)
	n.id[0]++
	n.writes = 0
	o.Subjects = func(_ context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
		return n.engine.Subjects(q, l)
	}
	o.Put = func(_ context.Context, w *protocol.PutSubjects) error {
		n.writes++
		n.beforeWrite()
		w.Import = n.id
		return n.write(w)
	}
	return Import(n.t.Context(), list, o)
}

// dayAt returns a day. The first days are in the past, and the others in the future.
func dayAt(n int) int64 { return int64(n) * 2_000 * protocol.SecondsPerDay }

func TestAConcurrentWriteIsKept(t *testing.T) {
	n := newNode(t)
	n.beforeWrite = func() {
		if n.writes == 1 {
			n.update(protocol.SubjectUpdate{Subject: protocol.Subject{Key: "B", Topics: []string{"other"}}, Set: protocol.FieldTopics})
		}
	}
	_, err := n.load("subject,topic\nA,large\nB,large\n", Options{})
	must(t, err)
	if l := n.list(protocol.ListSubjects{}); fmt.Sprint(l.Subjects[0].Topics, l.Subjects[1].Topics) != "[large] [large other]" {
		t.Error(n.dump())
	}

	n.beforeWrite = func() {
		n.update(protocol.SubjectUpdate{Subject: protocol.Subject{Key: "B", Topics: []string{fmt.Sprint(n.writes)}}, Set: protocol.FieldTopics})
	}
	if _, err := n.load("subject,topic\nB,tech\n", Options{}); !errors.Is(err, protocol.ErrCursorMismatch) {
		t.Errorf("under constant writes: %v", err)
	}
}

func TestLimitsAreCheckedBeforeAnyWrite(t *testing.T) {
	rows := func(count int, row func(int) string) string {
		text := "subject,topic,tag.k,from,to\nA,x,,,\n"
		for i := range count {
			text += "B," + row(i) + "\n"
		}
		return text
	}
	oneDay := func(i int) string {
		from := int64(2*i+1) * protocol.SecondsPerDay
		return "x,," + times.Format(from) + "," + times.Format(from+protocol.SecondsPerDay)
	}
	n := newNode(t)
	for want, csv := range map[string]string{
		"1026 dated versions": rows(513, oneDay),
		"1025 topics":         rows(1025, func(i int) string { return fmt.Sprintf("t%d,,,", i) }),
		"1025 tags":           rows(1025, func(i int) string { return fmt.Sprintf(",t%d,,", i) }),
	} {
		if _, err := n.load(csv, Options{}); !errors.Is(err, importer.ErrLimit) || !strings.Contains(err.Error(), want) || n.writes > 0 {
			t.Errorf("%d writes and %v, want none and %s", n.writes, err, want)
		}
	}

	// A node takes only 224 versions in one write of a subject that has 800.
	_, err := n.load(rows(400, oneDay), Options{})
	must(t, err)
	before := n.dump()
	_, err = n.load("subject,topic\nB,always\n", Options{})
	must(t, err)
	if got := strings.Count(n.dump(), "always"); got != 802 || n.writes != 4 {
		t.Errorf("%d lists have the topic after %d writes", got, n.writes)
	}
	if n.undo(n.id); n.dump() != before {
		t.Error("the undo has not restored the versions")
	}
}

func TestManySubjectsTakeSeveralPagesAndWrites(t *testing.T) {
	n := newNode(t)
	for _, topic := range []string{"x", "y"} {
		csv := []byte("subject,topic\n")
		for i := range 5_000 {
			csv = fmt.Appendf(csv, "s%d,%s\n", i, topic)
		}
		if sum, err := n.load(string(csv), Options{}); err != nil || sum.New != 5_000 || n.writes != 2 {
			t.Fatalf("%+v after %d writes: %v", sum, n.writes, err)
		}
	}
	if got := len(n.list(protocol.ListSubjects{Topic: "x"}).Subjects); got != 5_000 {
		t.Errorf("%d members are left", got)
	}
}
