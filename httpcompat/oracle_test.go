package httpcompat

import (
	"context"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/jsontarget"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// behind is the model behind a backend, past its JSON.
type behind struct {
	*oracle.Model
	backend *modelBackend
}

func (b behind) Apply(w *protocol.Write) (uint64, error) {
	return b.backend.apply(context.Background(), w)
}

func TestAnswersAgainstOracle(t *testing.T) {
	b := newModelBackend()
	_, base := start(t, b, quiet())
	rapid.Check(t, func(rt *rapid.T) {
		oracletest.Check(rt, func() oracletest.Target {
			b.model = oracle.New()
			return &jsontarget.Target{TB: t, URL: base, Model: b.model, Direct: behind{b.model, b}, At: func(now int64) { b.now = now }}
		})
	})
}

// TestConflictingNumbersAgainstOracle writes tables whose numbers or codes conflict with the
// catalog. The target must reject them as the oracle does, although a list in JSON is adopted.
func TestConflictingNumbersAgainstOracle(t *testing.T) {
	b := newModelBackend()
	_, base := start(t, b, quiet())
	stored := []protocol.Table{{Name: "finance", Indicators: []protocol.Indicator{{ID: "sales", Code: "1001"}}}}
	for name, tables := range map[string][]protocol.Table{
		"a taken number":              {{Number: 1, Name: "other"}},
		"another number":              {{Number: 2, Name: "finance"}},
		"a number taken by the write": {{Name: "extra"}, {Number: 2, Name: "macro"}},
		"a taken code":                {{Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "cost", Code: "1001"}}}},
	} {
		b.model = oracle.New()
		target := &jsontarget.Target{TB: t, URL: base, Model: b.model, Direct: behind{b.model, b}, At: func(now int64) { b.now = now }}
		judge := oracle.New()
		for i, list := range [][]protocol.Table{stored, tables} {
			w := &protocol.Write{Tables: &protocol.PutTables{Tables: list}}
			want := judge.Apply(uint64(i+1), w)
			_, err := target.Apply(w)
			if diff := oracle.DiffErrors(want, err); diff != "" || (err != nil) != (i == 1) {
				t.Errorf("%s: write %d returns %v: %s", name, i+1, err, diff)
			}
		}
	}
}

// TestScreensAgainstOracle asks screens, back-tests, groups and explanations in JSON.
func TestScreensAgainstOracle(t *testing.T) {
	b := newModelBackend()
	_, base := start(t, b, quiet())
	if failure := oracletest.ExamplesOfScreens(20, func() oracletest.Target {
		b.model = oracle.New()
		return &jsontarget.Target{TB: t, URL: base, Model: b.model, Direct: behind{b.model, b}, At: func(now int64) { b.now = now }}
	}); failure != "" {
		t.Error(failure)
	}
}
