package oracletest

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestMistakesOverTimeAreCaught shows that the random markets and expressions reach each rule.
func TestMistakesOverTimeAreCaught(t *testing.T) {
	for _, mistake := range slices.Concat(screen.MistakesOverTime, oracle.MistakesAsOf) {
		testCaught(t, mistake, func(t *rapid.T) string {
			model := oracle.New()
			model.Mistake = mistake
			return RunAnalytics(t, modelTarget{model})
		})
	}
}

// skewed is a model whose numbers are off by a factor.
type skewed struct {
	modelTarget
	factor float64
}

func (s skewed) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	err := s.modelTarget.Screen(q, r)
	for _, x := range (Answer{Screen: r}).numbers() {
		*x *= s.factor
	}
	return err
}

func smallMarket(t *testing.T) modelTarget {
	t.Helper()
	m, model := newMarket(1, 4, 30), modelTarget{oracle.New()}
	for _, w := range m.setup(0) {
		if _, err := model.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	return model
}

// rejecting is a model that rejects every screen.
type rejecting struct {
	modelTarget
	reason string
}

func (r rejecting) Screen(*protocol.Screen, *protocol.ScreenResult) error {
	return protocol.Errorf(protocol.CodeBadRequest, "%s", r.reason)
}

func TestOnlyLongNestedWindowsMayBeRejectedForTheirSteps(t *testing.T) {
	const long = "sum(pct(max(max(finance.revenue, last 400d), 2y), last 20d), 3q, 1)"
	model := smallMarket(t)
	limited := rejecting{model, "found 1285011 steps for each subject"}
	for i, test := range []struct {
		of     string
		target Reader
		agrees bool
	}{
		{long, limited, true},
		{long, model, true},
		{long, rejecting{model, "another reason"}, false},
		{"1 + sum(max(close, last 1024d), last 1025d)", skewed{model, 2}, false},
		{"max(max(close, last 1024d), last 1025d)", limited, true},
		{"max(max(close, last 1024d), last 1024d)", limited, false},
		{"max(close, last 2000d) + ago(max(close, last 2000d), 2000d)", limited, false},
	} {
		q := &protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{As: "x", Of: test.of}}}
		if diff := Compare(model.Model, test.target, q); (diff == "") != test.agrees {
			t.Errorf("case %d, %s: difference %q", i, test.of, diff)
		}
	}
}

func TestOnlyAShareOfLongWindowsMayBeRejected(t *testing.T) {
	t.Cleanup(func() { stepRejections = stepTally{} })
	model := smallMarket(t)
	for _, test := range []struct {
		oneIn, different int
		agrees           bool
	}{
		{stepRejectionShare, 60, true},
		{2, 60, false},
		{1, spareStepRejections, true},
	} {
		stepRejections = stepTally{}
		diffs := ""
		for i := range 60 {
			var target Reader = model
			if i%test.oneIn == 0 {
				target = rejecting{model, "found 1285011 steps for each subject"}
			}
			q := &protocol.Screen{Table: "px", Where: "max(max(close, last 1024d), last 1025d) > 0", Offset: i % test.different}
			diffs += Compare(model.Model, target, q)
		}
		if (diffs == "") != test.agrees {
			t.Errorf("%+v: differences %q", test, diffs)
		}
	}
}

func TestWindowsMayBeOffByOnePartInABillion(t *testing.T) {
	model := smallMarket(t)
	for _, test := range []struct {
		of              string
		factor          float64
		agrees, decided bool
	}{
		{"stdev(close, 12d, 3)", 1 + 5e-10, true, true},
		{"stdev(close, 12d, 3)", 1 + 2e-9, false, true},
		{"max(close, 12d, 3)", 1 + 1e-15, false, true},
		{"if(mean(close, 12d, 3) > 0, 1, 2)", 1 + 1e-15, false, true},
		{"if(mean(close, 12d, 3) > mean(close, 12d, 3), 1, 2)", 2, true, false},
	} {
		q := &protocol.Screen{Table: "px", Columns: []protocol.ScreenColumn{{As: "x", Of: test.of}}}
		if diff, decided := CompareRounded(model.Model, skewed{model, test.factor}, q); (diff == "") != test.agrees || decided != test.decided {
			t.Errorf("%+v: decided %v, difference %q", test, decided, diff)
		}
	}
}

func TestFewAnalyticQueriesDependOnRounding(t *testing.T) {
	compared, undecided := 0, 0
	run := rapid.Custom(func(t *rapid.T) *session { return runAnalytics(t, newModelTarget()) })
	for seed := range 8 {
		s := run.Example(seed)
		if s.failure != "" {
			t.Fatal(s.failure)
		}
		compared, undecided = compared+s.compared, undecided+s.undecided
	}
	t.Logf("%d of %d queries depend on rounding", undecided, compared)
	if undecided*10 > compared {
		t.Error("more than 10 % of the queries are not compared")
	}
}
