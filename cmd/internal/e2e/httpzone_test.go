package e2e_test

import (
	"encoding/csv"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// datedTable is a daily table with the indicator close, behind an HTTP port.
type datedTable struct {
	*testing.T
	addr, name string
}

func (d datedTable) post(path, accept, body string) string {
	d.Helper()
	request, _ := http.NewRequestWithContext(d.Context(), http.MethodPost, "http://"+d.addr+path, strings.NewReader(body))
	request.Header.Set("Accept", accept)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		d.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		d.Fatalf("%s %s: %s", path, body, text)
	}
	return string(text)
}

func (d datedTable) send(route, format string, args ...any) string {
	d.Helper()
	return d.post("/api/v2/"+route, "application/json", fmt.Sprintf(`{"table":%q,%s}`, d.name, fmt.Sprintf(format, args...)))
}

// write writes rows of the form "CLOSE REPORT_DATE [DECLARE_DATE]".
func (d datedTable) write(rows ...string) string {
	d.Helper()
	for i, row := range rows {
		f := append(strings.Fields(row), "")
		rows[i] = fmt.Sprintf(`{"subject":"A","close":%s,"report_date":%q,"declare_date":%q}`, f[0], f[1], f[2])
	}
	return d.send("rows", `"rows":[%s]`, strings.Join(rows, ","))
}

// save writes through the legacy route, which stores instants.
func (d datedTable) save(date, declared string) {
	d.Helper()
	d.post("/data/v1/save?table="+d.name, "*/*", fmt.Sprintf(`{"id":"A","declare_date":%q,"data":{%q:[1]}}`, declared, date))
}

// has compares the closes of all versions in a range, newest first.
func (d datedTable) has(from, to, want string) {
	d.Helper()
	fields := fmt.Sprintf(`"subjects":["A"],"ids":["close"],"superseded":true,"from":%q,"to":%q`, from, to)
	rows, err := csv.NewReader(strings.NewReader(d.post("/api/v2/period", "text/csv", fmt.Sprintf(`{"table":%q,%s}`, d.name, fields)))).ReadAll()
	if err != nil {
		d.Fatal(err)
	}
	var got []string
	for _, row := range rows[1:] {
		got = append(got, row[slices.Index(rows[0], "close")])
	}
	values := len(strings.Fields(want)) // JSON omits a missing value.
	if asJSON := d.send("period", "%s", fields); strings.Join(got, " ") != want || strings.Count(asJSON, `"close"`) != values {
		d.Errorf("from %q to %q: got %v and %s, want %s", from, to, got, asJSON, want)
	}
}

func (d datedTable) says(got, want string) {
	d.Helper()
	if !strings.Contains(got, want) {
		d.Errorf("got %s, want %s", got, want)
	}
}

func TestHTTPReadsLocalDates(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	for front, p := range map[string]*process{"node": node, "gateway": startGateway(t, []string{node.addrs["native"]})} {
		t.Run(front, func(t *testing.T) {
			tables := 0
			table := func(zone string) datedTable {
				tables++
				d := datedTable{t, p.addrs["http"], fmt.Sprint(front, tables)}
				d.post("/api/v2/tables", "*/*", fmt.Sprintf(`[{"name":%q,"cadence":"day","market_zone":%q,"indicators":[{"id":"close"}]}]`, d.name, zone))
				return d
			}
			checkReportTexts(table)
			checkDeclareTexts(table)
			checkMidnightAmongTimes(table(""))
			checkMidnightInQueries(table(""))
			checkJoinOfStoredInstants(table(""), node.addrs["native"])
			checkLatestTimeWins(table("America/New_York"))
			checkRangeOfASavedScreen(table("America/New_York"))
		})
	}
}

const tokyoMidnight = "2024-01-09T00:00:00+09:00"

// The text that wrote a report finds, updates and deletes it, and no other.
func checkReportTexts(table func(zone string) datedTable) {
	for _, c := range []struct {
		zone, text, stored string
		saved              bool
	}{
		{"", tokyoMidnight, "2024-01-09T00:00:00Z", false},
		{"", tokyoMidnight, "2024-01-08T15:00:00Z", true},
		{"", "2024-01-09T00:00:00-05:00", "2024-01-09T05:00:00Z", false},
		{"America/New_York", "2024-01-09T19:00:00-05:00", "2024-01-09T00:00:00Z", false},
		{"America/New_York", "2024-01-09T19:00:00-05:00", "2024-01-09T00:00:00Z", true},
		{"America/New_York", "2024-01-10T00:30:00Z", "2024-01-09T00:00:00Z", false},
		{"America/New_York", "1704846600", "2024-01-09T00:00:00Z", false},
		{"America/New_York", tokyoMidnight, "2024-01-09T00:00:00Z", false},
		{"Australia/Sydney", "2024-01-09T10:59:59+11:00", "2024-01-09T00:00:00Z", false},
		{"Australia/Sydney", "2024-01-08T23:59:59Z", "2024-01-09T00:00:00Z", false},
	} {
		d := table(c.zone)
		d.write("8 2024-01-08", "10 2024-01-10")
		if c.saved {
			d.save(c.text, "")
		} else {
			d.write("1 " + c.text)
		}
		d.has(c.stored, c.stored, "1")
		d.write("9 " + c.text)
		d.has(c.text, c.text, "9")
		d.has("", "", "10 9 8")
		d.says(d.send("recent", `"subjects":["A"],"ids":["close"],"periods":[%q]`, c.text), `"close":9`)
		d.send("delete", `"what":"reports","from":%q,"to":%[1]q`, c.text)
		d.has("", "", "10 8")
	}
}

func checkDeclareTexts(table func(zone string) datedTable) {
	for _, c := range []struct{ zone, saved, text string }{
		{"", tokyoMidnight, tokyoMidnight},
		{"", "2024-01-09", tokyoMidnight},
		{"", "2024-01-09", "2024-01-09T00:00:00-05:00"},
		{"Asia/Tokyo", tokyoMidnight, tokyoMidnight},
		{"Asia/Tokyo", "2024-01-09", "2024-01-09T08:59:59+09:00"},
		{"America/New_York", "2024-01-10T00:30:00Z", "2024-01-09T19:30:00-05:00"},
	} {
		d := table(c.zone)
		d.write("8 2023 2024-01-08", "11 2023 2024-01-11")
		d.save("2023", c.saved)
		d.write("9 2023 " + c.text)
		d.has("", "", "11 9 8")
		d.send("delete", `"what":"reports","declared_from":%q,"declared_to":%[1]q`, c.text)
		d.has("", "", "11 8")
	}
}

// The bar of 09:00 in Tokyo is at 00:00:00Z, and midnight must not be confused with it.
func checkMidnightAmongTimes(d datedTable) {
	d.write("0 2024-01-08T15:00:00Z", "9 2024-01-09T09:00:00+09:00", "10 2024-01-09T10:00:00+09:00")
	d.write("1 " + tokyoMidnight)
	d.has("", tokyoMidnight, "1")
	d.says(d.send("snapshot", `"subjects":["A"],"ids":["close"],"timestamp":%q`, tokyoMidnight), `"close":1}`)
	d.send("delete", `"what":"reports","to":%q`, tokyoMidnight)
	d.has("", "", "10 9")
}

func checkMidnightInQueries(d datedTable) {
	d.write("8 2024-01-08", "9 "+tokyoMidnight+" "+tokyoMidnight, "10 2024-01-10")
	d.says(d.send("snapshot", `"subjects":["A"],"ids":["close"],"timestamp":%q,"known_at":%[1]q`, tokyoMidnight), `"close":9`)
	d.says(d.send("screen", `"universe":{"subjects":["A"]},"columns":["close"],"at":%q,"known_at":"at"`, tokyoMidnight), `"close":9`)
	for _, fields := range []string{`"rows":[{"subject":"A","date":%q}]`, `"from":%q,"to":%[1]q`} {
		body := fmt.Sprintf(`{"table":%q,"columns":["close"],%s}`, d.name, fmt.Sprintf(fields, tokyoMidnight))
		d.says(d.post("/api/v2/panel", "text/csv", body), ",9\n")
	}
}

// The next midnight in Tokyo is within the UTC day, and a join must not see what is stored there.
func checkJoinOfStoredInstants(d datedTable, native string) {
	const next, want = "2024-01-10T00:00:00+09:00", "A,2024-01-09,9\n"
	d.save(tokyoMidnight, "")
	d.write("9 " + tokyoMidnight)
	d.save(tokyoMidnight, next)
	d.save(next, "")
	body := fmt.Sprintf(`{"table":%q,"columns":["close"],"rows":[{"subject":"A","date":%q}]}`, d.name, tokyoMidnight)
	d.says(d.post("/api/v2/panel", "text/csv", body), want)
	rows := fileIn(d.T, d.TempDir(), "rows.csv", "subject,date\nA,"+tokyoMidnight+"\n")
	d.says(must(d.T, "panel", "-table", d.name, "-columns", "close", "-rows", rows, "-addr", native), want)

	body = fmt.Sprintf(`{"table":%q,"columns":["close"],"from":%q,"to":%[2]q}`, d.name, tokyoMidnight)
	for _, got := range []string{d.post("/api/v2/panel", "text/csv", body),
		must(d.T, "panel", "-table", d.name, "-columns", "close", "-from", tokyoMidnight, "-to", tokyoMidnight, "-addr", native)} {
		if !strings.Contains(got, "A,2024-01-08,") || strings.Contains(got, "A,2024-01-09,") {
			d.Errorf("a range of that text must have only the UTC day of its report:\n%s", got)
		}
	}
}

func checkLatestTimeWins(d datedTable) {
	d.says(d.write("3 2024-01-09T19:30:00-05:00", "2 2024-01-09T19:00:00-05:00", "1 2024-01-09"), `{"count":3}`)
	d.has("", "", "3")
	d.write("5 2024-01-09T16:00:00Z", "4 2024-01-09T15:00:00Z")
	d.has("", "", "5")
}

// A request with a saved screen need not name its table, whose zone still applies.
func checkRangeOfASavedScreen(d datedTable) {
	const evening = "2024-01-09T19:30:00-05:00"
	d.write("9 "+evening, "10 2024-01-10")
	d.post("/api/v2/tables", "*/*", fmt.Sprintf(`[{"name":%q,"screens":[{"name":%[1]q,"columns":["close"]}]}]`, d.name))
	got := d.post("/api/v2/panel", "text/csv", fmt.Sprintf(`{"saved":%q,"from":%q,"to":%[2]q}`, d.name, evening))
	if !strings.HasSuffix(got, "close\nA,2024-01-09,9\n") {
		d.Errorf("the panel of that evening is %q", got)
	}
}
