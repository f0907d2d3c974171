package engine_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

var recordTranscript = flag.Bool("record-transcript", false, "write the transcript of a new version of the messages between shards")

// conversation is the two byte streams of one session. How calls divide them depends on timing.
type conversation struct {
	session        uint64
	sent, received []byte
	pending        []byte // left out unless a response follows: the end of the query may overtake it
}

// tap is the link to the other of two shards. It records all sessions.
type tap struct {
	to *target

	mu            sync.Mutex
	conversations []*conversation
}

func (*tap) Readers(int) []string { return []string{"other"} }

func (t *tap) Call(ctx context.Context, _ string, q *protocol.ShardCall, r *protocol.ShardReply) error {
	err := t.to.ServeShard(ctx, q, r)
	t.mu.Lock()
	defer t.mu.Unlock()
	if q.Sequence == 0 && !q.End {
		t.conversations = append(t.conversations, &conversation{session: q.Session})
	}
	for _, c := range t.conversations {
		if c.session != q.Session {
			continue
		}
		if c.pending = append(c.pending, q.Data...); len(r.Data) > 0 && r.State != protocol.ShardDeclines {
			c.sent, c.received, c.pending = append(c.sent, c.pending...), append(c.received, r.Data...), nil
		}
	}
	return err
}

// take returns the conversations since the last call.
func (t *tap) take() (all []*conversation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all, t.conversations = t.conversations, nil
	slices.SortFunc(all, func(a, b *conversation) int { return bytes.Compare(a.sent, b.sent) }) // they may run concurrently
	return all
}

type shardMessage struct{ step, body []byte }

func messagesOf(stream []byte) (all []shardMessage) {
	for len(stream) > 0 {
		size, n := binary.Uvarint(stream)
		message := stream[n:][:size]
		all, stream = append(all, shardMessage{message[1:][:message[0]], message[1+message[0]:]}), stream[n+len(message):]
	}
	return all
}

// drain returns the messages since the last call: direction, step and body.
func (t *tap) drain() string {
	var b strings.Builder
	for _, c := range t.take() {
		for i, stream := range [][]byte{c.sent, c.received} {
			for _, m := range messagesOf(stream) {
				fmt.Fprintf(&b, "%c %s:%x\n", "><"[i], m.step, m.body)
			}
		}
	}
	return b.String()
}

// transcriptMarket returns two shards with the split tables finance and px, and data that raises
// every notice. Shard 0 reaches the other through the tap.
func transcriptMarket(t testing.TB) (*sharded, *tap) {
	t.Helper()
	s := layout{shards: 2, split: allSplit, racing: true}.open()
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, e := range s.shares {
		e.SetClock(func() time.Time { return time.Unix(splitDay(30), 0) })
	}
	tables := []protocol.Table{
		{Name: "finance", Series: "quarter:3m, annual:12m", Indicators: []protocol.Indicator{{ID: "eps", Kind: protocol.MeasureFlow}}},
		{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}},
			Formulas: []protocol.Formula{{ID: "place", Expression: "rank(close)"}}},
	}
	subjects, finance, px := &protocol.PutSubjects{}, &protocol.Put{Table: "finance"}, &protocol.Put{Table: "px", Import: protocol.ImportID{1}}
	for i := range 8 {
		key := splitKey(i)
		subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Set: protocol.FieldName | protocol.FieldTopics | protocol.FieldTags,
			Subject: protocol.Subject{Key: key, Name: fmt.Sprint("n", i%3), Topics: []string{"all"}, Tags: []protocol.Tag{{Kind: "g", Text: fmt.Sprint(i % 3)}}}})
		for _, typ := range []string{[]string{"annual", "quarter", "quarter"}[i%3], "unaudited"} {
			finance.Reports = append(finance.Reports, protocol.Report{Subject: key, Type: typ, ReportDate: splitDay(-70),
				DeclareDate: protocol.At(splitDay(-len(typ))), Values: []float64{float64(1 + i)}})
		}
		for day := range 3 {
			px.Reports = append(px.Reports, protocol.Report{Subject: key, ReportDate: splitDay(day), Values: []float64{float64(10 + i*5%8 + day)}})
		}
	}
	for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: tables}}, {Subjects: subjects}, {Put: finance}, {Put: px}} {
		if _, err := s.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	link := &tap{to: s.shares[1]}
	s.shares[0].SetShards(link)
	return s, link
}

type namedQuery struct {
	name  string
	query oracletest.Query
}

// transcriptQueries returns reads that together take every step between shards.
func transcriptQueries(s *sharded) []namedQuery {
	var own, other string
	for i := range 8 {
		if s.shares[0].OwnsKey(splitKey(i)) {
			own = splitKey(i)
		} else {
			other = splitKey(i)
		}
	}
	by := func(of string) []protocol.ScreenKey { return []protocol.ScreenKey{{Of: of}} }
	view := protocol.View{Table: "px", IDs: []string{"close"}}
	columns := []protocol.ScreenColumn{{Of: "close"}, {Of: "name"}, {Of: "report_date"}, {As: "g", Of: `tag("g")`}, {As: "high", Of: "close > 14"}}
	noticed := splitRanking("finance", "eps", 0, protocol.All)
	noticed.Notices = true
	knownLater := splitRanking("px", "close", 0, 3)
	knownLater.Where, knownLater.KnownAt = "place < 3", protocol.At(splitDay(100_000))
	return []namedQuery{
		{"ranking", splitRanking("px", "close", 0, 3)},
		{"ranking with notices", noticed},
		{"ranking by a formula of the universe", &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"place"}}, Subjects: []string{own}}},
		{"rankings by day", &protocol.SelectPeriod{View: view, Selection: protocol.Selection{Topic: "all", Kind: "g"}, Notices: true,
			Ranking: protocol.Ranking{Field: "close", Limit: 2}}},
		{"period", &protocol.Period{View: view, Subjects: []string{own, other}}},
		{"recent", &protocol.Recent{View: view, Subjects: []string{other}}},
		{"search", &protocol.Search{Table: "px", Limit: 4}},
		{"subjects", &protocol.ListSubjects{Table: "px", MinReports: 1}},
		{"screen", &protocol.Screen{Table: "px", Sort: by("close"), Columns: columns, Limit: 3}},
		{"screen of the universe", &protocol.Screen{Table: "px", Among: "close > 0", Where: `rank(close, by = tag("g")) < 3`, Sort: by("name"),
			TopPer: protocol.TopPer{By: `tag("g")`, Limit: 1}}},
		{"screen with nested ranks", &protocol.Screen{Table: "px", Where: "rank(close) < 3", Sort: by("rank(pct(close))"),
			Columns: []protocol.ScreenColumn{{As: "z", Of: "rank(close)"}}}},
		{"screen that borrows a series", &protocol.Screen{Table: "px", Where: fmt.Sprintf("close > of(%q, close)", other)}},
		{"notices of spans and years", &protocol.Screen{Table: "finance", Where: "eps > 0 or fy(eps) > 0", ReportTypes: []string{"quarter", "annual"},
			At: protocol.At(splitDay(-30)), Notices: true}},
		{"notices of types", &protocol.Screen{Table: "finance", Where: "eps > 0", KnownAt: protocol.At(splitDay(0)), Notices: true}},
		{"notice of fresh", &protocol.Screen{Table: "px", Fresh: "1d", Notices: true}},
		{"screen at many dates", &protocol.Backtest{Screen: protocol.Screen{Table: "px", Among: "close > 12", Where: "rank(close) < 3"},
			Dates: []int64{splitDay(0), splitDay(1)}, Known: protocol.KnownAtDate}},
		{"groups", &protocol.Groups{Screen: protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{As: "m", Of: "max(close)"}}}, By: `tag("g")`}},
		{"explanation", &protocol.Explain{Screen: protocol.Screen{Table: "px", Where: "rank(close) < 3", Among: "close > 0"}, Subject: other}},
		{"history of a formula of the universe", &protocol.Recent{View: protocol.View{Table: "px", IDs: []string{"place"}}, Subjects: []string{own}, Limit: 1}},
		{"notices of windows and series", &protocol.Screen{Table: "finance", Where: "sum(px.close, 1y) > ttm(eps)", Notices: true}},
		{"top_per before a list", &protocol.Screen{Table: "px", Sort: by("close"), TopPer: protocol.TopPer{By: `tag("g")`, Limit: 1}, TopPerFirst: true,
			Only: []string{own, other}}},
		{"values of permitted tables", &protocol.ListValues{Of: "tag.g", Permitted: []string{"px"}}},
		{"ranks inside a window", &protocol.Screen{Table: "px", Where: "sum(rank(close), 2d) < 6"}},
		{"notice of missing data", &protocol.Screen{Table: "px", Where: "mean(close, 5d) > 0", Notices: true}},
		{"ranking as known in the future", knownLater},
	}
}

// Nodes that speak one version must send the same bytes in the same order, or a rolling upgrade
// fails queries. If the reads differ, raise exchange.Reads. The surveys are those of release 0.2.0.
func TestMessagesBetweenShardsAreThoseOfTheirVersion(t *testing.T) {
	s, link := transcriptMarket(t)
	var got strings.Builder
	note := func(name string, err error) {
		t.Helper()
		messages := link.drain()
		if err != nil || messages == "" {
			t.Fatalf("%s: %v, with the messages %q", name, err, messages)
		}
		fmt.Fprintf(&got, "# %s\n%s", name, messages)
	}
	e := s.shares[0]
	e.FixSurveyID()
	for _, q := range transcriptQueries(s) {
		note(q.name, oracletest.Ask(e, q.query, nil).Err)
	}
	var page protocol.ScreenResult
	prepared, err := e.Engine.PrepareScreen(t.Context(), &protocol.Screen{Table: "px", Where: "close > 1"}, &page)
	if err == nil {
		err = e.ExecuteScreen(t.Context(), prepared, &protocol.ScreenChange{Numbers: []float64{15}}, &page, nil)
	}
	note("prepared screen", err)
	_, err = oracletest.PanelRows(e, panelOf("close"))
	note("panel", err)
	checkTranscript(t, fmt.Sprintf("testdata/reads-%d.txt", engine.ExchangeVersion), got.String(), *recordTranscript)
	got.Reset()
	_, err = e.AllImports(t.Context())
	note("imports", err)
	remove := &protocol.Remove{Kind: protocol.RemoveReports, Table: "px", Range: protocol.Range{To: protocol.At(splitDay(0))}}
	_, err = e.PreviewAll(t.Context(), &protocol.Write{Remove: remove})
	note("preview", err)
	apply := func(w *protocol.Write) error {
		s.turn.Store(1) // shard 0 is next
		_, err := s.Apply(w)
		return err
	}
	note("delete", apply(&protocol.Write{Remove: remove}))
	note("retention", apply(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Keep: "1y"}}}}))
	if err := s.Reopen(); err != nil { // forgets how long the other shard's series are
		t.Fatal(err)
	}
	e.SetShards(link)
	put := &protocol.Put{Table: "finance"}
	for i := range 8 {
		put.Reports = append(put.Reports, protocol.Report{Subject: splitKey(i), ReportDate: splitDay(0), Values: []float64{1}})
	}
	note("room", apply(&protocol.Write{Put: put}))

	checkTranscript(t, "testdata/surveys-1.txt", got.String(), false)
}

func checkTranscript(t *testing.T, path, got string, record bool) {
	if record {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if diff := cmp.Diff(string(want), got); err != nil || diff != "" {
		t.Errorf("%s: %v (-want +got):\n%s", path, err, diff)
	}
}
