//go:build unix

package feeds_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// backdate gives a stopped feed the cursor of release 0.2.0, with further keys.
func (w *world) backdate(keys map[string]any) {
	w.Helper()
	w.status(func(f *protocol.Feed) bool {
		var cursor map[string]any
		if err := json.Unmarshal([]byte(f.Cursor), &cursor); err != nil {
			w.Fatal(err)
		}
		maps.DeleteFunc(cursor, func(key string, _ any) bool {
			return !slices.Contains(words("position setup owner cluster session"), key)
		})
		cursor["compared"] = 1
		maps.Copy(cursor, keys)
		text, _ := json.Marshal(cursor)
		_, err := w.sdk.Feed(w.Context(), &protocol.FeedWrite{Name: f.Name, Expected: f.Cursor, Cursor: string(text), Put: protocol.Put{Table: f.Table}})
		return err == nil
	})
}

// stopsWithAnOldCursor checks that a stopped feed fails with a remedy and leaves its table as it
// is, with each cursor that once excused a source. The table must equal the source.
func (w *world) stopsWithAnOldCursor(remedy string, args ...string) {
	w.Helper()
	// Releases 0.4.0 to 0.6.0 stored the excused conditions as a Bloom filter. This filter has
	// them all.
	excused := map[string]any{"upgraded": true, "tolerated": bytes.Repeat([]byte{0xff}, 16)}
	for _, keys := range []map[string]any{nil, excused} {
		w.backdate(keys)
		w.feed(args...).ends(1, remedy)
		if err := w.difference(); err != nil {
			w.Fatalf("the stopped feed has changed its table: %v", err)
		}
	}
}

// restrict makes feeders connect as a user who owns nothing, and can read the present tables.
func (w *world) restrict() (role string) {
	role = w.reader("REPLICATION")
	w.url = strings.Replace(w.url, "admin", role, 1)
	return role
}

func TestAnOldFeedStopsAtAnUnloggedPartition(t *testing.T) {
	w := postgres(t, `CREATE TABLE reports (subject text, report_date date, v int, PRIMARY KEY (subject, report_date)) PARTITION BY LIST (subject);
		CREATE TABLE main PARTITION OF reports FOR VALUES IN ('a', 'b');
		INSERT INTO reports VALUES ('a', '2024-01-01', 1), ('b', '2024-01-01', 2)`)
	w.rows = undeclaredRows
	w.feed().says("streaming").stop()
	w.db.Exec("CREATE UNLOGGED TABLE staging PARTITION OF reports DEFAULT")
	w.stopsWithAnOldCursor("ALTER TABLE public.staging SET LOGGED")

	w.db.Exec("INSERT INTO reports VALUES ('s', '2024-01-01', 3); ALTER TABLE staging SET LOGGED")
	f := w.feed().says("streaming")
	w.change("UPDATE reports SET v = v + 1")
	w.db.Exec("ALTER TABLE staging SET UNLOGGED")
	f.ends(1, "staging is unlogged")
}

func TestAnOldFeedStopsAtAGeneratedColumn(t *testing.T) {
	for kind, remedy := range map[string]string{"VIRTUAL": "the generated column twice is virtual", "STORED": "as the owner of the table"} {
		t.Run(kind, func(t *testing.T) {
			w := postgres(t, serialTable+"ALTER TABLE reports REPLICA IDENTITY FULL")
			w.needsPostgres(18)
			w.rows = undeclaredRows
			w.db.Exec("CREATE PUBLICATION " + w.db.Name + " FOR TABLE reports WITH (publish_via_partition_root)")
			if kind == "STORED" { // An owner would replace the publication.
				w.restrict()
			}
			args := words("-ignore id,twice -slot " + w.db.Name)
			w.feed(args...).says("streaming").stop()
			w.db.Exec("ALTER TABLE reports ADD twice int GENERATED ALWAYS AS (2 * v) " + kind)
			w.stopsWithAnOldCursor(remedy, args...)
		})
	}
}

func TestAnOldFeedStopsAtRowSecurity(t *testing.T) {
	w := postgres(t, reportsTable)
	w.feed().says("streaming").stop()
	role := w.restrict()
	w.db.Exec("ALTER TABLE reports ENABLE ROW LEVEL SECURITY; CREATE POLICY most ON reports USING (subject <> 'a')")
	w.stopsWithAnOldCursor("BYPASSRLS")

	w.db.Exec("ALTER ROLE " + role + " BYPASSRLS")
	w.feed().says("streaming")
	w.change("UPDATE reports SET v = v + 1")
}

func TestMariaDBOldFeedStopsAtAFloatColumn(t *testing.T) {
	w := newWorld(t, dbtest.MariaDB(t), oneNode) // It changes the shared server, so it is not parallel.
	w.rows = undeclaredRows
	w.db.Exec("CREATE TABLE reports (subject varchar(9), report_date date, v float); INSERT INTO reports VALUES ('a', '2024-01-01', 1.5)")
	w.feed().says("polling").stop()
	w.db.Exec("SET GLOBAL max_prepared_stmt_count = 0")
	defer w.db.Exec("SET GLOBAL max_prepared_stmt_count = DEFAULT")
	w.stopsWithAnOldCursor("cast it to DOUBLE")
}
