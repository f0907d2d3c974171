//go:build unix

package feeds_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// hidingSchema has the subjects a to d, and a price of the ID 9, which has no row.
const hidingSchema = `
CREATE TABLE listing (id int PRIMARY KEY, ticker varchar(9), name varchar(9));
CREATE TABLE px (listing_id int, day date, close int, PRIMARY KEY (listing_id, day));
INSERT INTO listing VALUES (1, 'a', 'A'), (2, 'b', 'B'), (3, 'c', 'C'), (4, 'd', 'D');
INSERT INTO px SELECT id, '2024-05-02', id FROM listing; INSERT INTO px VALUES (9, '2024-05-02', 9)`

func (w *world) hidingConfig(sourceKeys, listingKeys string) string {
	return w.file(fmt.Sprintf("[source market]\nurl = %s\n%s\n[feed listing]\nfrom = listing\nid = id\nsubject = ticker\n%s\n"+
		"[feed px]\nfrom = px\nsubject = listing_id\nreferences = listing\ndate = day\ncadence = day\n", w.url, sourceKeys, listingKeys))
}

// screenedKeys returns the subjects of a screen of the table px.
func (w *world) screenedKeys() (string, error) {
	var r protocol.ScreenResult
	err := w.sdk.Screen(w.Context(), &protocol.Screen{Table: "px"}, &r)
	var keys []string
	for _, row := range r.Rows {
		keys = append(keys, row.Subject)
	}
	return strings.Join(keys, " "), err
}

func (w *world) screensOnly(want string) {
	w.Helper()
	w.eventually(func() error {
		if got, err := w.screenedKeys(); got != want {
			return fmt.Errorf("the screen has %q (%w), want %q", got, err, want)
		}
		return nil
	})
}

func checkHiding(w *world, sourceKeys, listingKeys string) {
	config := w.hidingConfig(sourceKeys, listingKeys+"\nhide-missing = true")
	stopWatching := w.repeat(func() {
		if keys, _ := w.screenedKeys(); strings.Contains(keys, "~") {
			w.Errorf("a screen has %s", keys)
		}
	})
	f := w.launch("-config", config)
	w.screensOnly("a b c d")
	w.shows("listing", protocol.FeedOK)
	w.db.Exec("INSERT INTO px VALUES (8, '2024-05-02', 8); DELETE FROM listing WHERE id = 2; UPDATE listing SET ticker = 'c,c' WHERE id = 3")
	w.shows("listing", protocol.FeedDegraded)
	w.screensOnly("a c d")
	w.db.Exec("UPDATE listing SET ticker = 'c' WHERE id = 3; UPDATE px SET close = 22 WHERE listing_id = 2")
	verify := w.confirmed("verify px")
	w.eventually(func() error { return w.command(verify...).Run() })
	w.run(0, words("query subjects -hidden -o csv"), "\nb,", "listing~8", "listing~9")
	w.run(0, words("screen -table px -subjects a,b"), `"b" is hidden`)
	w.db.Exec("INSERT INTO listing VALUES (9, 'b', 'New'), (2, 'e', 'Back')")
	w.screensOnly("a b c d e")
	w.eventually(func() error { return w.command(w.confirmed("verify listing")...).Run() })
	w.run(0, words("screen -table px -columns close -o csv"), "b,New,9", "e,Back,22")

	w.db.Exec("DELETE FROM listing WHERE id < 4")
	w.shows("listing", protocol.FeedFailing, "lacks 3 of 5", "feed resume listing -yes")
	w.run(0, words("screen -table px -o csv"), "a,A", "c,C", "e,Back")
	w.db.Exec("INSERT INTO listing VALUES (1, 'a', 'A')")
	w.screensOnly("a b d")
	w.db.Exec("DELETE FROM listing WHERE id > 1")
	w.shows("listing", protocol.FeedFailing, "lacks 2 of 3")
	w.eventually(func() error { return w.command(words("feed resume listing -yes")...).Run() })
	w.screensOnly("a")
	w.shows("listing", protocol.FeedOK)
	stopWatching()

	f.stop()
	w.launch("-config", w.hidingConfig(sourceKeys, listingKeys))
	w.screensOnly("a b c d e listing~8")
}

func TestHidingReplicated(t *testing.T) { checkHiding(postgres(t, hidingSchema), "", "") }

func TestHidingPolledSubjects(t *testing.T) {
	checkHiding(postgres(t, hidingSchema), "", "poll = 100ms")
}

func TestHidingOnMariaDB(t *testing.T) { checkHiding(mariaDB(t, hidingSchema), "poll = 100ms", "") }

func TestHidingOutlivesItsFeed(t *testing.T) {
	w := postgres(t, hidingSchema)
	config := w.hidingConfig("poll = 100ms\nhide-missing = true", "")
	f := w.launch("-config", config)
	w.screensOnly("a b c d")
	f.stop()
	w.db.Exec("DELETE FROM listing WHERE id > 1")
	w.run(1, w.confirmed("verify listing"), "missing, but not hidden: b")
	w.run(1, words("feed -dry-run -config "+config), "lacks 3 of 4")
	f = w.launch("-yes", "-config", config)
	w.screensOnly("a")
	f.stop()
	w.run(1, words("feed unhide listing"), "would hide its subjects again")
	w.run(0, words("feed drop listing"), "stay hidden: 4", "feed unhide listing")
	w.run(0, words("import -format csv -mirror -yes "+w.file("subject,name,\"tag.hidden,by\"\nb,B,\nc,C,listing\n")))
	w.screensOnly("a")
	w.run(0, words("feed drop px"))
	for _, name := range words("px.csv px.ndjson px.parquet") {
		path := filepath.Join(t.TempDir(), name)
		w.run(0, words("export -table px "+path))
		w.run(0, words("feed unhide listing"), "no longer hides: 4")
		w.screensOnly("a b c d listing~9")
		w.run(0, words("import -table px "+path))
		w.screensOnly("a")
	}
}
