package store

import (
	"bytes"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func isNewer(err error) bool {
	return errors.Is(err, newer.Err) && errors.Is(err, ErrFormat) && !errors.Is(err, ErrDamaged) && !strings.Contains(err.Error(), "damage")
}

// storeWith returns the files of a closed store that has a small market and one more record.
func storeWith(t *testing.T, key, value []byte) vfs.FS {
	t.Helper()
	fs := vfs.NewMem()
	s := mustOpen(t, "db", memOptions(fs))
	commit(t, s, 1, func(b *Batch) {
		market(b, 0, 4, 2)
		b.key, b.value = key, value
		b.set()
	})
	must(t, s.Close())
	return fs
}

func TestRecordsOfALaterReleaseAreNotDamage(t *testing.T) {
	const subject = "33:00000001"
	id := bytes.Repeat([]byte{1}, importBytes)
	// A table without indicators, whose rows would count as problems if it were judged.
	withPart := func(tag byte, data ...byte) []byte {
		return append(append(appendText([]byte{partsVersion}, "finance"), 0, 0, 0, 0, tag, byte(len(data))), data...)
	}
	laterScreen := append([]byte{0xdc, 0, 40}, bytes.Repeat([]byte{0xc0}, 40)...) // an array of 40 fields
	for name, c := range map[string]struct{ key, value []byte }{
		"format":          {keyFormat, formatRecord(hiddenFormat+1, true)},
		"flag":            {keyFormat, append(formatRecord(hiddenFormat, false), " with more"...)},
		"table":           {appendTableKey(nil, 1), []byte{partsVersion + 1}},
		"part of a table": {appendTableKey(nil, 1), withPart(100, 1)},
		"placement":       {appendTableKey(nil, 1), withPart(9, byte(protocol.PlacementSplit)+1)},
		"cadence":         {appendTableKey(nil, 1), append(appendText([]byte{seriesVersion}, "finance"), 0, 0, byte(protocol.CadenceDay)+1, 0)},
		"saved screen":    {appendTableKey(nil, 1), withPart(8, appendText(nil, string(laterScreen))...)},
		"subject":         {appendSubjectKey(nil, subject), []byte{yearEndsVersion + 1}},
		"stamp":           {appendStampKey(nil, 1, subject), []byte{stampVersion + 1}},
		"row":             {appendRowKey(nil, 1, &protocol.Report{Subject: subject, Type: "0408"}), []byte{rowVersion + 1}},
		"feed":            {slices.Concat(prefixFeed, []byte("prices")), []byte{feedVersion + 1}},
		"import":          {slices.Concat(prefixImport, id), []byte{undoVersion + 1}},
		"import tables":   {keyImportTables, []byte{importTablesVersion + 1}},
		"created":         {slices.Concat(prefixCreated, id, []byte{0, 0, 0, 1}, []byte(subject)), []byte{createdVersion + 1}},
		"undo":            {slices.Concat(prefixUndo, id, []byte{0, 0, 0, 1}, []byte(subject), make([]byte, undoSuffixBytes)), []byte{4}},
		"share":           {keyShare, []byte{2}},
		"written":         {keyWritten, []byte{writtenVersion + 1}},
		"report type":     {slices.Concat(prefixType, []byte("0408")), []byte{typeVersion + 1}},
		"meta key":        {[]byte("mnew"), nil},
		"first key":       {[]byte("a"), nil},
		"key in between":  {[]byte("u"), nil},
		"last key":        {[]byte("z"), nil},
	} {
		if report, err := verify("db", memOptions(storeWith(t, c.key, c.value))); !isNewer(err) || report.ProblemCount > 0 {
			t.Errorf("%s: %v, problems %q", name, err, report.Problems)
		}
	}
}

func TestDamagedFileBesideALaterRecordIsDamage(t *testing.T) {
	fs := storeWith(t, []byte("z"), nil)
	f, err := fs.OpenReadWrite("db/"+syncedName, vfs.WriteCategoryUnspecified)
	must(t, err)
	_, err = f.WriteAt([]byte{0xff}, 1)
	must(t, errors.Join(err, f.Close()))
	report, err := verify("db", memOptions(fs))
	if !errors.Is(err, ErrDamaged) || report.ProblemCount != 1 || !strings.Contains(strings.Join(report.Notes, ""), newer.Err.Error()) {
		t.Errorf("%v: %+v", err, report)
	}
}

func TestLaterLineOfTheMarkIsNotDamage(t *testing.T) {
	text := string(appendMark(nil, mark{cluster: "c", node: "n", manifest: manifest{name: "m"}}))
	lines := text[:strings.LastIndex(text, sumPrefix)] + "later 1\n"
	if _, err := parseMark(lines + sumLine(lines)); !isNewer(err) {
		t.Error(err)
	}
}

func TestStoreKeepsAndNamesWhatItDoesNotUnderstand(t *testing.T) {
	formula := func(expression string) []byte {
		return appendTable(nil, &protocol.Table{Name: "other", Formulas: []protocol.Formula{{ID: "f", Expression: expression}}})
	}
	for _, c := range []struct {
		key, value []byte
		names      string // "" = there is no warning
	}{
		{[]byte("mnew"), []byte{1}, "new"},
		{appendTableKey(nil, 2), formula("later_function(finance.net_profit)"), "formula other.f"},
		{appendTableKey(nil, 2), formula("yoy(finance.net_profit)"), ""},
	} {
		var log bytes.Buffer
		o := memOptions(storeWith(t, c.key, c.value))
		o.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		s := mustOpen(t, "db", o)
		if value, err := get(s.db, c.key); err != nil || !bytes.Equal(value, c.value) {
			t.Errorf("%q is now %q: %v", c.key, value, err)
		}
		must(t, s.Close())
		if strings.Contains(log.String(), newer.Err.Error()) != (c.names != "") || !strings.Contains(log.String(), c.names) {
			t.Errorf("%q: the log is %q", c.value, &log)
		}
		if c.key[0] == prefixTable {
			if report, err := verify("db", o); err != nil || (len(report.Notes) > 0) != (c.names != "") {
				t.Errorf("%q: %v, notes %q", c.value, err, report.Notes)
			}
		} else if _, err := openSource("db", o); !isNewer(err) {
			t.Errorf("shares are merged or extracted: %v", err)
		}
	}
}
