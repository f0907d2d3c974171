//go:build unix

package feeds_test

import (
	"math"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func inBothModes(t *testing.T, check func(w *world, args []string)) {
	t.Parallel()
	for name, args := range map[string][]string{"replicated": nil, "polled": {"-poll", "50ms"}} {
		t.Run(name, func(t *testing.T) { check(postgres(t, reportsTable), args) })
	}
}

func TestNewColumnsDoNotStopTheFeed(t *testing.T) {
	inBothModes(t, func(w *world, args []string) {
		f := w.feed(args...)
		w.status(func(f *protocol.Feed) bool { return strings.Contains(f.Cursor, "setup") })
		w.change("ALTER TABLE reports ADD note text DEFAULT 'x', ADD status text DEFAULT 'final', ADD seen date DEFAULT now(); UPDATE reports SET v = 5")
		f.says("ignoring the column note").says("ignoring the column status").stop()
		second := w.feed(append(args, "-create=false")...)
		w.change("ALTER TABLE reports ADD extra int DEFAULT 1; UPDATE reports SET v = 6")
		if w.run(0, w.confirmed("verify fin")); f.copies()+second.copies() != 1 {
			w.Error("a new column caused a copy")
		}
		w.db.Exec("ALTER TABLE reports RENAME v TO renamed")
		second.ends(1, "renamed")
	})
}

func TestAbsentTableIsAwaited(t *testing.T) {
	inBothModes(t, func(w *world, args []string) {
		f := w.feed(args...)
		w.status(func(f *protocol.Feed) bool { return strings.Contains(f.Cursor, "setup") })
		w.db.Exec("DROP TABLE reports")
		f.says("waiting for the source's table").stop()
		f = w.feed(args...).says("waiting for the source's table")
		create, insert, _ := strings.Cut(reportsTable, "INSERT")
		create, identity, _ := strings.Cut(create, ";")
		if w.db.Exec(create); args == nil {
			f.says("REPLICA IDENTITY FULL")
		}
		w.db.Exec(identity)
		f.says("the source lacks 4 of the 4")
		w.change("INSERT" + insert + "; UPDATE reports SET v = 9")
	})
}

func TestStoppedFeedShows(t *testing.T) {
	w := postgres(t, reportsTable)
	f := w.feed().says("streaming")
	noticed := func() bool { return strings.Contains(w.run(0, words("screen -table fin -columns v")), "feed_stopped") }
	w.cluster.Within("no notice", func() bool { return !noticed() })
	f.kill()
	w.metric(`feed_lag_seconds{feed="fin"}`, func(v float64) bool { return v >= 4 })
	w.metric(`feed_slot_bytes{feed="fin"}`, math.IsNaN)
	w.cluster.Within("the notice", noticed)
	w.feed().says("streaming")
	w.cluster.Within("no notice", func() bool { return !noticed() })
}

func TestMappingsOfANormalisedSchema(t *testing.T) {
	w := postgres(t, marketSchema)
	w.run(0, words("import -detect -from reports "+w.url), "subject = company_id", "columns = id")
	mapping := w.file("[subject]\ncolumn = ticker\nprefix = us:\n[attributes]\nname = name\n[ignore]\ncolumns = *\n")
	w.run(0, words("import -format csv "+w.file("subject,name\nus:b,Old\n"))) // A first copy lists no subjects.
	w.run(0, words("feed "+w.url+" -from companies -poll 1s -dry-run -map "+mapping), "the attributes of us:a")
}
