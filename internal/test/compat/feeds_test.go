package compat

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

func TestOldFeedFileKeepsItsMeaning(t *testing.T) {
	t.Parallel()
	db, dir := dbtest.StartPostgres(t).PostgresDatabase(t), t.TempDir()
	db.Exec(read(t, "testdata/feeds.sql"))
	// The key backfill is the upgrade step of the changelog.
	config := strings.NewReplacer("= URL", "= "+db.URL, "= SLOT", "= "+db.Name,
		"dated-by = commit", "dated-by = commit\nbackfill = true").Replace(read(t, "testdata/feeds.ini"))
	check(t, os.WriteFile(filepath.Join(dir, "feeds.ini"), []byte(config), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "feeds.map"), []byte(read(t, "testdata/feeds.map")), 0o600))

	c := startAlone(t)
	node := c.Nodes[0]
	feeder := exec.CommandContext(t.Context(), clustertest.Program(t), "feed", "-config", filepath.Join(dir, "feeds.ini"), "-addr", node.Native)
	log, err := os.Create(filepath.Join(dir, "log"))
	check(t, err)
	defer log.Close()
	feeder.Stderr = log
	check(t, feeder.Start())
	t.Cleanup(func() {
		feeder.Wait()
		t.Log(read(t, log.Name()))
	})
	c.Within("all feeds have copied their tables", func() bool {
		return strings.Count(read(t, log.Name()), "the table equals the source") >= strings.Count(config, "\n[feed ")
	})
	// The quotes are polled apart from the copy.
	c.Within("the quotes are stored", func() bool {
		return strings.Count(get(t, node.HTTP, "/api/v2/export?format=csv&table=bars"), quoteTime) == 2
	})
	expectLines(t, "testdata/feeds.txt", storedByFeeds(t, node.HTTP))
}

// storedByFeeds returns the settings and the exported reports of a node's tables, and its subjects.
func storedByFeeds(t *testing.T, address string) (stored []string) {
	t.Helper()
	var catalog struct {
		Data []struct {
			Name, Cadence, Series, Placement string
			Number                           int
		}
	}
	check(t, json.Unmarshal([]byte(get(t, address, "/api/v2/tables")), &catalog))
	for _, table := range catalog.Data {
		if table.Number <= builtInTables {
			continue
		}
		// The end of the range leaves out the reports that dated-by stores at today's date.
		rows := get(t, address, "/api/v2/export?format=csv&to=2025&table="+table.Name)
		lines := strings.Split(strings.TrimSpace(withoutNewClaims(t, rows)), "\n")
		for _, line := range lines {
			stored = append(stored, table.Name+": "+line)
		}
		stored = append(stored, fmt.Sprintf("%s: %d reports, cadence %q, series %q, placement %q",
			table.Name, len(lines)-1, table.Cadence, table.Series, table.Placement))
	}
	for _, query := range []string{"history=true", "tag.hidden,by=listings"} {
		var subjects struct{ Data []map[string]any }
		check(t, json.Unmarshal([]byte(get(t, address, "/api/v2/subjects?"+query)), &subjects))
		for _, subject := range subjects.Data {
			stored = appendLeaves(stored, fmt.Sprint("subject ", subject["subject"], " with ", query, ": "), subject)
		}
	}
	return stored
}

// withoutNewClaims removes from an export the tags in which the feeds of subjects record what they
// have given. The release of the feed file stored them only for feeds that shared an attribute.
func withoutNewClaims(t *testing.T, export string) string {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(export)).ReadAll()
	check(t, err)
	for _, tag := range []string{"tag.companies_owns", "tag.listings_owns"} {
		column := slices.Index(rows[0], tag)
		for i := 0; column >= 0 && i < len(rows); i++ {
			rows[i] = slices.Delete(rows[i], column, column+1)
		}
	}
	var out strings.Builder
	check(t, csv.NewWriter(&out).WriteAll(rows))
	return out.String()
}

// quoteTime is the time of both quotes in feeds.sql.
const quoteTime = "1704760200"

// builtInTables is the number of tables of a new node.
const builtInTables = 3
