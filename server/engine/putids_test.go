package engine_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// TestPutNamesIndicatorsInAnyOrder writes reports that name some indicators, by id or code, mostly
// in runs in the order of the table, and reads them back. Deleted ones are refused, and repeated
// ones.
func TestPutNamesIndicatorsInAnyOrder(t *testing.T) {
	e := openMarketOf(t, 1, 1, 9, engine.Options{NoSync: true})
	coded := protocol.Table{Name: "finance"}
	for _, code := range []string{"7001", "7002", "indicator_coded"} {
		coded.Indicators = append(coded.Indicators, protocol.Indicator{ID: "of_" + code, Code: code})
	}
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{coded}}})
	const deleted = "indicator_4"
	apply(t, e, &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveIndicator, Table: "finance", Indicator: deleted}})
	indicators := e.Catalog().Tables[0].Indicators
	rnd := rand.New(rand.NewPCG(21, 22))
	name := func(column int) string {
		if in := &indicators[column]; in.Code == "" || rnd.IntN(2) == 0 {
			return in.ID
		}
		return indicators[column].Code
	}
	put := func(ids []string, values []float64) *protocol.Write {
		r := protocol.Report{Subject: marketKey(0), ReportDate: 1 << 30, Values: values}
		return &protocol.Write{Put: &protocol.Put{IDs: ids, Reports: []protocol.Report{r}}}
	}
	refused := func(ids []string, want string) {
		t.Helper()
		if err := e.Check(put(ids, nil)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ids %q: the error is %v, want %s", ids, err, want)
		}
	}
	for range 300 {
		var ids []string
		var values []float64
		want := slices.Repeat([]float64{protocol.Missing}, len(indicators))
		for _, from := range rnd.Perm(len(indicators)) {
			for column := from; column < len(indicators) && rnd.IntN(4) > 0; column++ {
				if indicators[column].Retired || !protocol.IsMissing(want[column]) {
					break
				}
				want[column] = rnd.Float64()
				ids, values = append(ids, name(column)), append(values, want[column])
			}
		}
		if len(ids) == 0 {
			continue
		}
		apply(t, e, put(ids, values))
		for column, in := range indicators {
			if in.Retired {
				continue
			}
			var r protocol.Result
			q := protocol.Recent{View: protocol.View{IDs: []string{in.ID}}, Subjects: []string{marketKey(0)}, Limit: 1}
			if err := e.Query(&q, &r); err != nil || math.Float64bits(r.Values[0]) != math.Float64bits(want[column]) {
				t.Fatalf("%q is %v (%v) after a write of %q, want %v", in.ID, r.Values, err, ids, want[column])
			}
		}
		repeated := rnd.IntN(len(ids))
		refused(append(slices.Clone(ids), ids[repeated]), "are the same indicator")
		refused(slices.Insert(ids, repeated, deleted), "it was deleted")
	}
	refused([]string{"of_7001", "of_7002", "7001"}, `"of_7001" and "7001" are the same indicator`)
}

// The ids of a Put borrow from a request whose memory is used again, and mean what the catalog says
// at the time.
func TestTheIDsOfTheLastPutAreNotTakenForOthers(t *testing.T) {
	e := openMarketOf(t, 1, 1, 2, engine.Options{NoSync: true})
	request := []byte("indicator_1")
	w := &protocol.Write{Put: &protocol.Put{IDs: []string{unsafe.String(&request[0], len(request))}}}
	check := func(want string) {
		t.Helper()
		if err := e.Check(w); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("ids %q: the error is %v, want %q", w.Put.IDs, err, want)
		}
	}
	check("")
	copy(request, "indicator_9")
	check("unknown indicator")
	copy(request, "indicator_1")
	check("")
	apply(t, e, &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveIndicator, Table: "finance", Indicator: "indicator_1"}})
	check("it was deleted")
}
