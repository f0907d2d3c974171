//go:build unix

package feeds_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// form says which fronts can have a spelling.
type form int

const (
	anyType   form = iota // text everywhere, and a timestamptz
	textOnly              // a timestamptz cannot express it
	wallClock             // it has no zone: a timestamp or a naive datetime, which HTTP does not accept
)

// spelling is a text, with the UTC day on which a daily table stores it as a report date and as a
// declare date.
type spelling struct {
	form                  form
	text, report, declare string
}

// spellings has, for each zone, times on both sides of local midnight before and after each change
// of the clocks. Shanghai last changed them in 1991.
var spellings = map[string][]spelling{
	"America/New_York": {
		{textOnly, "2024-01-10", "2024-01-10", "2024-01-10"},
		{textOnly, "20240110", "2024-01-10", "2024-01-10"},
		{textOnly, "1704844800", "2024-01-10", "2024-01-10"},
		{textOnly, "1704846600", "2024-01-09", "2024-01-10"},
		{textOnly, "2024-01-10T00:00:00Z", "2024-01-10", "2024-01-10"},
		{textOnly, "2024-01-10T00:00:00+09:00", "2024-01-10", "2024-01-10"},
		{anyType, "2024-01-10T00:00:00-05:00", "2024-01-10", "2024-01-10"},
		{anyType, "2024-01-09T19:00:00-05:00", "2024-01-09", "2024-01-10"},
		{anyType, "2024-01-09 19:30:00.25-05:00", "2024-01-09", "2024-01-10"},
		{anyType, "2024-07-09T20:00:00-04:00", "2024-07-09", "2024-07-10"},
		{anyType, "2024-03-10T04:59:59Z", "2024-03-09", "2024-03-10"},
		{anyType, "2024-03-11T04:00:00Z", "2024-03-11", "2024-03-11"},
		{anyType, "2024-11-03T04:00:00Z", "2024-11-03", "2024-11-03"},
		{anyType, "2024-11-04T04:59:59Z", "2024-11-03", "2024-11-04"},
		{wallClock, "2024-01-09 19:00:00", "2024-01-09", "2024-01-10"},
		{wallClock, "2024-03-10 02:30:00", "2024-03-10", "2024-03-10"}, // the clocks skip it
		{wallClock, "2024-11-03 01:30:00", "2024-11-03", "2024-11-03"}, // they repeat it
	},
	"Europe/London": {
		{textOnly, "2024/03/31", "2024-03-31", "2024-03-31"},
		{anyType, "2024-03-31T00:00:00+00:00", "2024-03-31", "2024-03-31"},
		{anyType, "2024-04-01T00:00:00+01:00", "2024-04-01", "2024-04-01"},
		{anyType, "2024-03-30T23:30:00Z", "2024-03-30", "2024-03-30"},
		{anyType, "2024-03-31T23:30:00Z", "2024-04-01", "2024-04-01"},
		{anyType, "2024-10-26T23:30:00Z", "2024-10-27", "2024-10-27"},
		{anyType, "2024-10-27T23:30:00Z", "2024-10-27", "2024-10-27"},
		{wallClock, "2024-07-01 00:30:00", "2024-07-01", "2024-07-01"},
		{wallClock, "2024-07-01 23:30:00", "2024-07-01", "2024-07-01"},
	},
	"Asia/Shanghai": {
		{textOnly, "2024Q1", "2024-03-31", "2024-03-31"},
		{textOnly, "1709568000", "2024-03-05", "2024-03-05"},
		{anyType, "2024-03-05T00:00:00+08:00", "2024-03-05", "2024-03-05"},
		{anyType, "2024-03-05T07:59:59+08:00", "2024-03-05", "2024-03-05"},
		{anyType, "2024-03-05T08:00:00+08:00", "2024-03-05", "2024-03-05"},
		{anyType, "2024-03-04T16:00:00-05:00", "2024-03-05", "2024-03-05"},
		{anyType, "1991-09-14T15:30:00Z", "1991-09-15", "1991-09-15"},
		{anyType, "1991-09-15T15:30:00Z", "1991-09-15", "1991-09-15"},
		{wallClock, "2024-03-05 00:00:00", "2024-03-05", "2024-03-05"},
		{wallClock, "2024-03-05 21:00:00", "2024-03-05", "2024-03-05"},
	},
	"Australia/Sydney": {
		{anyType, "2024-10-04T10:00:00+10:00", "2024-10-04", "2024-10-04"},
		{anyType, "2024-10-07T10:00:00+11:00", "2024-10-07", "2024-10-07"},
		{anyType, "2024-10-07T00:00:00+11:00", "2024-10-07", "2024-10-07"},
		{anyType, "2024-04-06T13:30:00Z", "2024-04-07", "2024-04-07"},
		{anyType, "2024-04-07T13:30:00Z", "2024-04-07", "2024-04-07"},
		{anyType, "2024-10-05T13:30:00Z", "2024-10-05", "2024-10-05"},
		{anyType, "2024-10-06T13:30:00Z", "2024-10-07", "2024-10-07"},
		{wallClock, "2024-10-06 02:30:00", "2024-10-06", "2024-10-06"},
		{wallClock, "2024-10-07 16:00:00", "2024-10-07", "2024-10-07"},
	},
}

// spelledTable is the table that one front fills for one zone.
type spelledTable struct {
	Table string           `json:"table"`
	Rows  []map[string]any `json:"rows"`
	zone  string
	want  map[string]string // by subject
}

// spelledTables returns the tables of a front, with the spellings from one form to another.
func spelledTables(front string, from, to form) (tables []spelledTable) {
	for zone, all := range spellings {
		t := spelledTable{Table: front + "_" + strings.ToLower(filepath.Base(zone)), zone: zone, want: map[string]string{}}
		for i, s := range all {
			if s.form >= from && s.form <= to {
				t.Rows = append(t.Rows, map[string]any{"subject": subjects[i], "report_date": s.text, "declare_date": s.text, "v": 1})
				t.want[subjects[i]] = s.report + "T00:00:00Z " + s.declare
			}
		}
		tables = append(tables, t)
	}
	return tables
}

func TestSpellingsGiveOneDayOnAllFronts(t *testing.T) {
	w := postgres(t, "SELECT 1")
	for _, front := range []func(*world) []spelledTable{spellInFiles, spellOverHTTP, spellInFeeds, spellInPython} {
		for _, table := range front(w) {
			w.awaitDays(table)
		}
	}
}

func (w *world) awaitDays(t spelledTable) {
	w.Helper()
	w.table = t.Table
	w.eventually(func() error {
		r, err := w.stored()
		got := map[string]string{}
		for i, h := range r.Heads {
			got[r.Subjects[i].Key] += time.Unix(h.ReportDate, 0).UTC().Format(time.RFC3339) + " " +
				time.Unix(h.DeclareDate.Seconds, 0).UTC().Format(time.DateOnly)
		}
		if err == nil && !maps.Equal(got, t.want) {
			err = fmt.Errorf("%s has\n%q, want\n%q", t.Table, got, t.want)
		}
		return err
	})
}

func (w *world) tempFile(content string) string {
	path := filepath.Join(w.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		w.Fatal(err)
	}
	return path
}

// createAll creates the tables.
func (w *world) createAll(tables []spelledTable) []spelledTable {
	var put protocol.PutTables
	for _, t := range tables {
		put.Tables = append(put.Tables, protocol.Table{Name: t.Table, Cadence: protocol.CadenceDay, MarketZone: t.zone,
			Indicators: []protocol.Indicator{{ID: "v"}}})
	}
	if _, err := w.sdk.PutTables(w.Context(), &put); err != nil {
		w.Fatal(err)
	}
	return tables
}

func spellInFiles(w *world) (tables []spelledTable) {
	for format, lines := range map[string][2]string{
		"csv":    {"subject,report_date,declare_date,v\n", "%s,%s,%[2]s,1\n"},
		"ndjson": {"", `{"subject":%q,"report_date":%q,"declare_date":%[2]q,"v":1}` + "\n"},
	} {
		for _, t := range spelledTables(format, anyType, wallClock) {
			content := lines[0]
			for _, row := range t.Rows {
				content += fmt.Sprintf(lines[1], row["subject"], row["report_date"])
			}
			w.run(0, []string{"import", w.tempFile(content), "-format", format, "-table", t.Table, "-create", "-market-zone", t.zone})
			tables = append(tables, t)
		}
	}
	return tables
}

func spellOverHTTP(w *world) []spelledTable {
	tables := w.createAll(spelledTables("http", anyType, textOnly))
	for _, t := range tables {
		body, _ := json.Marshal(t)
		r, err := http.Post("http://"+w.cluster.Nodes[0].HTTP+"/api/v2/rows", "application/json", strings.NewReader(string(body)))
		if err != nil {
			w.Fatal(err)
		}
		answer, _ := io.ReadAll(r.Body)
		if r.Body.Close(); r.StatusCode != http.StatusOK {
			w.Fatalf("%s: %s", t.Table, answer)
		}
	}
	return tables
}

// spellInFeeds checks a copy and the deletes of its rows, and then inserts the rows again.
func spellInFeeds(w *world) (tables []spelledTable) {
	config, inserts, deletes := "[source db]\nurl = "+w.url+"\n", "", ""
	for kind, forms := range map[string][2]form{"text": {anyType, wallClock}, "timestamptz": {anyType, anyType}, "timestamp": {wallClock, wallClock}} {
		for _, t := range spelledTables(kind, forms[0], forms[1]) {
			w.db.Exec(fmt.Sprintf("CREATE TABLE %s (subject text, report_date %s, declare_date %[2]s, v int, "+
				"PRIMARY KEY (subject, report_date, declare_date))", t.Table, kind))
			for _, row := range t.Rows {
				inserts += fmt.Sprintf("INSERT INTO %s VALUES ('%s', '%s', '%[3]s', 1);", t.Table, row["subject"], row["report_date"])
			}
			config += fmt.Sprintf("[feed %s]\nfrom = %[1]s\ncadence = day\nmarket-zone = %s\n", t.Table, t.zone)
			tables, deletes = append(tables, t), deletes+"DELETE FROM "+t.Table+";"
		}
	}
	w.db.Exec(inserts)
	w.launch("-config", w.tempFile(config))
	for _, t := range tables {
		w.awaitDays(t)
	}
	w.db.Exec(deletes)
	for _, t := range tables {
		w.awaitDays(spelledTable{Table: t.Table})
	}
	w.db.Exec(inserts)
	return tables
}

// spellingScript writes each row, finds and deletes it by its own dates, and writes it again.
const spellingScript = `
import datetime, json, sys, kamaitachi
client = kamaitachi.Client(sys.argv[1], timeout=60)
for t in json.load(sys.stdin):
    table, rows = t["table"], t["rows"]
    for row in rows:
        if len(row["report_date"]) == len("2024-01-09 19:00:00"):
            row["report_date"] = row["declare_date"] = datetime.datetime.fromisoformat(row["report_date"])
    client.put(rows, table=table)
    for row in rows:
        at = row["report_date"]
        where = dict(subjects=row["subject"], start=at, end=at, table=table)
        assert len(client.period("v", **where)) == 1, row
        assert client.remove("reports", declared_start=at, declared_end=at, **where).reports == 1, row
        client.put([row], table=table)
`

func spellInPython(w *world) []spelledTable {
	tables := w.createAll(spelledTables("python", anyType, wallClock))
	input, _ := json.Marshal(tables)
	c := exec.CommandContext(w.Context(), need.Program(w, cmp.Or(os.Getenv("PYTHON"), "python3")), "-B", "-c", spellingScript, w.addr)
	c.Dir, c.Stdin = "../../../../clients/python", strings.NewReader(string(input))
	if out, err := c.CombinedOutput(); err != nil {
		w.Fatalf("%v: %s", err, out)
	}
	return tables
}
