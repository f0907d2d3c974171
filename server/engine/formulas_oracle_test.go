package engine_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// everyRoute answers from a cache of responses, and checks that the direct path and a prepared
// query give the same bytes.
type everyRoute struct {
	*rememberer
	prepared map[protocol.Query]*engine.Prepared
	direct   *int
}

func (e everyRoute) Query(q protocol.Query, out *protocol.Result) (err error) {
	if err := e.rememberer.Query(q, out); err != nil || !q.Op().Operation().Prepared {
		return err
	}
	var executed protocol.Result
	if e.prepared[q] == nil {
		e.prepared[q], err = e.Reader.Prepare(q, &executed)
	} else {
		err = e.prepared[q].Execute(&protocol.Change{}, &executed)
	}
	if err != nil {
		return err
	}
	replies := map[string][]byte{"prepared": executed.AppendTo(nil)}
	lists := e.NewLists()
	if _, ok := lists.Execute(e.prepared[q], &protocol.Change{}); ok {
		replies["direct and prepared"] = lists.AppendTo(nil)
	}
	if q.Op() == protocol.OpSnapshot {
		if _, ok := lists.Find(q.AppendTo(nil)); ok {
			replies["direct"] = lists.AppendTo(nil)
			*e.direct++
		}
	} else if _, ok := lists.Series().Find(q.Op(), q.AppendTo(nil)); ok {
		return fmt.Errorf("the direct path has answered %s without its formulas", q.Op())
	}
	for route, reply := range replies {
		if want := out.AppendTo(nil); !bytes.Equal(reply, want) {
			return fmt.Errorf("%s: the response is\n%x, want\n%x", route, reply, want)
		}
	}
	return nil
}

func TestOddTypesAreKeptApartAsByTheOracle(t *testing.T) {
	seeds := newSeeds()
	for range max(histories()/15, 1) {
		seed, target := seeds.Uint64(), ordered(engine.Options{}, nil)()
		failure := oracletest.RunOddTypes(seed, target)
		if err := target.Close(); failure != "" || err != nil {
			t.Fatalf("seed %d: %s (close: %v)", seed, failure, err)
		}
	}
}

func TestFormulasAreTheScreensOfTheOracle(t *testing.T) {
	for name, o := range map[string]engine.Options{
		"views":         {},
		"no views":      {OrderBytes: -1, ColumnBytes: -1},
		"little memory": {OrderBytes: 120_000, HistoryBytes: 700, HeapBytes: 1 << 30, Blocks: newForgetful(3)},
	} {
		t.Run(name, func(t *testing.T) {
			var stood engine.Stats
			hits, direct, seeds := 0, 0, newSeeds()
			for range max(histories()/15, 1) { // the model takes long for each
				r := &rememberer{target: ordered(o, &stood)(), known: map[string]memory{}, hits: &hits}
				if name == "views" {
					r.ScreenChunks()
				}
				seed := seeds.Uint64()
				failure := oracletest.RunFormulas(seed, everyRoute{r, map[protocol.Query]*engine.Prepared{}, &direct})
				if err := r.Close(); failure != "" || err != nil {
					t.Fatalf("seed %d: %s (close: %v)", seed, failure, err)
				}
			}
			if name == "views" && histories() >= 150 && (hits == 0 || direct == 0 || stood.Orders == 0 || stood.Ranks == 0) {
				t.Errorf("%d cached and %d direct responses, %d indexes, %d rank columns: the test covers too little", hits, direct, stood.Orders, stood.Ranks)
			}
		})
	}
}
