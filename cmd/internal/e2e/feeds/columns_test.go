//go:build unix

package feeds_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const followsColumns = "following new columns"

// migration is a feed of the table reports, which gets new columns.
type migration struct {
	*world
	keys    string // of the feed's section; "" = it is a single feed
	f       *feeder
	version int
}

func (m *migration) start() {
	if m.keys == "" {
		m.f = m.world.start(words("-from reports -table fin -create -ignore version -metrics 127.0.0.1:0")...)
	} else {
		m.f = m.launch("-metrics", "127.0.0.1:0", "-config", m.sections("[feed fin] | from = reports | ignore = version | "+m.keys))
	}
}

// add adds a column, which the comparisons with the table then include.
func (m *migration) add(name, definition string) {
	m.db.Exec("ALTER TABLE reports ADD " + name + " " + definition)
	m.ids = append(m.ids, name)
	m.rows = "SELECT subject, report_date, NULL, " + strings.Join(m.ids, ", ") + " FROM reports"
}

// update returns a statement that changes a subject's row and its watermark.
func (m *migration) update(subject, assignment string) string {
	m.version++
	return fmt.Sprintf("UPDATE reports SET %s, version = %d WHERE subject = '%s'", assignment, m.version, subject)
}

// adopts waits until the feeder follows a column, and checks its number of copies.
func (m *migration) adopts(name string, copies int) {
	m.Helper()
	m.f.says(name + "]")
	m.eventually(m.difference)
	if m.f.copies() != copies {
		m.Fatalf("%d copies after the column %s, want %d", m.f.copies(), name, copies)
	}
}

func checkEmptyColumns(w *world, keys string) {
	w.db.Exec(`CREATE TABLE reports (subject varchar(9), report_date date, v int, version int, PRIMARY KEY (subject, report_date));
		INSERT INTO reports VALUES ('a', '2024-01-01', 1, 1), ('b', '2024-01-01', 2, 2), ('c', '2024-01-01', 3, 3)`)
	w.rows = undeclaredRows
	m := &migration{world: w, keys: keys, version: 3}
	m.start()
	w.shows("fin", protocol.FeedOK)
	m.add("c1", "int")
	m.adopts("c1", 1)
	w.change(m.update("a", "c1 = 5"))
	m.add("c2", "int")
	m.adopts("c2", 1)
	w.change(m.update("b", "c2 = 6"))
	w.change(m.update("a", "c1 = NULL"))
	if n := m.f.counter("copies", "fin"); n != 1 {
		w.Errorf("the feed has read all rows %d times", n)
	}

	// The log has rows with and without the columns, and a value is committed after the query.
	m.f.stop()
	w.db.Exec(m.update("a", "v = 7"))
	m.add("c3", "int")
	w.db.Exec(m.update("b", "v = 8"))
	if w.isPostgres() {
		m.add("c4", "int")
	} else {
		m.add("c4", "int AFTER subject")
	}
	inJob := w.connection()
	inJob("BEGIN; " + m.update("a", "c3 = 9"))
	m.start()
	m.f.says(followsColumns)
	inJob("COMMIT")
	w.eventually(w.difference)
	copies := m.f.copies()
	m.f.kill()
	m.start()
	w.change("UPDATE reports SET c4 = v") // it leaves the watermarks as they are
	if copies += m.f.copies(); copies != 0 {
		w.Errorf("%d copies after a restart", copies)
	}

	m.add("c5", "int DEFAULT 4")
	w.eventually(w.difference)
	m.f.says("copying the source")
	w.shows("fin", protocol.FeedOK)
	m.f.stop()
	m.add("c6", "int")
	w.db.Exec("UPDATE reports SET c6 = 1 WHERE subject = 'c'")
	m.start()
	m.f.says("copying the source")
	w.eventually(w.difference)

	// The log has a value that the column has lost without a change of its row.
	w.shows("fin", protocol.FeedOK)
	m.f.stop()
	w.db.Exec("ALTER TABLE reports ADD c7 int; " + m.update("c", "c7 = 1") + "; ALTER TABLE reports DROP c7")
	m.add("c7", "int")
	m.start()
	w.change(m.update("a", "v = 10"))
}

var pollingKeys = map[string]string{"watermark": "poll = 100ms | watermark = version | overlap = 0", "checksums": "poll = 100ms"}

func TestAnEmptyColumnNeedsNoCopy(t *testing.T) {
	t.Parallel()
	for name, keys := range map[string]string{"replicated": "compare = 0", "single": "", "watermark": pollingKeys["watermark"],
		"checksums": pollingKeys["checksums"]} {
		t.Run(name, func(t *testing.T) {
			if name != "replicated" {
				long(t)
			}
			checkEmptyColumns(postgres(t, "SELECT"), keys)
		})
	}
}

func TestMariaDBEmptyColumnNeedsNoCopy(t *testing.T) {
	long(t).Parallel()
	for name, keys := range pollingKeys {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkEmptyColumns(newWorld(t, dbtest.MariaDB(t), oneNode), keys)
		})
	}
	t.Run("attributes", func(t *testing.T) {
		t.Parallel()
		checkEmptyAttributes(newWorld(t, dbtest.MariaDB(t), oneNode), pollingKeys["checksums"])
	})
}

func checkEmptyAttributes(w *world, keys string) {
	w.db.Exec("CREATE TABLE firms (id int PRIMARY KEY, subject varchar(9), version int, topics text); " +
		"INSERT INTO firms VALUES (1, 'a', 1, 'oil'), (2, 'b', 2, 'gas')")
	f := w.launch("-config", w.sections("[feed firms] | from = firms | id = id | ignore = version | "+keys))
	w.shows("firms", protocol.FeedOK)
	w.db.Exec("ALTER TABLE firms ADD name text")
	f.says(followsColumns)
	w.db.Exec("UPDATE firms SET name = 'Alder', version = 3 WHERE id = 1")
	w.prints("query subjects", "Alder")
	if w.verifies("firms"); f.copies() != 1 {
		w.Errorf("%d copies", f.copies())
	}

	// An empty column leaves what another writer has set.
	w.run(0, words("import "+w.file("subject,tag.size\nb,large\n")+" -format csv"))
	w.prints("query subjects -o json", "large")
	column := "`tag.size`"
	if w.isPostgres() {
		column = `"tag.size"`
	}
	w.db.Exec("ALTER TABLE firms ADD " + column + " text")
	w.cluster.Within("the feed follows the column", func() bool { return strings.Count(f.log(), followsColumns) == 2 })
	w.verifies("firms")
	w.run(0, words("query subjects -o json"), "large")
	if f.copies() != 1 {
		w.Errorf("%d copies", f.copies())
	}
}

func TestAnEmptyAttributeNeedsNoCopy(t *testing.T) {
	long(t).Parallel()
	for name, keys := range map[string]string{"replicated": "", "watermark": pollingKeys["watermark"], "checksums": pollingKeys["checksums"]} {
		t.Run(name, func(t *testing.T) { checkEmptyAttributes(postgres(t, "SELECT"), keys) })
	}
}

func TestAnEmptyPartOfTheIdentityNeedsNoCopy(t *testing.T) {
	inBothModes(long(t), func(w *world, args []string) {
		w.db.Exec("ALTER TABLE reports DROP declare_date")
		f := w.feed(args...)
		w.shows("fin", protocol.FeedOK)
		w.db.Exec("BEGIN; INSERT INTO reports (subject, report_date) VALUES ('e', '2024-01-01'); " +
			"ALTER TABLE reports ADD declare_date date, ADD report_type text; DELETE FROM reports WHERE subject = 'e'; COMMIT")
		f.says(followsColumns)
		w.change("UPDATE reports SET declare_date = '2024-02-01' WHERE subject = 'a'; UPDATE reports SET v = 5 WHERE subject = 'b'")
		if w.run(0, w.confirmed("verify fin")); f.copies() != 1 {
			w.Errorf("%d copies", f.copies())
		}
	})
}

// Each column gets its only value a little later after its ALTER, and so before, during or after
// the feed's query. The stream is never idle meanwhile.
func TestValuesOfNewColumnsWinEveryRace(t *testing.T) {
	w := postgres(long(t), `CREATE TABLE reports (subject text, report_date date, v int, version int, PRIMARY KEY (subject, report_date));
		INSERT INTO reports VALUES ('a', '2024-01-01', 1, 1), ('b', '2024-01-01', 2, 2)`)
	m := &migration{world: w, keys: "compare = 0"}
	m.start()
	w.shows("fin", protocol.FeedOK)
	for round := range 12 {
		stop := w.repeat(func() { w.db.Try("UPDATE reports SET v = v + 1 WHERE subject = 'b'") })
		name := fmt.Sprint("c", round)
		m.add(name, "int")
		time.Sleep(time.Duration(round*round) * 10 * time.Millisecond)
		w.db.Exec(m.update("a", name+" = 1"))
		if round%4 == 3 {
			m.f.stop()
			m.start()
		}
		stop()
		w.eventually(w.difference)
	}
}
