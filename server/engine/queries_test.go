package engine_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/cache"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestTheCostCountsOnlyTheSubjectsOfTheTable(t *testing.T) {
	e := openDaily(t, 2, 100, false, engine.Options{ScreenCost: 2_000})
	others, keys := &protocol.Put{Table: "fin"}, []string{marketKey(0)}
	for i := range 100 {
		keys = append(keys, fmt.Sprint("other:", i))
		others.Reports = append(others.Reports, protocol.Report{Subject: keys[i+1], Values: []float64{1}})
	}
	apply(t, e, &protocol.Write{Put: others})
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{withFormula("rank(mean(close, 250d, 1))")}}})
	q := protocol.Screen{Table: "px", Where: "mean(close, 250d, 1) > 0"}
	ranking := &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"f"}}, Subjects: keys}
	ranking.Where = q.Where
	var r protocol.ScreenResult
	if err := errors.Join(e.Screen(t.Context(), &q, &r), e.Query(ranking, new(protocol.Result)),
		e.Groups(t.Context(), &protocol.Groups{Screen: q, By: "category"}, new(protocol.GroupList))); err != nil || r.Total != 2 {
		t.Error(r.Total, err)
	}
	q.Where = "mean(close, 1000d) > 0"
	if err := e.Screen(t.Context(), &q, &r); !strings.Contains(fmt.Sprint(err), "times 2 subjects") {
		t.Error(err)
	}
}

func withFormula(of string) protocol.Table {
	table := clockTables()[0]
	table.Formulas = []protocol.Formula{{ID: "f", Expression: of}}
	return table
}

// Steps of months read decoded blocks, and skip checks on regular series. A single ago does
// neither.
func TestManyStepsOfMonthsEqualSingleOnes(t *testing.T) {
	for _, o := range []engine.Options{{}, {HistoryBytes: 1, Blocks: cache.NewStore(cache.MinBytes)}} {
		e, at := openDaily(t, 12, 1200, true, o), int64(1150)
		const days, months = 35, 16
		want := make([]float64, 12)
		for day := range int64(days) {
			for month := range months {
				of := fmt.Sprintf("ago(close, %dm)", month)
				if month == 0 {
					of = "close"
				}
				if day > 0 {
					of = fmt.Sprintf("ago(%s, %dd)", of, day)
				}
				for i, v := range columnOf(t, e, of, protocol.At(at*protocol.SecondsPerDay)) {
					want[i] += v
				}
			}
		}
		for i, got := range columnOf(t, e, fmt.Sprintf("sum(sum(close, %dm, every = 1m), %dd)", months, days), protocol.At(at*protocol.SecondsPerDay)) {
			if !(math.Abs(got/want[i]-1) < 1e-12) {
				t.Errorf("subject %d: %v, want %v", i, got, want[i])
			}
		}
	}
}

func TestALargeResultLeavesTheEventLoop(t *testing.T) {
	e := openDaily(t, 10, 2500, false, engine.Options{})
	q := &protocol.Period{View: protocol.View{Table: "px", IDs: []string{"close"}}, Range: protocol.Range{From: protocol.At(0), To: protocol.At(1e9)}}
	for i := range 10 {
		q.Subjects = append(q.Subjects, marketKey(i))
	}
	var r protocol.Result
	if quick, other := e.Quick().Query(q, &r), e.Memory().Query(q, &r); !errors.Is(quick, engine.ErrNotResident) || other != nil {
		t.Error(quick, other)
	}
}

// One of the rankings builds the view of the formula, and the others wait for it.
func TestRankingsByASlowFormulaAreCanceledOneByOne(t *testing.T) {
	e := openDaily(t, 1000, 650, false, engine.Options{})
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{withFormula("mean(median(ago(close, 200d), last 100d), 300d, 1)")}}})
	q := &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"f"}}}
	for i := range 1000 {
		q.Subjects = append(q.Subjects, marketKey(i))
	}
	const rankings = 6
	var cancels []context.CancelFunc
	ended := make(chan error)
	for i := range rankings {
		ctx, cancel := context.WithCancel(t.Context())
		cancels = append(cancels, cancel)
		go func() {
			query := running.Begin(ctx, running.Origin{})
			_, err := e.Call(query, operation.Call{Op: q.Op(), Request: q, Response: new(protocol.Result)})
			query.End()
			ended <- err
		}()
		wait.Until(t, "it is long", func() bool { return e.Stats().LongQueries == i+1 })
	}
	for left, i := range []int{5, 0, 1, 2, 3, 4} {
		cancels[i]()
		if err := <-ended; !errors.Is(err, context.Canceled) || e.Stats().LongQueries != rankings-1-left {
			t.Errorf("ranking %d: %v, and %d are left", i, err, e.Stats().LongQueries)
		}
	}
}
