package engine_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestAQuickScreenComputesNothingThatIsNotCached(t *testing.T) {
	e := openMarketWith(t, manyChunks, 6, engine.Options{NoSync: true})
	rnd := rand.New(rand.NewPCG(manyChunks, 1))
	rewrite := func(subjects int) func() {
		return func() {
			p := &protocol.Put{}
			for i := range subjects {
				p.Reports = append(p.Reports, randomReport(rnd, marketKey(i), 5*91*protocol.SecondsPerDay))
			}
			apply(t, e, &protocol.Write{Put: p})
		}
	}
	past := protocol.At(400 * protocol.SecondsPerDay)
	for name, q := range map[string]*protocol.Screen{
		"newest":              {Where: "indicator_1 > 1 and indicator_2 < 1e9 and indicator_3 > 1"},
		"at a date":           {Where: "indicator_1 > 1", At: past, KnownAt: past},
		"over periods":        {Where: "yoy(indicator_1) > 0.1"},
		"across the universe": {Where: "pct(indicator_1, by = category) > 0.5"},
	} {
		q.Topic = marketTopic
		var r protocol.ScreenResult
		for _, step := range []struct {
			name  string
			first func()
			want  error
		}{
			{"the first time", func() {}, engine.ErrExpensive},
			{"once a worker has answered it", func() {
				if err := e.Memory().Screen(t.Context(), q, &r); err != nil {
					t.Fatal(err)
				}
			}, nil},
			{"after many writes", rewrite(manyChunks), engine.ErrExpensive},
		} {
			step.first()
			if err := e.Quick().Screen(t.Context(), q, &r); !errors.Is(err, step.want) || err == nil && r.Total == 0 {
				t.Errorf("%s, %s: %d subjects, %v; want %v", name, step.name, r.Total, err, step.want)
			}
		}
	}
	texts := &protocol.Screen{Topic: marketTopic, Where: `name starts_with "a" or subject contains "1" or status = "x"`}
	for range 2 {
		if err := e.Quick().Screen(t.Context(), texts, &protocol.ScreenResult{}); !errors.Is(err, engine.ErrExpensive) {
			t.Errorf("texts of %d subjects: %v", manyChunks, err)
		}
	}
}
