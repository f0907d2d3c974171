//go:build unix

package feeds_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestFirstCopyChecksTheClaimsOfTheCatalog(t *testing.T) {
	w := postgres(t, `CREATE TABLE bars (subject text, report_date date, close int);
		INSERT INTO bars VALUES ('a', '2024-01-02', 1), ('a', '2024-01-03', NULL);
		CREATE TABLE counts (subject text, shares int);
		INSERT INTO counts VALUES ('a', 1), ('b', NULL)`)
	f := w.launch("-config", w.sections(polledOften+`cadence = day
[feed bars] | from = bars
[feed counts] | from = counts | dated-by = commit`))
	f.says("bars: warning: the daily table bars has rows without any value").says("Give the feed skip-empty")
	w.reaches("counts", protocol.FeedOK, "")
	w.run(0, words("check -table counts -rules empty"), "of 2 subjects", "no findings")
	if strings.Contains(f.log(), "counts: warning") {
		t.Error(f.log())
	}
}
