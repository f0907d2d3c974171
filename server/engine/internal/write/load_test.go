package write

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// storeWithRows returns a store with a number of rows for each key. The key orphan gets no subject.
func storeWithRows(t *testing.T, rows map[string]int, orphan string) *store.Store {
	t.Helper()
	st, err := store.Open("db", store.Options{FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { st.Close() })
	b := st.NewBatch()
	b.PutTable(&protocol.Table{Number: 1, Name: "px", Indicators: []protocol.Indicator{{ID: "close"}}})
	for key, n := range rows {
		if key != orphan {
			subject := protocol.NewSubject(key)
			b.PutSubject(&subject)
		}
		for day := range int64(n) {
			b.PutRow(1, &protocol.Report{Subject: key, Type: "t", ReportDate: day * protocol.SecondsPerDay, Values: []float64{float64(day)}})
		}
	}
	if err := errors.Join(b.Commit(1, false), b.Close()); err != nil {
		t.Fatal(err)
	}
	return st
}

// loadOnFourProcessors loads a store with idle processors, so that its parts split.
func loadOnFourProcessors(st *store.Store, c Config) (*loader, error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	c.Now, c.Dictionaries = func() int64 { return 0 }, new(model.Dictionaries)
	c.Pager = series.NewPager(nil, &c.Dictionaries.Shapes, nil)
	return New(c).load(st)
}

func TestSplitPartsLoadEveryRow(t *testing.T) {
	rows, total := map[string]int{"a": splitRows, "a ": 1, "a!": splitRows, "z": splitRows}, 0
	for i := range 60 {
		rows[fmt.Sprint("s", i)] = []int{0, 3, splitRows / 2}[i%3] // some keys are prefixes of others
	}
	for _, n := range rows {
		total += n
	}
	st := storeWithRows(t, rows, "")
	for name, c := range map[string]Config{"all": {}, "limited": {HistoryBytes: 50 << 10}, "since": {Since: protocol.At(0)}} {
		l, err := loadOnFourProcessors(st, c)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := l.rt.Table(0).ReportCount(); got != total {
			t.Errorf("%s: %d reports, want %d", name, got, total)
		}
		if got := int64(l.rt.HistoryBytes()); c.HistoryBytes > 0 && got > c.HistoryBytes {
			t.Errorf("%s: the history has %d bytes", name, got)
		}
	}
}

func TestSplitPartsFindRowsWithoutASubject(t *testing.T) {
	for _, orphan := range []string{"a", "b ", "e", "g"} {
		st := storeWithRows(t, map[string]int{"b": splitRows, "d": splitRows, "f": splitRows, orphan: 1}, orphan)
		if _, err := loadOnFourProcessors(st, Config{}); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("%q, which does not exist", orphan)) {
			t.Errorf("rows of %q: %v", orphan, err)
		}
	}
}

func TestMeasuredColumnsEqualTheLoadedOnes(t *testing.T) {
	rows := map[string]int{}
	for i := range 5 * model.ChunkRows {
		rows[fmt.Sprintf("s%04d", i)] = 0
	}
	for _, i := range []int{0, model.ChunkRows - 1, model.ChunkRows, 3*model.ChunkRows + 7} {
		rows[fmt.Sprintf("s%04d", i)] = 2
	}
	st := storeWithRows(t, rows, "")
	needed, err := model.MeasureColumns(st, 0)
	if err != nil {
		t.Fatal(err)
	}
	l, err := loadOnFourProcessors(st, Config{})
	if err != nil {
		t.Fatal(err)
	}
	if loaded := int64(l.rt.ColumnBytes()); needed != loaded {
		t.Errorf("%d bytes were measured, but %d loaded", needed, loaded)
	}
}
