package e2e_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

const legacyPeriod, legacySnapshot = "/kamaitachi/api/data/v1/period", "/kamaitachi/api/data/v1/snapshot"

// The local midnights of 30 September and 31 December 2023 in Shanghai, and their lead over UTC.
const thirdQuarter, fourthQuarter, shanghaiLead = 1696003200, 1703952000, 8 * 60 * 60

// httpFront is the HTTP port of a node or a gateway. The address may begin with credentials.
type httpFront struct {
	t    *testing.T
	addr string
}

func (h httpFront) want(method, path, body, want string) {
	h.t.Helper()
	if _, response := clustertest.Ask(h.addr, method, path, body); !strings.Contains(response, want) {
		h.t.Errorf("%s %s: want %s in:\n%.2000s", path, body, want, response)
	}
}

var dayOrIncome = regexp.MustCompile(`"(?:end_date|operating_income)":"?([0-9.-]+)`)

// wantReports checks the days and the incomes that a query of the first subject returns.
func (h httpFront) wantReports(path, fields, want string) {
	h.t.Helper()
	_, response := clustertest.Ask(h.addr, http.MethodPost, path, `{"ids":"operating_income","subjects":"33:000001",`+fields+`}`)
	var got []string
	for _, match := range dayOrIncome.FindAllStringSubmatch(response, -1) {
		got = append(got, match[1])
	}
	if strings.Join(got, " ") != want || !strings.Contains(response, `"data":[`) {
		h.t.Errorf("%s %s: want %q:\n%s", path, fields, want, response)
	}
}

// checkMigratedReports checks the reports of shanghaiDatabase. An unknown field makes a gateway
// decode a query that it would otherwise pass on.
func checkMigratedReports(t *testing.T, f httpFront) {
	t.Helper()
	const third, fourth = "2023-09-30 1300", "2023-12-31 1400"
	for _, unknown := range []string{"", `,"unknown":1`} {
		between := func(from, to int64, want string) {
			t.Helper()
			f.wantReports(legacyPeriod, fmt.Sprintf(`"from":%d,"to":%d%s`, from, to, unknown), want)
		}
		between(thirdQuarter, fourthQuarter, fourth+" "+third)
		between(thirdQuarter+1, fourthQuarter, fourth)
		between(thirdQuarter, fourthQuarter-1, third)
		between(thirdQuarter+shanghaiLead, fourthQuarter+shanghaiLead, fourth)
		between(fourthQuarter+1, fourthQuarter+2, "")
		f.wantReports(legacyPeriod, fmt.Sprintf(`"from":"%d","to":"20231231"%s`, thirdQuarter+shanghaiLead, unknown), fourth)
		f.wantReports(legacySnapshot, fmt.Sprintf(`"timestamp":%d%s`, fourthQuarter, unknown), "1400")
		f.wantReports(legacySnapshot, fmt.Sprintf(`"timestamp":%d%s`, fourthQuarter-1, unknown), "1300")
		f.wantReports("/api/v1/snapshot/recent", fmt.Sprintf(`"periods":["20231231","%d"]%s`, thirdQuarter, unknown), fourth+" "+third)
	}
	f.wantReports("/api/v2/period", `"from":"2023-12-31","to":"2023-12-31"`, fourth)
	f.wantReports("/api/v2/period", `"from":"2023-12-31T00:00:00+08:00","to":"2023-12-31T00:00:00+08:00"`, fourth)
	f.want(http.MethodGet, "/data/v1/get/33:000001?table=finance", "", fmt.Sprintf(`"%d":[1400,`, fourthQuarter))
	f.want(http.MethodPost, "/data/v1/search", fmt.Sprintf(`{"table":"finance","startTime":%d}`, thirdQuarter+1),
		fmt.Sprintf(`"data":{"%d":[1400,`, fourthQuarter))
	f.want(http.MethodGet, "/api/v2/export?format=csv&subjects=33:000001&to=2023-12-31T00:00:00%2B08:00", "", "2023-12-31")
}

// checkSeparateRows checks that a client of /data/v1 neither sees nor changes the reports.
func checkSeparateRows(t *testing.T, f httpFront) {
	t.Helper()
	const row = `"data":{"1672502400":[7,8,9]}`
	f.want(http.MethodGet, "/data/v1/get/33:000001?tableId=1", "", `"code":404`)
	f.want(http.MethodPost, "/data/v1/save?id=1", `{"id":"33:000001",`+row+`}`, `"code":200`)
	f.want(http.MethodGet, "/data/v1/get/33:000001?tableId=1", "", row)
	f.want(http.MethodPost, "/data/v1/search", `{}`, row)
	f.want(http.MethodPost, "/data/v1/search", `{"tableId":0}`, row)
	f.want(http.MethodPost, "/data/v1/search", `{"tableId":1,"unknown":1}`, `"count":1`)
	f.want(http.MethodDelete, "/data/v1/delete/33:000001?tableId=1", "", `"code":200`)
	f.want(http.MethodGet, "/data/v1/get/33:000001", "", `"code":404`)
	f.wantReports(legacyPeriod, `"from":1,"to":9223372036854775807`, "2023-12-31 1400 2023-09-30 1300 2023-06-30 1200 2023-03-31 1100")
}

// wantOutput runs a command, checks its status and a text in its output, and returns that output.
func wantOutput(t *testing.T, status int, text string, args ...string) string {
	t.Helper()
	got, out, errs := run(t, args...)
	if out += errs; got != status || !strings.Contains(out, text) {
		t.Fatalf("%q: status %d, want %d and %q:\n%s", args, got, status, text, out)
	}
	return out
}

func TestAMigratedReportHasOneDay(t *testing.T) {
	t.Parallel()
	node, file := start(t, t.TempDir()), shanghaiDatabase(t)
	addr := node.addrs["native"]
	gateway := httpFront{t, startGateway(t, []string{addr}).addrs["http"]}
	// The gateway now has a copy of the catalog that the import makes outdated.
	gateway.wantReports(legacyPeriod, `"from":1,"unknown":1`, "")
	wantOutput(t, 0, "would get the market zone Asia/Shanghai", "import", "-addr", addr, "-dry-run", file)
	wantOutput(t, 0, "now has the market zone", "import", "-addr", addr, "-rows-table", "none", file)
	gateway.wantReports(legacyPeriod, fmt.Sprintf(`"from":%d,"to":%[1]d,"unknown":1`, fourthQuarter), "2023-12-31 1400")
	gateway.want(http.MethodGet, "/data/v1/get/33:000001", "", "[1400,")
	for _, says := range []string{"is now the table stock_data,", "8 unchanged"} {
		wantOutput(t, 0, says, "import", "-addr", addr, file)
	}
	for _, f := range []httpFront{gateway, {t, node.addrs["http"]}} {
		checkSeparateRows(t, f)
		checkMigratedReports(t, f)
	}
	wantOutput(t, 1, "clear the setting", "delete", "-addr", addr, "-whole-table", "stock_data", "-yes")

	for _, date := range []string{"2023-12-31", "2023-12-31T00:00:00+08:00", fmt.Sprint(fourthQuarter)} {
		wantOutput(t, 0, "0 new, 0 changed, 1 unchanged", "import", "-addr", addr,
			fileIn(t, t.TempDir(), "q.csv", "subject,report_date,operating_income\n33:000001,"+date+",1400\n"))
	}
	must(t, "catalog", "set", "-addr", addr, "operating_income=ytd")
	wantOutput(t, 0, ",1400,100\n", "screen", "-addr", addr, "-subjects", "33:000001", "-o", "csv", "-columns", "ttm(operating_income), sq(operating_income)")

	exported := filepath.Join(t.TempDir(), "finance.parquet")
	must(t, "export", "-addr", addr, exported)
	must(t, "import", "-addr", addr, "-create", "-table", "copy", exported)
	must(t, "import", "-addr", addr, "-create", "-table", "fresh", file)
	for _, table := range []string{"copy", "fresh"} {
		gateway.wantReports(legacyPeriod, fmt.Sprintf(`"table":%q,"from":%d,"to":%[2]d`, table, fourthQuarter), "2023-12-31 1400")
	}
}

func TestAGatewayDoesNotFetchTheCatalogForEachQuery(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Nodes: 1, Alone: true})
	node := c.Nodes[0]
	must(t, "import", "-addr", node.Native, shanghaiDatabase(t))
	gateway := httpFront{t, startGateway(t, []string{node.Native}).addrs["http"]}
	fetches := func() float64 {
		count, _ := node.Stats()["requests_tables"].(float64)
		return count
	}
	const queries = 200
	before := fetches()
	for range queries / 2 {
		gateway.wantReports(legacyPeriod, `"from":"2023-12-31T09:00:00+08:00","unknown":1`, "2023-12-31 1400")
		gateway.wantReports(legacyPeriod, fmt.Sprintf(`"from":%d,"unknown":1`, fourthQuarter), "2023-12-31 1400")
	}
	if n := fetches() - before; n < 1 || n > queries/10 {
		t.Errorf("%d queries have fetched the catalog %v times", queries, n)
	}
}

// After each write, a gateway holds results back until it has confirmed the settings of their
// table. Meanwhile the buffers in which they arrived are used for other responses.
func TestAGatewayKeepsResultsWhileItConfirmsTheCatalog(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	must(t, "import", "-addr", node.addrs["native"], shanghaiDatabase(t))
	gateway, writer := startGateway(t, []string{node.addrs["native"]}).addrs["http"], httpFront{t, node.addrs["http"]}
	var clients sync.WaitGroup
	for quarter, ids := range []string{"operating_income", "parent_holder_net_profit", "1001,operating_income", "parent_holder_net_profit,1001"} {
		body := fmt.Sprintf(`{"ids":%q,"subjects":"33:000001,33:000002","to":%d,"unknown":1}`, ids, fourthQuarter-quarter*90*24*60*60)
		_, want := clustertest.Ask(writer.addr, http.MethodPost, legacyPeriod, body)
		clients.Go(func() {
			for i := 0; i < 40 && !t.Failed(); i++ {
				writer.want(http.MethodPost, "/data/v1/save?id=1", fmt.Sprintf(`{"id":"a","data":{"1672502400":[%d]}}`, i), `"code":200`)
				httpFront{t, gateway}.want(http.MethodPost, legacyPeriod, body, want)
			}
		})
	}
	clients.Wait()
}

func TestALargeLimitIsRejectedOnlyForALargeResult(t *testing.T) {
	t.Parallel()
	node := start(t, t.TempDir())
	rows := []string{"subject,report_date,topics,operating_income"}
	for i := range 10_001 {
		rows = append(rows, fmt.Sprintf("33:%d,2023-12-31,pool,%[1]d", i))
	}
	must(t, "import", "-addr", node.addrs["native"], fileIn(t, t.TempDir(), "pool.csv", strings.Join(rows, "\n")+"\n"))
	for _, p := range []*process{node, startGateway(t, []string{node.addrs["native"]})} {
		f := httpFront{t, p.addrs["http"]}
		for range 2 {
			f.want(http.MethodPost, legacySnapshot, `{"topic":"pool","limit":20000}`, "more than the maximum of 10000 rows")
			f.want(http.MethodPost, legacySnapshot, `{"topic":"pool","limit":20000,"offset":1}`, `{"operating_income":0}}]}`)
			f.want(http.MethodPost, "/data/v1/search", `{"limit":20000}`, "more than the maximum of 10000 rows")
		}
	}
}

var migratedFixture = filepath.Join(formatsDir, "migrated")

func checkMigratedFixture(t *testing.T, addr string) {
	t.Helper()
	f := httpFront{t, addr}
	f.want(http.MethodGet, "/data/v1/get/33:1?tableId=1", "", `"data":{"1672502400":[7]}`)
	f.want(http.MethodGet, "/data/v1/get/33:1?table=finance", "", fmt.Sprintf(`"data":{"%d":[400]}`, fourthQuarter))
	f.want(http.MethodPost, legacyPeriod, `{"subjects":"33:1"}`, `"end_date":"2023-12-31"`)
}

func TestStoredSettingsOfAMigrationOpen(t *testing.T) {
	t.Parallel()
	killed, restored := start(t, unpack(t, migratedFixture, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(migratedFixture, "backup.kama"))
	for _, p := range []*process{killed, restored} {
		checkMigratedFixture(t, p.addrs["http"])
		wantOutput(t, 0, "local_midnights: true\n    rows_table: stock_data\n", "catalog", "dump", "-addr", p.addrs["native"])
		wantOutput(t, 0, "no changes", "catalog", "apply", "-dry-run", filepath.Join(migratedFixture, "catalog.yaml"), "-addr", p.addrs["native"])
	}
}
