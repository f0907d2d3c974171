package server

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestWatchesFollowComputedKeys(t *testing.T) {
	n, _ := startNode(t, watching())
	must := func(_ uint64, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	rate := func(key string, usd float64) {
		must(n.Put(t.Context(), &protocol.Put{Table: "fx", Reports: []protocol.Report{{Subject: key, ReportDate: day(2023), Values: []float64{usd}}}}))
	}
	tag := func(currency string) {
		must(n.PutSubjects(t.Context(), &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Set: protocol.FieldTags,
			Subject: protocol.Subject{Key: subject(1), Tags: []protocol.Tag{{Kind: "currency", Text: currency}}}}}}))
	}
	must(n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "fx", Indicators: []protocol.Indicator{{ID: "usd"}}},
		{Name: "finance", Formulas: []protocol.Formula{{ID: "usd", Expression: `assets * of(tag("currency"), fx.usd)`}}}}}))
	rate("fx:EUR", 2)
	tag("fx:EUR")
	q := listOf(1, 2)
	q.Columns = []protocol.ScreenColumn{{Of: "usd"}}
	watchAll(t, n, []*protocol.Screen{q})
	for _, c := range []struct {
		name  string
		write func()
		wakes float64
	}{
		{"its own subject", func() { setAssets(t, n, 1, 77) }, 1},
		{"another subject", func() { setAssets(t, n, 3, 77) }, 0},
		{"a rate", func() { rate("fx:EUR", 3) }, 1},
		{"a tag", func() { tag("fx:GBP") }, 1},
		{"a new key", func() { rate("fx:GBP", 4) }, 1},
		{"the new key's rate", func() { rate("fx:GBP", 5) }, 1},
		{"an unused rate", func() { rate("fx:EUR", 6) }, 0},
	} {
		before := value(t, n, "watch_evaluations")
		c.write()
		watchAll(t, n, []*protocol.Screen{q})
		if got := value(t, n, "watch_evaluations") - before; got != c.wakes {
			t.Errorf("%s: %v evaluations, want %v", c.name, got, c.wakes)
		}
	}
}
