package engine_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A full copy and shards both reject a request for all rows that has more than the maximum.
func TestAllRowsAreNeverCut(t *testing.T) {
	shards := layout{shards: 3, split: func(string) bool { return true }}.open()
	defer shards.Close()
	prices := &protocol.Put{Table: "px"}
	var keys []string
	for i := range protocol.MaxLimit + 2 {
		keys = append(keys, splitKey(i))
		prices.Reports = append(prices.Reports, protocol.Report{Subject: keys[i], ReportDate: splitDay(1), Values: []float64{float64(i)}})
	}
	tables := []protocol.Table{{Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}}}}
	for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: tables}}, {Put: prices}} {
		if _, err := shards.Apply(w); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		named               []string
		offset, limit, rows int // A negative number of rows stands for a rejection.
	}{
		{keys[:25], 0, 0, 25}, {keys[:25], 20, 0, 5}, {keys[:25], 0, 3, 3},
		{keys, 1, 0, -1}, {keys, 1, protocol.All, -1}, {keys, 2, 0, protocol.MaxLimit}, {keys, 0, protocol.MaxLimit, protocol.MaxLimit},
	} {
		screen := &protocol.Screen{Table: "px", Subjects: c.named, Offset: c.offset, Limit: c.limit}
		ranking := &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{"close"}}, Subjects: c.named,
			Ranking: protocol.Ranking{Offset: c.offset, Limit: c.limit}}
		search := &protocol.Search{Table: "px", Subjects: c.named, Offset: c.offset, Limit: c.limit}
		check := func(kind string, rows int, err error) {
			rejected := errors.Is(err, protocol.ErrBadRequest) && strings.Contains(err.Error(), "cursor")
			if c.rows < 0 && !rejected || c.rows >= 0 && (err != nil || rows != c.rows) {
				t.Errorf("%s of %d subjects, offset %d, limit %d: %d rows, %v", kind, len(c.named), c.offset, c.limit, rows, err)
			}
		}
		var page protocol.ScreenResult
		err := shards.Screen(screen, &page)
		check("screen", len(page.Rows), err)
		for _, q := range []protocol.Query{ranking, search} {
			var r protocol.Result
			err := shards.Query(q, &r)
			check(q.Op().String(), r.Rows(), err)
		}
	}
}
