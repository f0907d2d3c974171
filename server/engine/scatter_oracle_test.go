package engine_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// layout is how a sharded target holds its tables.
type layout struct {
	shards  int
	split   func(table string) bool
	options engine.Options
	chunks  bool // screens read chunks, and rankings indexes, however few subjects they have
	racing  bool // reads run beside writes, so there is no twin to compare them with

	uncachedTwin bool // the twin computes each response from the data alone
}

func allSplit(string) bool { return true }

// sharded is the engines of several shards. They coordinate in turn, and each result must equal
// that of a twin with a full copy, bit for bit and with notices.
type sharded struct {
	layout
	shares []*target
	twin   *target
	turn   atomic.Uint32
}

// stoppedClock makes notices that give an age equal on all engines.
type stoppedClock time.Time

func (s stoppedClock) Now() time.Time { return time.Time(s) }

func (l layout) open() *sharded {
	if l.options.Clock == nil {
		l.options.Clock = stoppedClock(time.Now())
	}
	s := &sharded{layout: l}
	for shard := range l.shards {
		t := &target{fs: vfs.NewMem(), options: l.options, ordered: l.chunks}
		st, err := store.Open("data", store.Options{FS: t.fs})
		if err == nil {
			err = errors.Join(st.SetShare(protocol.NewShare(shard, l.shards)), st.Close(), t.open())
		}
		if err != nil {
			panic(fmt.Sprintf("open an empty shard: %v", err))
		}
		s.shares = append(s.shares, t)
	}
	if !l.racing {
		o := engine.Options{MaxValues: l.options.MaxValues, Clock: l.options.Clock}
		if l.uncachedTwin {
			o.Disabled = caches.All
		}
		s.twin = bounded(o)().(*target)
	}
	s.link()
	return s
}

func (s *sharded) link() {
	var engines []*engine.Engine
	for _, t := range s.shares {
		if engines = append(engines, t.Engine); s.chunks {
			t.ScreenChunks()
		}
	}
	engine.LinkShards(engines...)
}

// each calls a function with all engines, the twin too.
func (s *sharded) each(f func(*target) error) (err error) {
	for _, t := range s.shares {
		t.CloseShards()
		err = errors.Join(err, f(t))
	}
	if s.twin != nil {
		err = errors.Join(err, f(s.twin))
	}
	return err
}

func (s *sharded) Close() error { return s.each((*target).Close) }

func (s *sharded) Reopen() error {
	defer s.link()
	return s.each((*target).Reopen)
}

// disable restarts the engine of a shard without some caches.
func (s *sharded) disable(shard int, off caches.Set) error {
	defer s.link()
	t := s.shares[shard]
	t.CloseShards()
	t.options.Disabled |= off
	return t.Reopen()
}

// next returns the coordinator of a request.
func (s *sharded) next() *target { return s.shares[int(s.turn.Add(1))%len(s.shares)] }

// Skips implements oracletest.Selective: subjects of different slots cannot be joined.
func (s *sharded) Skips(w *protocol.Write) bool {
	return s.shards > 1 && w.Rename != nil && w.Rename.Join
}

// Apply takes the steps of a node. A write that is rejected before the log leaves an empty entry.
func (s *sharded) Apply(w *protocol.Write) (index uint64, outcome error) {
	ctx, leader, own := context.Background(), s.next(), oracletest.Placed(w, s.split)
	index, outcome = leader.Applied()+1, leader.Check(own)
	if local, err := leader.Localize(own); outcome == nil && err != nil {
		outcome = err
	} else if outcome == nil {
		own = local
	}
	forTwin := *own
	if outcome == nil && leader.NeedsSurvey(own) {
		outcome = leader.Survey(ctx, own)
	}
	var outcomes []string
	for _, t := range s.shares {
		entry, copied := protocol.Entry{Index: index, Time: w.Time}, *own
		if t == leader {
			entry.Writes = append(entry.Writes, own)
		} else {
			entry.Writes = append(entry.Writes, &copied)
		}
		if outcome != nil && len(outcomes) == 0 {
			entry.Writes = nil
		}
		all, err := t.ApplyAll([]protocol.Entry{entry})
		if err != nil {
			return index, err
		}
		if len(all[0]) > 0 {
			outcome, outcomes = all[0][0], append(outcomes, fmt.Sprint(all[0][0]))
		}
	}
	if len(slices.Compact(outcomes)) > 1 {
		return index, fmt.Errorf("the shards disagree: %q", outcomes)
	}
	if outcome == nil {
		outcome = leader.Total(ctx, index, own)
	}
	if w.Removed = own.Removed; s.twin != nil {
		writes := []*protocol.Write{&forTwin}
		if len(outcomes) == 0 && w.Tables != nil { // an unknown zone is rejected only before the log
			writes = nil
		}
		_, err := s.twin.Engine.Apply(index, writes)
		outcome = errors.Join(outcome, err)
	}
	return index, outcome
}

func (s *sharded) Imports() *protocol.ImportList {
	l, err := s.next().AllImports(context.Background())
	if err != nil {
		panic(err)
	}
	return l
}

func (s *sharded) Feeds() *protocol.FeedList { return s.next().Feeds() }

func (s *sharded) Catalog() *protocol.Catalog { return oracletest.Unplaced(s.next().Catalog()) }

// compare runs a read into got, and compares it with the twin's. The oracle knows no notices, so a
// read that can have some runs once more with them.
func compare[R any, P interface {
	*R
	protocol.Message
}](s *sharded, got P, notices *bool, read func(t *target, r P) error) error {
	once := func(got P) error {
		err := read(s.next(), got)
		if s.twin == nil {
			return err
		}
		want := P(new(R))
		if wantErr := read(s.twin, want); err != nil || wantErr != nil {
			if err == nil || wantErr == nil || protocol.AsError(err).Code != protocol.AsError(wantErr).Code {
				return fmt.Errorf("%w: %s", errUnlikeTwin, fmt.Sprint(err, ", not ", wantErr)) // the oracle must match neither
			}
		} else if !bytes.Equal(got.AppendTo(nil), want.AppendTo(nil)) {
			return fmt.Errorf("%w:\n%+v, not\n%+v", errUnlikeTwin, got, want)
		}
		return err
	}
	if notices != nil && !*notices && s.twin != nil {
		*notices = true
		if err := once(new(R)); errors.Is(err, errUnlikeTwin) {
			return err
		}
		*notices = false
	}
	return once(got)
}

var errUnlikeTwin = errors.New("the shards differ from a full copy")

func (s *sharded) Query(q protocol.Query, r *protocol.Result) error {
	var notices *bool
	switch asked := q.(type) {
	case *protocol.Snapshot:
		own := *asked
		q, notices = &own, &own.Notices
	case *protocol.SelectSnapshot:
		own := *asked
		q, notices = &own, &own.Notices
	case *protocol.SelectPeriod:
		own := *asked
		q, notices = &own, &own.Notices
	}
	return compare(s, r, notices, func(t *target, r *protocol.Result) error { return t.Query(q, r) })
}

func (s *sharded) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	own := *q
	return compare(s, r, &own.Notices, func(t *target, r *protocol.ScreenResult) error { return t.Screen(&own, r) })
}

func (s *sharded) Groups(q *protocol.Groups, r *protocol.GroupList) error {
	own := *q
	return compare(s, r, &own.Notices, func(t *target, r *protocol.GroupList) error { return t.Groups(&own, r) })
}

func (s *sharded) Explain(q *protocol.Explain, r *protocol.Explanation) error {
	return compare(s, r, nil, func(t *target, r *protocol.Explanation) error { return t.Explain(q, r) })
}

func (s *sharded) Backtest(q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	own := *q
	all := func(t *target, dates *protocol.BackupPart) error { // any message that holds bytes
		return t.Backtest(&own, r, func() error { dates.Data = r.AppendTo(dates.Data); return nil })
	}
	if err := compare(s, new(protocol.BackupPart), &own.Notices, all); errors.Is(err, errUnlikeTwin) {
		return err
	}
	return s.next().Backtest(q, r, each)
}

func (s *sharded) Subjects(q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return compare(s, l, nil, func(t *target, l *protocol.SubjectList) error { return t.Subjects(q, l) })
}

func (s *sharded) Values(q *protocol.ListValues, l *protocol.ValueList) error {
	return s.next().Values(q, l)
}

func (s *sharded) Prepare(q protocol.Query) (oracletest.Prepared, error) { return s.next().Prepare(q) }

func (s *sharded) PrepareScreen(q *protocol.Screen) (oracletest.PreparedScreen, error) {
	e := s.next().Engine
	p, err := e.PrepareScreen(context.Background(), q, new(protocol.ScreenResult))
	return shardedScreen{e, p}, err
}

type shardedScreen struct {
	e *engine.Engine
	p *engine.PreparedScreen
}

func (s shardedScreen) Execute(c *protocol.ScreenChange, r *protocol.ScreenResult) error {
	return s.Backtest(c, r, nil)
}

func (s shardedScreen) Backtest(c *protocol.ScreenChange, r *protocol.ScreenResult, each func() error) error {
	return s.e.ExecuteScreen(context.Background(), s.p, c, r, each)
}

func (shardedScreen) Close() error { return nil }

// Layouts in which queries of unsplit tables read split ones, and the other way round.
var layouts = map[string]layout{
	"one shard":                   {shards: 1, split: allSplit},
	"two shards":                  {shards: 2, split: allSplit, chunks: true},
	"four shards":                 {shards: 4, split: allSplit},
	"four shards, finance split":  {shards: 4, split: func(t string) bool { return t == "finance" }, chunks: true},
	"two shards, all but finance": {shards: 2, split: func(t string) bool { return t != "finance" }},
	"history evicted":             {shards: 2, split: allSplit, options: engine.Options{HistoryBytes: 1_500}.WithBlockRows(4)},
}

func (l layout) target() oracletest.Target { return l.open() }

// shardHistories are the kinds of the oracle's random histories.
var shardHistories = map[string]func(t *rapid.T, l layout){
	"all":       func(t *rapid.T, l layout) { oracletest.Check(t, l.target) },
	"screens":   func(t *rapid.T, l layout) { oracletest.CheckScreens(t, l.target) },
	"analytics": func(t *rapid.T, l layout) { oracletest.CheckAnalytics(t, l.target) },
	"settings":  func(t *rapid.T, l layout) { oracletest.CheckSettings(t, l.target) },
	"undo":      func(t *rapid.T, l layout) { oracletest.CheckUndo(t, l.target) },
	"feeds":     func(t *rapid.T, l layout) { oracletest.CheckFeeds(t, func() oracletest.Feeder { return l.open() }) },
	"prepared": func(t *rapid.T, l layout) {
		oracletest.CheckPrepared(t, func() oracletest.Preparer { return l.open() })
	},
	"prepared screens": func(t *rapid.T, l layout) {
		s := l.open()
		t.Cleanup(func() { _ = s.Close() }) // other histories check it
		if failure := oracletest.RunScreens(t, oracletest.PreparingScreens(s)); failure != "" {
			t.Fatal(failure)
		}
	},
	"racing": func(t *rapid.T, l layout) {
		l.racing = true
		oracletest.CheckRacing(t, 2, l.target)
	},
	"formulas": func(t *rapid.T, l layout) {
		s := l.open()
		failure := oracletest.RunFormulas(rapid.Uint64().Draw(t, "market"), s)
		if err := s.Close(); failure != "" || err != nil {
			t.Fatal(failure, err)
		}
	},
	"unlisted types": func(t *rapid.T, l layout) {
		s := l.open()
		failure := oracletest.RunOddTypes(rapid.Uint64().Draw(t, "market"), s)
		if err := s.Close(); failure != "" || err != nil {
			t.Fatal(failure, err)
		}
	},
}

func drawFrom[T any](t *rapid.T, label string, from map[string]T) T {
	return from[rapid.SampledFrom(slices.Sorted(maps.Keys(from))).Draw(t, label)]
}

func TestShardsAnswerAsTheOracle(t *testing.T) { runFixed(t, shardHistories) }

// runFixed runs one fixed history of each kind, on the layouts in turn.
func runFixed(t *testing.T, histories map[string]func(*rapid.T, layout)) {
	names := slices.Sorted(maps.Keys(layouts))
	for i, kind := range slices.Sorted(maps.Keys(histories)) {
		t.Run(kind, func(t *testing.T) {
			random, input := rand.New(rand.NewPCG(1, uint64(i))), make([]byte, 1<<20)
			for j := range input {
				input[j] = byte(random.Uint32())
			}
			rapid.MakeFuzz(func(t *rapid.T) { histories[kind](t, layouts[names[i%len(names)]]) })(t, input)
		})
	}
}

func TestLongShardsAnswerAsTheOracle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { drawFrom(t, "history", shardHistories)(t, drawFrom(t, "layout", layouts)) })
}
