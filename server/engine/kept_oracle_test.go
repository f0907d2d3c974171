package engine_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// replaying is a target that records each response, which the oracle checks, and requires the same
// bytes from the root of that index: during each later write, after it, and at the end.
type replaying struct {
	*target
	holds    bool // it holds every root; otherwise it relies on Options.KeepRoots
	rnd      *rand.Rand
	recorded []*recording
	releases []func()
	failure  error
	replays  *int // of roots that were not the newest
}

// recording is a request with its response at an index.
type recording struct {
	index   uint64
	request any
	ask     func(engine.Reader) []byte
	want    []byte
}

type encoder interface{ AppendTo([]byte) []byte }

// encoded returns a response or an error as bytes.
func encoded(m encoder, applied uint64, err error) []byte {
	if err != nil {
		return []byte(err.Error())
	}
	return fmt.Append(m.AppendTo(nil), applied)
}

func (r *replaying) record(request any, want []byte, ask func(engine.Reader) []byte) {
	r.recorded = append(r.recorded, &recording{r.Applied(), request, ask, want})
	if r.holds {
		_, release, err := r.At(context.Background(), r.Applied())
		if err != nil {
			panic(err)
		}
		r.releases = append(r.releases, release)
	}
}

func (r *replaying) Query(q protocol.Query, out *protocol.Result) error {
	err := r.target.Query(q, out)
	var prepared *engine.Prepared
	if err == nil && q.Op().Operation().Prepared && r.rnd.IntN(2) == 0 {
		if prepared, err = r.Reader.Prepare(q, new(protocol.Result)); err != nil {
			return err
		}
	}
	r.record(q, encoded(out, out.Applied, err), func(at engine.Reader) []byte {
		var out protocol.Result
		if prepared == nil {
			err := at.Query(q, &out)
			return encoded(&out, out.Applied, err)
		}
		_ = prepared.Execute(&protocol.Change{}, &out) // its names and orders become those of the newest root
		err := at.Execute(prepared, &protocol.Change{}, &out)
		return encoded(&out, out.Applied, err)
	})
	return err
}

func (r *replaying) Screen(q *protocol.Screen, out *protocol.ScreenResult) error {
	err := r.target.Screen(q, out)
	r.record(q, encoded(out, out.Applied, err), func(at engine.Reader) []byte {
		var out protocol.ScreenResult
		err := at.Screen(context.Background(), q, &out)
		return encoded(&out, out.Applied, err)
	})
	return err
}

func (r *replaying) Groups(q *protocol.Groups, out *protocol.GroupList) error {
	err := r.target.Groups(q, out)
	r.record(q, encoded(out, out.Applied, err), func(at engine.Reader) []byte {
		var out protocol.GroupList
		err := at.Groups(context.Background(), q, &out)
		return encoded(&out, out.Applied, err)
	})
	return err
}

func (r *replaying) Explain(q *protocol.Explain, out *protocol.Explanation) error {
	err := r.target.Explain(q, out)
	r.record(q, encoded(out, out.Applied, err), func(at engine.Reader) []byte {
		var out protocol.Explanation
		err := at.Explain(context.Background(), q, &out)
		return encoded(&out, out.Applied, err)
	})
	return err
}

func (r *replaying) Backtest(q *protocol.Backtest, out *protocol.ScreenResult, each func() error) error {
	run := func(at engine.Reader, out *protocol.ScreenResult, each func() error) (all []byte, err error) {
		err = at.Backtest(context.Background(), q, out, func() error {
			all = append(all, encoded(out, out.Applied, nil)...)
			return each()
		})
		return fmt.Append(all, err), err
	}
	want, err := run(r.Reader, out, each)
	r.record(q, want, func(at engine.Reader) []byte {
		got, _ := run(at, new(protocol.ScreenResult), func() error { return nil })
		return got
	})
	return err
}

// replay repeats a recorded request at its index.
func (r *replaying) replay(rec *recording) error {
	at, release, err := r.At(context.Background(), rec.index)
	if err != nil {
		return err
	}
	defer release()
	if got := rec.ask(at); !bytes.Equal(got, rec.want) {
		return fmt.Errorf("%s\nof index %d is answered at %d with\n%q, want\n%q", oracletest.Describe(rec.request), rec.index, r.Applied(), got, rec.want)
	}
	return nil
}

// Apply applies a write while two goroutines replay, and replays once more.
func (r *replaying) Apply(w *protocol.Write) (uint64, error) {
	if len(r.recorded) == 0 || r.failure != nil {
		return r.target.Apply(w)
	}
	recent := func() *recording { return r.recorded[len(r.recorded)-1-r.rnd.IntN(min(len(r.recorded), 30))] }
	var wg sync.WaitGroup
	var failures [3]error
	for i, rec := range []*recording{recent(), r.recorded[r.rnd.IntN(len(r.recorded))]} {
		wg.Go(func() { failures[i] = errors.Join(r.replay(rec), r.replay(rec)) })
	}
	index, err := r.target.Apply(w)
	failures[2] = r.replay(recent())
	wg.Wait()
	r.failure = errors.Join(failures[:]...)
	return index, err
}

// finish replays everything in random order, and returns the first difference so far.
func (r *replaying) finish() error {
	for _, i := range r.rnd.Perm(len(r.recorded)) {
		if rec := r.recorded[i]; r.failure == nil && rec.index < r.Applied() {
			r.failure = r.replay(rec)
			*r.replays++
		}
	}
	for _, release := range r.releases {
		release()
	}
	if kept := r.Stats().KeptRoots; r.holds && kept > 0 {
		return fmt.Errorf("%d roots are kept after their release", kept)
	}
	r.recorded, r.releases = nil, nil
	return r.failure
}

func (r *replaying) Reopen() error { return errors.Join(r.finish(), r.target.Reopen()) }

func (r *replaying) Close() error { return errors.Join(r.finish(), r.target.Close()) }

// openReplaying opens an engine with options that the seed chooses.
func openReplaying(seed uint64, replays *int) *replaying {
	rnd := rand.New(rand.NewPCG(seed, 1))
	o := engine.Options{NoSync: true, HistoryBytes: []int64{0, 1, 1, 700, 4000, 20_000}[rnd.IntN(6)]}
	if rnd.IntN(2) == 0 {
		o.Blocks = newForgetful(2)
	}
	if rnd.IntN(3) == 0 {
		o = o.WithDraftBytes(1)
	}
	if rnd.IntN(4) == 0 {
		o.OrderBytes = 120_000
	}
	holds := rnd.IntN(2) == 0
	if !holds {
		o.KeepRoots = time.Hour
	}
	t := ordered(o.WithBlockRows([]int{0, 2, 4, 16}[rnd.IntN(4)]), nil)()
	if rnd.IntN(2) == 0 {
		t.ScreenChunks()
	}
	return &replaying{target: t, holds: holds, rnd: rnd, replays: replays}
}

func TestOldIndexesAnswerAsTheOracleDid(t *testing.T) {
	t.Parallel()
	for name, check := range map[string]func(*rapid.T, func() oracletest.Target){
		"queries": oracletest.Check, "screens": oracletest.CheckScreens, "analytics": oracletest.CheckAnalytics,
		"settings": oracletest.CheckSettings,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			replays := 0
			rapid.Check(t, func(t *rapid.T) {
				seed := rapid.Uint64().Draw(t, "options")
				check(t, func() oracletest.Target { return openReplaying(seed, &replays) })
			})
			if t.Logf("%d requests were repeated at old indexes", replays); histories() >= 10 && replays == 0 {
				t.Error("the test covers nothing")
			}
		})
	}
}

func TestOldIndexesAnswerFormulasAsTheOracleDid(t *testing.T) {
	replays, seeds := 0, newSeeds()
	for range max(histories()/15, 1) { // the model takes long for each
		seed := seeds.Uint64()
		r := openReplaying(seed, &replays)
		failure := oracletest.RunFormulas(seed, r)
		if err := r.Close(); failure != "" || err != nil {
			t.Fatalf("seed %d: %s\n%v", seed, failure, err)
		}
	}
	if t.Logf("%d requests were repeated at old indexes", replays); replays == 0 {
		t.Error("the test covers nothing")
	}
}
