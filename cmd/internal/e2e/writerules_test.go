package e2e_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// rejects writes rows as JSON, which must be a bad request with a message.
func (d datedTable) rejects(want string, rows ...string) {
	d.Helper()
	body := fmt.Sprintf(`{"table":%q,"rows":[%s]}`, d.name, strings.Join(rows, ","))
	status, got := clustertest.Ask(d.addr, http.MethodPost, "/api/v2/rows", body)
	if status != http.StatusBadRequest || !strings.Contains(got, want) {
		d.Errorf("%s: got %d %s, want an error with %s", body, status, got, want)
	}
}

func closeOf(subject, date, value string) string {
	return fmt.Sprintf(`{"subject":%q,"report_date":%q,"close":%s}`, subject, date, value)
}

func TestAWriteIsStoredAsMeantOrRejected(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	for front, p := range map[string]*process{"node": node, "gateway": startGateway(t, []string{node.addrs["native"]})} {
		sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{p.addrs["native"]}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { sdk.Close() })
		for name, check := range map[string]func(datedTable, *client.Client){
			"conflicts": checkConflictingRows, "corrections": checkUndatedCorrections, "zeros": checkLostZeros, "holidays": checkEmptyRows,
			"evenings": checkEveningTimes, "feeds": checkFedTable,
		} {
			t.Run(front+"/"+name, func(t *testing.T) {
				d := datedTable{t, p.addrs["http"], front + "_" + name}
				d.post("/api/v2/tables", "*/*", fmt.Sprintf(`[{"name":%q,"cadence":"day","indicators":[{"id":"close"},{"id":"volume"}]}]`, d.name))
				check(d, sdk)
			})
		}
	}
}

func checkConflictingRows(d datedTable, _ *client.Client) {
	d.rejects("rows 0 and 2 give different values", closeOf("A", "2024-01-09", "1"), closeOf("A", "2024-01-10", "1"), closeOf("A", "2024-01-09", "2"))
	d.has("", "", "")
	d.write("1 2024-01-09", "1 2024-01-09")
	d.has("", "", "1")
	d.post("/data/v1/save?table="+d.name, "*/*", `{"id":"A","data":{"2024-01-09":[2],"2024-01-09":[3]}}`)
	d.has("", "", "3")
}

func checkUndatedCorrections(d datedTable, _ *client.Client) {
	d.write("110 2023-12-31")
	d.write("110 2023-12-31 2024-02-15")
	d.has("", "", "110")
	d.rejects("give declare_date", closeOf("A", "2024-03-31", "120"), closeOf("A", "2023-12-31", "115"))
	d.has("", "", "110")
	d.save("2023-12-31", "")
	d.has("", "", "110 1")
}

func checkLostZeros(d datedTable, _ *client.Client) {
	padded, short, other := d.name+":000001", d.name+":1", d.name+":01"
	d.rejects("only in leading zeros", closeOf(padded, "2024-01-09", "1"), closeOf(short, "2024-01-09", "1"))
	d.send("rows", `"rows":[%s]`, closeOf(padded, "2024-01-09", "1"))
	d.rejects("only in leading zeros", closeOf(short, "2024-01-10", "1"))
	d.post("/api/v2/subjects", "*/*", fmt.Sprintf(`[{"subject":%q}]`, short))
	d.send("rows", `"rows":[%s]`, closeOf(short, "2024-01-10", "1"))
	d.post("/data/v1/save?table="+d.name, "*/*", fmt.Sprintf(`{"id":%q,"data":{"2024-01-09":[2]}}`, other))
}

func checkEmptyRows(d datedTable, _ *client.Client) {
	d.write("3 2023-07-03", "null 2023-07-04", "5 2023-07-05")
	d.write("null 2023-07-05")
	d.has("", "", "5 3")
	d.send("rows", `"rows":[{"subject":"A","report_date":"2023-07-05","volume":7}]`)
	d.write("null 2023-07-05")
	d.has("", "", " 3")
	d.send("rows", `"replace":true,"rows":[%s,%s]`, closeOf("A", "2023-07-03", "null"), closeOf("A", "2023-07-04", "null"))
	d.has("", "", " ")
}

func checkEveningTimes(d datedTable, sdk *client.Client) {
	d.write("9 2024-01-09T19:30:00-05:00", "8 2023-12-31 2024-01-05T07:30:00+08:00")
	d.has("2024-01-09", "2024-01-09", "9")
	d.rejects("market_zone", closeOf("A", "2024-01-10T19:30:00-05:00", "1"), closeOf("A", "2024-01-10T20:30:00-05:00", "2"))
	for known, want := range map[string]bool{"2024-01-04": false, "2024-01-05": true} {
		got := d.send("snapshot", `"subjects":["A"],"ids":["close"],"known_at":%q`, known)
		if strings.Contains(got, `"close":8`) != want {
			d.Errorf("known on %s: %s", known, got)
		}
	}

	type bar struct {
		Subject    string
		ReportDate time.Time
		Close      float64
	}
	put := func(at time.Time) {
		if _, err := client.PutStructs(d.Context(), sdk, d.name, []bar{{"A", at, float64(at.Day())}}); err != nil {
			d.Fatal(err)
		}
	}
	put(time.Date(2024, 1, 11, 19, 30, 0, 0, time.FixedZone("New York", -5*3600)))
	d.has("2024-01-11", "2024-01-11", "11")

	// A market zone decides the day, whatever the location of the time.
	d.name += "_zoned"
	d.post("/api/v2/tables", "*/*", fmt.Sprintf(`[{"name":%q,"cadence":"day","market_zone":"America/New_York","indicators":[{"id":"close"}]}]`, d.name))
	put(time.Date(2024, 1, 13, 4, 0, 0, 0, time.FixedZone("Shanghai", 8*3600)))
	d.has("2024-01-12", "2024-01-12", "13")
}

func checkFedTable(d datedTable, sdk *client.Client) {
	feed := func(w protocol.FeedWrite) error {
		w.Put.Table = d.name
		_, err := sdk.Feed(d.Context(), &w)
		return err
	}
	reports := protocol.Put{Reports: []protocol.Report{{Subject: "A", Values: []float64{1}}}}
	if err := feed(protocol.FeedWrite{Name: d.name, Cursor: "1", Put: reports}); err != nil {
		d.Fatal(err)
	}
	remedy := "kamaitachi feed drop " + d.name
	d.rejects(remedy, closeOf("A", "2024-01-09", "2"))
	d.says(fmt.Sprint(feed(protocol.FeedWrite{Put: reports})), remedy)
	d.says(fmt.Sprint(feed(protocol.FeedWrite{Name: "second", Cursor: "1"})), remedy)
	d.has("", "", "1")
	if err := feed(protocol.FeedWrite{Name: d.name, Drop: true}); err != nil {
		d.Fatal(err)
	}
	d.write("2 2024-01-09")
	d.has("", "", "2 1")
}
