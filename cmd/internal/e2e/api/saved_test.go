//go:build unix

package api_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// prices returns a node whose saved screen "dear" has parameters.
func prices(t *testing.T) (web, *clustertest.Node) {
	t.Parallel()
	n := clustertest.Start(t, clustertest.Options{Nodes: 1, Alone: true}).Nodes[0]
	w := web{T: t, address: n.HTTP}
	w.want(200, `POST tables [{"name":"px","indicators":[{"id":"close"},{"id":"volume"}],"screens":[{"name":"dear","columns":["close","volume"],
"where":"close > $min and subject not in $limit","sort":[{"of":"close"}],"params":{"min":1,"limit":[]}}]}]`)
	w.want(200, `POST rows {"table":"px","rows":[{"subject":"007","report_date":"2024","close":3,"volume":1},
{"volume":-2,"close":2,"subject":"=1+1","report_date":"2024"}]}`)
	return w, n
}

func (w web) tick(subject string, price int) {
	w.want(200, fmt.Sprintf(`POST rows {"table":"px","rows":[{"subject":%q,"report_date":"2024","close":%d}]}`, subject, price))
}

func TestTheURLOfASavedScreen(t *testing.T) {
	w, n := prices(t)
	n.Kill()
	n.Start()
	const csv = "GET screens/dear?format=csv"
	tag := w.want(200, csv, "\n007,", "\n'=1+1,", ",2,-2\n").Header.Get("ETag")
	for _, query := range []string{"min=2.5", "$limit=007&$limit=x", "subjects=007"} {
		w.want(200, "GET screens/dear?"+query, `"total":1,`)
	}
	w.want(200, "GET screens/dear?sort=volume+asc&limit=1", "=1+1")
	w.want(400, "GET screens/dear?min=1+or+1", `"field":"params.min"`)
	w.want(400, "GET screens/dear?mni=1", "min")
	w.want(404, "GET screens/deer")
	for price, status := range []int{304, 200} {
		if w.tick("007", 3+price); w.send(csv, "If-None-Match", tag).StatusCode != status {
			t.Errorf("a change by %d does not give %d", price, status)
		}
	}
	for i := range 20 {
		w.tick(fmt.Sprint("s", i), 10)
	}
	w.want(200, csv, "\n'=1+1,") // the last of 22 rows
}

func TestWatches(t *testing.T) {
	w, _ := prices(t)
	const rebuilt = "987654321"
	next := w.events(`POST watch {"watches":[{"id":"a\n","screen":{"saved":"dear"}},{"id":"b","screen":{"where":"?"}},
{"id":"c","snapshot":{"table":"px","ids":"volume","subjects":[]}}]}`, "Last-Event-ID", rebuilt)
	next("page", `"watch":"a\n"`, "007")
	next("error", `"watch":"b"`, `"field":"where"`)
	next("page", `"watch":"c"`, `"data":[]`)
	w.tick("=1+1", 9)
	next("change", `[{"from":1,"to":0,"columns":[0],"values":[9]}]`)
	w.tick("007", 0)
	next("change", `[{"from":1}]`)
	w.want(200, `POST subjects [{"subject":"=1+1","name":"Two"}]`)
	next("change", `"row":`, "Two", `"volume":-2`)
	w.want(200, `POST tables [{"name":"px","screens":[{"name":"dear","delete":true}]}]`)
	next("error", `"status":404`)
}

func TestPreparedScreensTakeParameters(t *testing.T) {
	_, n := prices(t)
	params, err := protocol.NewParams(map[string]any{"keys": []string(nil), "day": time.Date(2024, 12, 31, 9, 0, 0, 0, time.UTC)})
	check(t, err)
	p, err := connect(t, n.Native, "").PrepareScreen(t.Context(), &protocol.Screen{Table: "px", Params: params,
		Where: "subject in $keys and report_date = $day and close > 0"})
	check(t, err)
	const both = `{"keys":["007","=1+1"]}`
	for want, change := range []protocol.ScreenChange{{}, {Params: both, Numbers: []float64{2}}, {Params: both}} {
		var r protocol.ScreenResult
		if err := p.Execute(t.Context(), &change, &r); err != nil || r.Total != want {
			t.Errorf("%+v: %d rows (%v)", change, r.Total, err)
		}
	}
}
