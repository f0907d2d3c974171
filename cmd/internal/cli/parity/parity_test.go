package parity

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// untidy gives a database each difference that lies in the data.
const untidy = `
	update finance_data set operating_income = null where subject_key = '33:03';
	update finance_data set stock_name = '' where subject_key = '33:04' and period = '596001';
	update finance_data set topic = 'old', category = 'fund' where subject_key = '33:05' and period = '596004';
	update finance_data set year = null where subject_key = '33:06' and period = '596002';
	insert into finance_data select * from finance_data where subject_key = '33:07'`

// legacyDatabase returns a database whose report dates are midnights at an offset from UTC.
func legacyDatabase(t *testing.T, hours int, statements string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "finance.db")
	db, err := sql.Open("sqlite", path)
	check(t, err)
	defer db.Close()
	_, err = db.Exec(`create table finance_data(subject_key text, stock_name text, report_date integer, end_date text, year text, period text,
		operating_income real, parent_holder_net_profit real, category text, topic text)`)
	check(t, err)
	for quarter := 1; quarter <= 4; quarter++ {
		end := time.Date(2023, time.Month(3*quarter+1), 0, 0, 0, 0, 0, time.FixedZone("", hours*60*60))
		_, err := db.Exec(`with recursive n(i) as (select 1 union all select i + 1 from n where i < 60)
			insert into finance_data select printf('33:%02d', i), '公司' || i, ?1, ?2, '2023', ?3, i % 50 * ?4, 30.5 - i, 'stock', 'pool' from n`,
			end.Unix(), end.Format(time.DateOnly), fmt.Sprint(596005-quarter), quarter)
		check(t, err)
	}
	_, err = db.Exec(statements)
	check(t, err)
	return path
}

// legacyGateway stands in for the gateway of a legacy server that has a database. It responds as
// the model does, so these tests judge the node and the comparison, but not the model of that
// server.
func legacyGateway(t *testing.T, path string) string {
	t.Helper()
	rows, err := sqlitedb.ReadLegacyRows(t.Context(), path)
	check(t, err)
	db, err := newDatabase(rows)
	check(t, err)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"status":"ok","nodes":["slave"]}`) })
	mux.HandleFunc("POST /data/kamaitachi/api/data/v1/", func(w http.ResponseWriter, r *http.Request) {
		q := request{period: strings.Contains(r.URL.Path, "/period")}
		if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
			t.Error(err)
		}
		if order, ok := q.Order.(float64); ok {
			q.Order = int(order)
		}
		fmt.Fprint(w, model{db, legacyServer}.respond(&q))
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func serverAt(addr string) Server {
	return Server{URL: &url.URL{Scheme: "http", Host: addr}, Client: http.DefaultClient}
}

// compare imports files into a new node, and compares it with a legacy server that has a database.
func compare(t *testing.T, database, served string, imported ...string) (report *Report, output string) {
	t.Helper()
	node := clustertest.Start(t, clustertest.Options{Nodes: 1, Alone: true}).Nodes[0]
	args := append([]string{"import", "-addr", node.Native}, imported...)
	if out, err := exec.CommandContext(t.Context(), clustertest.Program(t), args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	report, err := Run(t.Context(), Options{Database: database, Legacy: serverAt(legacyGateway(t, served)), New: serverAt(node.HTTP), Requests: 400, Seed: 1})
	check(t, err)
	var text strings.Builder
	report.Print(&text)
	return report, text.String()
}

func TestAMigratedNodeHasOnlyKnownDifferences(t *testing.T) {
	t.Parallel()
	for _, hours := range []int{0, 8} {
		path := legacyDatabase(t, hours, "")
		if report, output := compare(t, path, path, path); report.Unexpected() > 0 || report.equal < 250 {
			t.Errorf("UTC+%d:\n%s", hours, output)
		}
	}
}

func TestAnEmptyNameIsNoKnownDifference(t *testing.T) {
	t.Parallel()
	empty := legacyDatabase(t, 8, "update finance_data set stock_name = ''")
	if report, output := compare(t, empty, empty, empty); report.Unexpected() > 0 || report.equal < 250 || strings.Contains(output, "known: names") {
		t.Errorf("a migrated node:\n%s", output)
	}
	keys := legacyDatabase(t, 8, "update finance_data set stock_name = null")
	if report, output := compare(t, empty, empty, keys); report.Unexpected() == 0 {
		t.Errorf("a node that returns keys as names:\n%s", output)
	}
}

func TestAnUntidyDatabaseProvokesEachClass(t *testing.T) {
	t.Parallel()
	path := legacyDatabase(t, 8, untidy)
	report, output := compare(t, path, path, path)
	page, err := os.ReadFile("../../../../docs/legacy/http-compatibility.md")
	check(t, err)
	for _, one := range differences {
		if !strings.Contains(string(page), "\n| "+one.name+" | ") {
			t.Errorf("the Parity table has no row %q", one.name)
		}
		if one.bit != unlimitedRows && !strings.Contains(output, "known: "+one.name+" (") {
			t.Errorf("no request provokes %q", one.name)
		}
	}
	if report.Unexpected() > 0 || t.Failed() {
		t.Error(output)
	}
}

func TestOtherDifferencesAreUnexpected(t *testing.T) {
	t.Parallel()
	path, other := legacyDatabase(t, 8, untidy), legacyDatabase(t, 8, untidy+"; update finance_data set parent_holder_net_profit = 1 where subject_key = '33:07'")
	const instants = "select subject_key as subject, stock_name as name, report_date, year, period, operating_income, parent_holder_net_profit, " +
		"topic as topics from finance_data"
	for want, c := range map[string]struct {
		served   string
		imported []string
	}{
		"period data":                 {path, []string{"-duplicates", "last", "-query", instants, path}}, // Each end_date is a day early.
		"snapshot data":               {path, []string{other}},
		"period of the legacy server": {other, []string{path}},
	} {
		if report, output := compare(t, path, c.served, c.imported...); report.Unexpected() == 0 || !strings.Contains(output, "UNEXPECTED: "+want+" (") {
			t.Errorf("want %q:\n%s", want, output)
		}
	}
}

func TestWrongAddressesAreNamed(t *testing.T) {
	t.Parallel()
	path := legacyDatabase(t, 0, "")
	node := clustertest.Start(t, clustertest.Options{Nodes: 1, Alone: true}).Nodes[0]
	check(t, exec.CommandContext(t.Context(), clustertest.Program(t), "import", "-addr", node.Native, path).Run())
	legacy := serverAt(legacyGateway(t, path))
	for want, first := range map[string]Server{"both servers": legacy, "is Kamaitachi": serverAt(node.HTTP)} {
		if _, err := Run(t.Context(), Options{Database: path, Legacy: first, New: legacy, Requests: 10}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
