package e2e_test

import (
	"context"
	"math/rand/v2"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/sample/bundled"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// both imports into a node and into the model.
type both struct {
	node  oracletest.Target
	model *oracle.Model
}

func (b both) write(w *protocol.Write) error {
	w.Time = 1_500_000_000
	index, err := b.node.Apply(w)
	if err != nil {
		return err
	}
	return b.model.Apply(index, w)
}

func (b both) PutTables(_ context.Context, w *protocol.PutTables) error {
	return b.write(&protocol.Write{Tables: w})
}

func (b both) PutSubjects(_ context.Context, w *protocol.PutSubjects) error {
	for i := range w.Subjects {
		// The oracle cannot add topics. The node is new, and all rows have the same topic.
		w.Subjects[i].TopicMode = protocol.ReplaceTopics
	}
	return b.write(&protocol.Write{Subjects: w})
}

// Put writes as an import, in which a row may correct an earlier row of its report.
func (b both) Put(_ context.Context, w *protocol.Put) error {
	w.Import = protocol.ImportID{1}
	return b.write(&protocol.Write{Put: w})
}

// TestNodeAnswersRealReportsAsTheOracle loads all of us-reports over the wire and compares hundreds
// of queries about its real subjects, indicators and days.
func TestNodeAnswersRealReportsAsTheOracle(t *testing.T) {
	t.Parallel()
	node := openWired().(*wired)
	defer node.Close()
	b := both{node, oracle.New()}
	tables, err := conf.LoadCatalog("")
	if err != nil {
		t.Fatal(err)
	}
	if err := b.write(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}}); err != nil {
		t.Fatal(err)
	}
	src, err := bundled.Reports(tables[0])
	if err != nil {
		t.Fatal(err)
	}
	sum, err := importer.Import(context.Background(), src, b, importer.Options{Table: tables[0]})
	if err != nil {
		t.Fatal(err)
	}
	if sum.Rows != 31_729 || sum.Subjects != 4_540 || sum.Rejected != 0 {
		t.Fatalf("imported %+v", sum)
	}
	asker := newReportAsker(b.model)
	for i := range 400 {
		q := asker.query(i)
		if diff := oracletest.Compare(b.model, node, q); diff != "" {
			t.Fatalf("query %d\n  %s\nis answered differently:\n%.2000s", i, oracletest.Describe(q), diff)
		}
	}
}

// reportAsker makes queries about what us-reports holds.
type reportAsker struct {
	rnd  *rand.Rand
	keys []string
	ids  []string
}

func newReportAsker(m *oracle.Model) *reportAsker {
	a := &reportAsker{rnd: rand.New(rand.NewPCG(20, 17)), ids: []string{"operating_revenue", "operating_income",
		"parent_holder_net_profit", "eps_basic", "assets", "cash", "1001", "1002"}}
	var l protocol.SubjectList
	for after := ""; ; after = a.keys[len(a.keys)-1] {
		m.Subjects(&protocol.ListSubjects{After: after, Limit: protocol.MaxLimit}, &l)
		for _, s := range l.Subjects {
			a.keys = append(a.keys, s.Key)
		}
		if len(l.Subjects) < protocol.MaxLimit {
			return a
		}
	}
}

// subjects returns n random keys. For 0 it returns nil, which selects all subjects.
func (r *reportAsker) subjects(n int) (out []string) {
	for range n {
		out = append(out, r.keys[r.rnd.IntN(len(r.keys))])
	}
	return out
}

// day returns a day in 2013 to 2017.
func (r *reportAsker) day() protocol.Instant {
	return protocol.At((15_706 + r.rnd.Int64N(5*365)) * protocol.SecondsPerDay)
}

func (r *reportAsker) view() protocol.View {
	v := protocol.View{With: protocol.With(r.rnd.IntN(4))}
	for range 1 + r.rnd.IntN(5) {
		v.IDs = append(v.IDs, r.ids[r.rnd.IntN(len(r.ids))])
	}
	if types := [][]string{nil, nil, {"annual"}, {"quarter"}, {"quarter", "annual"}}; r.rnd.IntN(2) == 0 {
		v.ReportTypes = types[r.rnd.IntN(len(types))]
	}
	if r.rnd.IntN(3) == 0 {
		v.KnownAt = r.day()
	}
	return v
}

func (r *reportAsker) ranking() protocol.Ranking {
	k := protocol.Ranking{Order: protocol.Order(r.rnd.IntN(2)), Offset: r.rnd.IntN(60), Limit: 1 + r.rnd.IntN(50)}
	if r.rnd.IntN(4) > 0 {
		k.Field = append(r.ids, protocol.ReportDateField)[r.rnd.IntN(len(r.ids)+1)]
	}
	return k
}

func (r *reportAsker) span() (between protocol.Range) {
	if r.rnd.IntN(2) == 0 {
		between.From = r.day()
		between.To = protocol.At(between.From.Seconds + r.rnd.Int64N(700)*protocol.SecondsPerDay)
	}
	return between
}

func (r *reportAsker) query(i int) oracletest.Query {
	switch i % 6 {
	case 0:
		q := &protocol.Snapshot{View: r.view(), Ranking: r.ranking(), Subjects: r.subjects(1 + r.rnd.IntN(120)), Range: r.span()}
		if r.rnd.IntN(2) == 0 {
			q.Timestamp = r.day()
		}
		return q
	case 1:
		q := &protocol.Snapshot{View: r.view(), Ranking: r.ranking(), Topic: "us_listed"}
		q.Offset = r.rnd.IntN(5_000)
		return q
	case 2:
		return &protocol.Period{View: r.view(), Subjects: r.subjects(1 + r.rnd.IntN(20)), Range: r.span()}
	case 3:
		return &protocol.Recent{View: r.view(), Subjects: r.subjects(1 + r.rnd.IntN(3)), Limit: r.rnd.IntN(12)}
	case 4:
		return &protocol.Search{Subjects: r.subjects(r.rnd.IntN(30)), Range: r.span(), Offset: r.rnd.IntN(10), Limit: r.rnd.IntN(20)}
	}
	return &protocol.Get{Subject: r.subjects(1)[0]}
}
