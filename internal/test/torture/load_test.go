package torture

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	writers     = 4
	owned       = 6 // subjects of each writer
	writePause  = 8 * time.Millisecond
	readPause   = 6 * time.Millisecond
	rarePause   = 60 * time.Millisecond // of readers in long rounds: each answer is judged
	oneTry      = 2 * time.Second       // for one attempt of a write
	market      = "market"              // the topic of all subjects of writers
	outskirts   = "outskirts"           // a topic that some of them have at times
	backwater   = "backwater "          // and the writer's number: topics in which little changes, so that answers stay in caches
	tagKind     = "mood"
	daySeconds  = 86_400
	firstReport = 1_703_980_800 // 2023-12-31
)

// days are the dates of reports.
var days = [...]int64{firstReport, firstReport - 91*daySeconds, firstReport - 182*daySeconds, firstReport - 273*daySeconds,
	firstReport - 365*daySeconds}

func subjectKey(writer, i int) string { return fmt.Sprintf("33:%d%05d", writer+1, i) }

// outcomeUnknown reports whether a failed write may have been carried out, as the SDK documents it.
func outcomeUnknown(err error) bool {
	var e *client.Error
	if !errors.As(err, &e) || e.Unsent {
		return false
	}
	return e.Stage == client.StageWrite || e.Stage == client.StageRead || errors.Is(err, protocol.ErrUnknownOutcome)
}

// expected reports whether an error means that the caller should try again later.
func expected(err error) bool {
	var refused *protocol.Error
	if !errors.As(err, &refused) {
		return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, client.ErrConnLost) ||
			errors.Is(err, client.ErrUnreachable) || errors.Is(err, client.ErrCircuitOpen)
	}
	return refused.Code.Retryable() || refused.Code == protocol.CodeUnknownOutcome || refused.Code == protocol.CodeNotMaster ||
		refused.Code == protocol.CodeDeadline || refused.Code == protocol.CodeDiskFull
}

// writer is a client that writes its own subjects, one write at a time.
type writer struct {
	number int
	sdk    *client.Client
	ledger *ledger
	rng    *rand.Rand
	origin protocol.Origin // of the latest write
	value  float64         // the latest one; each value is written once
	last   uint64          // index of the latest write
	again  int             // number of repeated attempts
	done   []sent          // the latest acknowledged writes, at most remembered
	pause  time.Duration   // between writes
	late   int             // number of repeats of acknowledged writes
}

// sent is a write that was acknowledged.
type sent struct {
	write  *protocol.Write
	origin protocol.Origin
	index  uint64
}

// remembered is a little less than the number of writes of a client that every node remembers.
const remembered = 900

func newWriter(number int, sdk *client.Client, l *ledger, rng *rand.Rand) *writer {
	w := &writer{number: number, sdk: sdk, ledger: l, rng: rng, pause: writePause, value: float64(number+1) * 1e9}
	w.origin.Client = protocol.ClientID{byte(number + 1), byte(rng.Uint32())}
	return w
}

// run writes until ctx ends.
func (w *writer) run(ctx context.Context, t testing.TB) {
	for ctx.Err() == nil {
		if len(w.done) > 0 && w.rng.IntN(12) == 0 {
			w.repeat(t, w.done[w.rng.IntN(len(w.done))])
		} else {
			w.write(t, w.draw())
		}
		time.Sleep(w.pause)
	}
}

// repeat sends an acknowledged write again, like a client that did not get the answer. It must get
// the same answer and change nothing; the oracle does not apply it, and would notice.
func (w *writer) repeat(t testing.TB, old sent) {
	index, err := w.send(old.write, old.origin)
	switch {
	case err == nil && index != old.index:
		t.Errorf("writer %d: write %d, sent once more, is acknowledged at index %d; it was carried out at %d", w.number,
			old.origin.Sequence, index, old.index)
	case err == nil:
		w.late++
	case !expected(err):
		t.Errorf("writer %d: a write that is sent once more: %v", w.number, err)
	}
}

// write sends a write until it is acknowledged. Every attempt has the same origin, so that the
// write is carried out once.
func (w *writer) write(t testing.TB, one *protocol.Write) {
	w.origin.Sequence++
	giveUp := time.Now().Add(2 * clustertest.Timeout)
	for {
		index, err := w.send(one, w.origin)
		switch {
		case err == nil && index <= w.last:
			t.Errorf("writer %d: a write is acknowledged at index %d, the one before it was at %d", w.number, index, w.last)
			fallthrough
		case err == nil:
			w.last = index
			w.ledger.acknowledged(index, one)
			w.done = append(w.done[max(0, len(w.done)+1-remembered):], sent{one, w.origin, index})
			return
		case !expected(err):
			t.Errorf("writer %d: %v", w.number, err)
			return
		case time.Now().After(giveUp):
			t.Errorf("writer %d: not acknowledged within %v: %v", w.number, 2*clustertest.Timeout, err)
			return
		}
		w.again++
		time.Sleep(writePause)
	}
}

// send makes one attempt; the SDK may retry it.
func (w *writer) send(one *protocol.Write, origin protocol.Origin) (uint64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), oneTry)
	defer cancel()
	switch {
	case one.Put != nil:
		one.Put.Origin = origin
		return w.sdk.Put(ctx, one.Put)
	case one.Delete != nil:
		one.Delete.Origin = origin
		return w.sdk.Delete(ctx, one.Delete)
	}
	one.Subjects.Origin = origin
	return w.sdk.PutSubjects(ctx, one.Subjects)
}

// Subjects of a writer besides the owned ones: one stays in its backwater, one leaves it at times.
const (
	resident = owned
	commuter = owned + 1
)

// setup returns the writes that create the writer's subjects, each with a report.
func (w *writer) setup() []*protocol.Write {
	subjects, put := &protocol.PutSubjects{}, &protocol.Put{IDs: []string{"1001"}}
	for i := range owned {
		u := protocol.SubjectUpdate{Subject: protocol.NewSubject(subjectKey(w.number, i)), Set: protocol.FieldTopics | protocol.FieldTags}
		u.Topics, u.Tags = []string{market, outskirts}, []protocol.Tag{{Kind: tagKind, Text: "merry"}}
		subjects.Subjects = append(subjects.Subjects, u)
		w.value++
		put.Reports = append(put.Reports, protocol.Report{Subject: u.Key, ReportDate: days[0], Values: []float64{w.value}})
	}
	for _, key := range []string{subjectKey(w.number, resident), subjectKey(w.number, commuter)} {
		u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Set: protocol.FieldTopics}
		u.Topics = []string{fmt.Sprint(backwater, w.number)}
		subjects.Subjects = append(subjects.Subjects, u)
		w.value++
		put.Reports = append(put.Reports, protocol.Report{Subject: key, ReportDate: days[0], Values: []float64{w.value}})
	}
	return []*protocol.Write{{Subjects: subjects}, {Put: put}}
}

// draw returns a random write of the writer's own subjects. The first subject keeps its topics and
// has reports, so that no query is about something that does not exist.
func (w *writer) draw() *protocol.Write {
	n := w.rng.IntN(owned)
	key := subjectKey(w.number, n)
	switch choice := w.rng.IntN(20); {
	case choice == 0 && n > 0:
		return &protocol.Write{Delete: &protocol.Delete{Subjects: []string{key}}}
	case choice < 4:
		u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Set: protocol.FieldTopics | protocol.FieldTags | protocol.FieldName}
		u.Name = fmt.Sprint("name ", w.origin.Sequence)
		u.Topics = []string{market}
		if n == 0 || w.rng.IntN(2) == 0 {
			u.Topics = append(u.Topics, outskirts)
		}
		u.Tags = []protocol.Tag{{Kind: tagKind, Text: []string{"merry", "sad"}[w.rng.IntN(2)]}}
		if w.rng.IntN(2) == 0 {
			u.Effective = protocol.At(days[w.rng.IntN(len(days))])
			if w.rng.IntN(3) == 0 {
				u.Set = 0 // removes the version of the day, so that there are never many
			}
		}
		return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}}
	case choice == 4 && w.rng.IntN(4) == 0:
		u := protocol.SubjectUpdate{Subject: protocol.NewSubject(subjectKey(w.number, commuter)), Set: protocol.FieldTopics}
		u.Topics = []string{[]string{fmt.Sprint(backwater, w.number), "abroad"}[w.rng.IntN(2)]}
		return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}}
	}
	p := &protocol.Put{IDs: []string{"1001", "net_profit"}}
	for range 1 + w.rng.IntN(4) {
		r := protocol.Report{Subject: subjectKey(w.number, w.rng.IntN(owned)), ReportDate: days[w.rng.IntN(len(days))]}
		// A node rejects a row without a declare date once its report has only declared versions.
		// So a declared version never comes without the other.
		w.addRow(p, r)
		if w.rng.IntN(3) == 0 {
			r.DeclareDate = protocol.At(r.ReportDate + int64(30+w.rng.IntN(3))*daySeconds)
			w.addRow(p, r)
		}
	}
	return &protocol.Write{Put: p}
}

// addRow adds a report with new values, unless it would conflict with a row of the put.
func (w *writer) addRow(p *protocol.Put, r protocol.Report) {
	same := func(other protocol.Report) bool {
		return other.Subject == r.Subject && other.ReportDate == r.ReportDate && other.DeclareDate == r.DeclareDate
	}
	if slices.ContainsFunc(p.Reports, same) {
		return
	}
	w.value++
	r.Values = []float64{w.value, -float64(int64(w.value) % 5)} // Many reports tie by the second value.
	p.Reports = append(p.Reports, r)
}

// questions are the queries of all readers. There are few, so that nodes answer them from their
// caches, and together they cover everything that writers write.
func questions() []oracletest.Query {
	view := protocol.View{IDs: []string{"1001", "net_profit"}, With: protocol.WithReports | protocol.WithSubjects}
	plain := protocol.View{IDs: []string{"1001"}}
	all := oracletest.Query(&protocol.ListSubjects{Topic: market, Limit: protocol.MaxLimit})
	list := []oracletest.Query{
		all,
		&protocol.ListSubjects{Topic: outskirts, Limit: protocol.MaxLimit},
		&protocol.ListValues{Of: protocol.TagPrefix + tagKind, Topic: outskirts},
		&protocol.Snapshot{View: plain, Topic: market, Ranking: protocol.Ranking{Limit: 5}},
		&protocol.Snapshot{View: view, Topic: outskirts, Ranking: protocol.Ranking{Order: protocol.Ascending, Field: "net_profit"}},
		&protocol.Snapshot{View: plain, Topic: market, Timestamp: protocol.At(days[2])},
		&protocol.SelectSnapshot{View: view, Selection: protocol.Selection{Kind: tagKind, Topic: market, Keyword: "merry"}},
		&protocol.SelectPeriod{View: plain, Selection: protocol.Selection{Kind: tagKind, Topic: market, Keyword: "a"}},
		&protocol.Screen{Topic: market, Where: "yoy(net_profit) > 0 or pct(net_profit) < 0.5", Columns: []protocol.ScreenColumn{{Of: "net_profit"}}},
		&protocol.Screen{Topic: outskirts, At: protocol.At(days[1]), Columns: []protocol.ScreenColumn{{Of: "1001"}, {Of: "net_profit"}},
			Sort: []protocol.ScreenKey{{Of: "net_profit", Order: protocol.Descending}}, Limit: 7},
		&protocol.Screen{Where: "net_profit < 0 and 1001 > 0", TopPer: protocol.TopPer{By: "tag(\"" + tagKind + "\")", Limit: 2},
			Topic: market, Sort: []protocol.ScreenKey{{Of: "1001"}}},
	}
	for w := range writers {
		var keys []string
		for i := range owned {
			keys = append(keys, subjectKey(w, i))
		}
		list = append(list,
			&protocol.Snapshot{View: plain, Topic: fmt.Sprint(backwater, w)},
			&protocol.Search{Subjects: keys, Limit: protocol.MaxLimit},
			&protocol.Snapshot{View: view, Subjects: keys, Ranking: protocol.Ranking{Field: "net_profit"}},
			&protocol.Recent{View: view, Subjects: keys[:3], Limit: 2},
			&protocol.Period{View: plain, Subjects: keys[3:]},
			&protocol.Get{Subject: keys[0]},
		)
	}
	return list
}

// asker sends queries with the options of a call.
type asker struct {
	oracletest.Reader // its methods for the catalog are not used
	ctx               context.Context
	sdk               *client.Client
	how               []client.CallOption
}

func (a asker) Query(q protocol.Query, r *protocol.Result) error {
	return a.sdk.Query(a.ctx, oracletest.RankingForSDK(q), r, a.how...)
}
func (a asker) Subjects(q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return a.sdk.Subjects(a.ctx, q, l, a.how...)
}
func (a asker) Values(q *protocol.ListValues, l *protocol.ValueList) error {
	return a.sdk.Values(a.ctx, q, l, a.how...)
}
func (a asker) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	return a.sdk.Screen(a.ctx, q, r, a.how...)
}

// ask sends a query and records the answer with its index. It returns errors.
func ask(ctx context.Context, t testing.TB, sdk *client.Client, l *ledger, by string, q oracletest.Query,
	how ...client.CallOption) (index uint64, err error) {
	a := oracletest.Ask(asker{ctx: ctx, sdk: sdk, how: how}, q, nil)
	switch {
	case a.Err != nil:
		return 0, a.Err
	case a.Result != nil:
		index = a.Result.Applied
	case a.Values != nil:
		index = a.Values.Applied
	case a.Screen != nil:
		index = a.Screen.Applied
	default:
		index = a.List.Applied
	}
	l.answered(t, by, q, index, a)
	return index, nil
}
