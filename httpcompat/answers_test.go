package httpcompat

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestANodePassesResponsesOnUpToASizeInBytes(t *testing.T) {
	b := newModelBackend().load(t)
	const key, days = "33:00000777", 1_000
	var w protocol.Put
	first := day("2020-01-01")
	for i := range int64(days) {
		w.Reports = append(w.Reports, protocol.Report{Subject: key, ReportDate: first + i*protocol.SecondsPerDay, Values: []float64{1.0 / 3}})
	}
	if _, err := b.apply(t.Context(), &protocol.Write{Put: &w}); err != nil {
		t.Fatal(err)
	}
	h, err := NewHandler(b, quiet())
	if err != nil {
		t.Fatal(err)
	}
	answers := h.NewAnswers(b.calls(), nil)
	// The response of 600 rows is too long only because its numbers have many digits.
	for rows, want := range map[int64]struct{ found, passed bool }{250: {true, true}, 450: {true, true}, 600: {true, false}, days: {}} {
		body := fmt.Sprintf(`v2.8 {"subjects":[%q],"ids":["1001"],"from":%d,"to":%d}`, key, first, first+(rows-1)*protocol.SecondsPerDay)
		var data protocol.JSON
		_, found := answers.Find(protocol.OpPeriod, []byte(body))
		if found {
			if err := data.Decode(answers.AppendTo([]byte("head"))[len("head"):]); err != nil {
				t.Fatal(err)
			}
		}
		if found != want.found || (len(data) > 0) != want.passed || len(data) > maxPassedBytes {
			t.Errorf("%d rows: found is %v with %d bytes, want %+v", rows, found, len(data), want)
		}
	}
}
