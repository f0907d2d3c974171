package e2e_test

import (
	"database/sql"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// shanghaiDatabase returns a legacy database whose report dates are midnights at UTC+8. It has the
// four quarters of 2023 for two subjects. The income of subject N in quarter Q is 1000 * N + 100 *
// Q.
func shanghaiDatabase(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "finance.db")
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Exec(`create table finance_data(id integer primary key, stock_code text, market_code text, subject_key text,
		stock_name text, report_date integer, end_date text, year text, period text, operating_income real,
		parent_holder_net_profit real, category text, topic text)`); err != nil {
		t.Fatal(err)
	}
	for subject := 1; subject <= 2; subject++ {
		for quarter := 1; quarter <= 4; quarter++ {
			end := time.Date(2023, time.Month(3*quarter+1), 0, 0, 0, 0, 0, time.FixedZone("UTC+8", 8*60*60))
			_, err := db.Exec(`insert into finance_data values(null, ?1, '33', '33:' || ?1, '', ?2, ?3, '2023', ?4, ?5, 7, 'stock', 'pool')`,
				fmt.Sprintf("%06d", subject), end.Unix(), end.Format(time.DateOnly), fmt.Sprint(596005-quarter), 1000*subject+100*quarter)
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	return path
}

var incomeField = regexp.MustCompile(`"operating_income":([0-9.]+)`)

// wantIncomes sends a legacy query, checks the incomes in the response, and returns the response.
func wantIncomes(t *testing.T, p *legacyProgram, path, body string, want ...string) string {
	t.Helper()
	status, response := p.ask(http.MethodPost, path, body)
	var got []string
	for _, match := range incomeField.FindAllStringSubmatch(response, -1) {
		got = append(got, match[1])
	}
	if status != http.StatusOK || !strings.HasPrefix(response, `{"status_code":0,`) || !slices.Equal(got, want) {
		t.Errorf("%s of the %s: status %d, want the incomes %v:\n%s", path, p.mode, status, want, response)
	}
	return response
}

// TestMigrationWithTheFilesOfTheLegacyServer follows docs/legacy/migration.md.
func TestMigrationWithTheFilesOfTheLegacyServer(t *testing.T) {
	t.Parallel()
	site := newLegacySite(t)
	master, slave, gateway := site.program("master", "master"), site.program("slave", "slave"), site.program("gateway", "gateway")
	file := shanghaiDatabase(t)
	must(t, "import", "-db", master.dataDir, file)
	programs := []*legacyProgram{gateway, slave, master}
	for _, p := range programs {
		p.start()
	}
	for _, p := range programs {
		p.awaitReady()
	}
	awaitHealth := func(count int) {
		t.Helper()
		site.cluster.Within(fmt.Sprintf("the gateway counts %d nodes", count), func() bool {
			status, health := gateway.ask(http.MethodGet, "/health", "")
			return (status == http.StatusOK) == (count > 0) && strings.HasSuffix(health, fmt.Sprintf(`"count":%d}`, count))
		})
	}
	awaitHealth(2)

	const (
		snapshot = `{"ids":"operating_income","subjects":"33:000001,33:000002","field":"operating_income","order":-1,"limit":10}`
		period   = `{"ids":"operating_income","subjects":"33:000001","from":1672502400,"to":1703952000}`
	)
	for p, prefix := range map[*legacyProgram]string{gateway: "/data/kamaitachi/api/data/v1", slave: "/kamaitachi/api/data/v1"} {
		wantIncomes(t, p, prefix+"/snapshot", snapshot, "2400", "1400")
		wantIncomes(t, p, prefix+"/period", period, "1400", "1300", "1200", "1100")
	}

	for _, p := range programs {
		checkMigratedReports(t, httpFront{t, fmt.Sprint("127.0.0.1:", p.port)})
	}
	checkSeparateRows(t, httpFront{t, fmt.Sprint("127.0.0.1:", gateway.port)})
	again := must(t, "import", "-addr", fmt.Sprint("127.0.0.1:", slave.port-1000), file)
	if !strings.Contains(again, "0 new, 0 changed, 8 unchanged") {
		t.Errorf("the second import:\n%s", again)
	}

	master.kill()
	slave.kill()
	awaitHealth(0)
}
