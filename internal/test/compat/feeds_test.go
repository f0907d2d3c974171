package compat

import (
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

// TestReleaseFeeds runs the feeds.ini of each release on its database, and compares what the feeds
// store. So each key keeps its meaning, and not only its name.
func TestReleaseFeeds(t *testing.T) {
	t.Parallel()
	postgres, program := dbtest.StartPostgres(t), product(t)
	for _, release := range releasesWith(t, "feeds.ini") {
		t.Run(release, func(t *testing.T) {
			input := func(name string) string { return read(t, filepath.Join("testdata", release, name)) }
			db, dir := postgres.PostgresDatabase(t), t.TempDir()
			db.Exec(input("feeds.sql"))
			config := strings.NewReplacer("= URL", "= "+db.URL, "= SLOT", "= "+db.Name).Replace(input("feeds.ini"))
			checkKeysCovered(t, program, config)
			check(t, os.WriteFile(filepath.Join(dir, "feeds.ini"), []byte(config), 0o600))
			check(t, os.WriteFile(filepath.Join(dir, "feeds.map"), []byte(input("feeds.map")), 0o600))

			c := startAlone(t, clustertest.Options{Program: program})
			node := c.Nodes[0]
			feeder := exec.CommandContext(t.Context(), program, "feed", "-config", filepath.Join(dir, "feeds.ini"), "-addr", node.Native)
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
			if strings.Contains(config, "\nquotes = ") { // they are polled apart from the copy
				c.Within("the quotes are stored", func() bool {
					return strings.Count(get(t, node.HTTP, "/api/v2/export?format=csv&table=bars"), quoteTime) == 2
				})
			}
			guard(t, release, "feeds", storedByFeeds(t, node.HTTP).String(), lostFacts)
		})
	}
}

// storedByFeeds returns the settings and the exported reports of a node's tables, and its subjects.
func storedByFeeds(t *testing.T, address string) facts {
	t.Helper()
	var catalog struct {
		Data []struct {
			Name, Cadence, Series, Placement string
			Number                           int
		}
	}
	check(t, json.Unmarshal([]byte(get(t, address, "/api/v2/tables")), &catalog))
	f := facts{}
	for _, table := range catalog.Data {
		if table.Number <= builtInTables {
			continue
		}
		// The end of the range leaves out the reports that dated-by stores at today's date.
		rows := get(t, address, "/api/v2/export?format=csv&to=2025&table="+table.Name)
		lines := strings.Split(strings.TrimSpace(rows), "\n")
		f.add(table.Name, lines...)
		f.add(table.Name, fmt.Sprintf("%d reports, cadence %q, series %q, placement %q", len(lines)-1, table.Cadence, table.Series, table.Placement))
	}
	for _, query := range []string{"history=true", "tag.hidden,by=listings"} {
		var subjects struct{ Data []map[string]any }
		check(t, json.Unmarshal([]byte(get(t, address, "/api/v2/subjects?"+query)), &subjects))
		for _, subject := range subjects.Data {
			f.add(fmt.Sprint("subject ", subject["subject"], " with ", query), appendValues(nil, "", subject)...)
		}
	}
	return f
}

// quoteTime is the time of both quotes in feeds.sql.
const quoteTime = "1704760200"

// builtInTables is the number of tables of a new node.
const builtInTables = 3

// notKeys are the flags of kamaitachi feed that a configuration file cannot have.
var notKeys = strings.Fields("header addr config dry-run metrics name help format encoding delimiter sheet merged path columns " +
	"user password-file token-file ca cert key tls insecure-skip-verify")

// checkKeysCovered fails a recording whose feeds.ini leaves out a flag of kamaitachi feed.
func checkKeysCovered(t *testing.T, program, config string) {
	t.Helper()
	if *record == "" {
		return
	}
	commands := facts{}
	addCommands(t, commands, isolated(t, nil, program, "__describe", "-h"))
	for statement := range commands["kamaitachi feed"] {
		key := strings.TrimPrefix(strings.Fields(statement)[0], "-")
		if !slices.Contains(notKeys, key) && !strings.Contains(config, "\n"+key+" = ") {
			t.Errorf("testdata/%s/feeds.ini lacks the key %s", *record, key)
		}
	}
}
