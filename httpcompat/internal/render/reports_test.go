package render

import (
	"math/rand/v2"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Each field has two values, so consecutive reports differ in every subset of their fields.
func TestReportsPrintTheSameWithAndWithoutTheirNeighbours(t *testing.T) {
	rnd, market := rand.New(rand.NewPCG(5, 6)), randomMarket(2)
	r := &protocol.Result{IDs: []string{"close"}}
	for row := range 1_000 {
		r.Subjects, r.Values = append(r.Subjects, market[rnd.IntN(2)]), append(r.Values, float64(row))
		r.Heads = append(r.Heads, protocol.Head{
			ReportDate:  int64(row) * protocol.SecondsPerDay,
			DeclareDate: []protocol.Instant{{}, protocol.At(0)}[rnd.IntN(2)],
			Type:        []string{"", "audited"}[rnd.IntN(2)],
			Period:      []string{"", "Q1"}[rnd.IntN(2)],
			Year:        2023 + rnd.Int32N(2),
		})
	}
	var l Labels
	l.label(r.IDs)
	for _, withType := range []bool{false, true} {
		together := reportPrinter{result: r, labels: &l, withType: withType}
		var text []byte
		for row := range r.Subjects {
			alone, start := reportPrinter{result: r, labels: &l, withType: withType}, len(text)
			text = together.appendReport(text, row)
			if want := alone.appendReport(nil, row); string(text[start:]) != string(want) {
				t.Fatalf("row %d: got %s, want %s", row, text[start:], want)
			}
		}
	}
}
