package noded

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

func load(t *testing.T, set ...string) *conf.Config {
	t.Helper()
	c, err := conf.Load("", conf.LoadOptions{Set: set})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// dataOf050 is what release 0.5.0 gives the data, beside caches of offHeap bytes.
func dataOf050(limit, offHeap int64) int64 {
	heap := limit - offHeap
	return heap - 192*mib - max(heap, 0)/4 - offHeap/16
}

// The configuration decides the caches for each whole MiB of the limit. Between those, the test
// tries the first and last bytes, which covers each rounding and both sides of each step.
func TestDataNeverGetsLessThanBeforeNorLessFromAHigherLimit(t *testing.T) {
	for _, c := range []struct {
		set     []string
		offHeap int64 // in release 0.5.0
	}{
		{nil, 256 * mib},
		{[]string{"cache.max_bytes=0"}, 256 * mib},
		{[]string{"cache.reply_bytes=0"}, 256 * mib},
		{[]string{"cache.reply_bytes=1MiB"}, 287 * mib},
		{[]string{"cache.reply_bytes=128MiB"}, 256 * mib},
		{[]string{"cache.reply_bytes=1GiB"}, 256 * mib},
		{[]string{"cache.max_bytes=32MiB", "cache.reply_bytes=0"}, 32 * mib},
		{[]string{"cache.max_bytes=256MiB"}, 256 * mib},
		{[]string{"cache.max_bytes=512MiB"}, 512 * mib},
	} {
		var previous int64
		try := func(whole int64) {
			config := load(t, append(slices.Clip(c.set), fmt.Sprint("memory.limit=", whole))...)
			for _, more := range []int64{0, 1, 2, 3, 4, mib - 2, mib - 1} {
				config.Memory.Limit = whole + more
				m, starts := divideMemory(config)
				if !starts {
					m.Engine = 0
				}
				if before := dataOf050(whole+more, c.offHeap); m.Engine < max(before, previous) {
					t.Fatalf("%q, limit %d: the data gets %d, but %d in 0.5.0 and %d from a lower limit", c.set, whole+more, m.Engine, before, previous)
				}
				if starts && m.Program+m.OffHeap+m.Store+m.Working+m.Engine != whole+more {
					t.Fatalf("%q, limit %d: the parts are %+v", c.set, whole+more, m)
				}
				previous = m.Engine
			}
		}
		for limit := int64(96 * mib); limit < 1280*mib; limit += mib {
			try(limit)
		}
		for limit := int64(2 << 30); limit < 1<<44; limit *= 2 {
			if try(limit); previous != dataOf050(limit+mib-1, c.offHeap) {
				t.Errorf("%q: a limit of %d is not divided as before", c.set, limit)
			}
		}
	}
}

// The rows without further keys are the table of docs/operate/sizing.md.
func TestDefaultsFollowTheLimitAndGivenSizesStay(t *testing.T) {
	for _, c := range []struct {
		set                          []string
		replies, blocks, store, data int64 // MiB
	}{
		{[]string{"memory.limit=176MiB"}, 0, 32, 24, 34},
		{[]string{"memory.limit=256MiB"}, 0, 32, 32, 85},
		{[]string{"memory.limit=384MiB"}, 32, 32, 60, 128},
		{[]string{"memory.limit=512MiB"}, 64, 64, 61, 170},
		{[]string{"memory.limit=768MiB"}, 128, 128, 64, 256},
		{[]string{"memory.limit=1GiB"}, 128, 128, 144, 368},
		{[]string{"memory.limit=2GiB"}, 128, 128, 144, 1136},
		{[]string{"memory.limit=512MiB", "cache.max_bytes=256MiB"}, 128, 128, 24, 104},
		{[]string{"memory.limit=512MiB", "cache.reply_bytes=128MiB"}, 128, 32, 35, 170},
	} {
		var o server.Options
		var log bytes.Buffer
		memoryOptions(&o, load(t, c.set...), slog.New(slog.NewTextHandler(&log, nil)))
		m, err := o.Memory()
		got := []int64{int64(max(o.ReplyBytes, 0)) / mib, int64(o.BlockBytes) / mib, m.Store / mib, m.Engine / mib}
		if want := []int64{c.replies, c.blocks, c.store, c.data}; err != nil || !slices.Equal(got, want) || log.Len() > 0 {
			t.Errorf("%q: %v, want %v; error %v, log %q", c.set, got, want, err, &log)
		}
	}
}

func TestLimitThatIsTooLowNamesTheLowestThatWorks(t *testing.T) {
	for _, set := range [][]string{{"memory.limit=1"}, {"memory.limit=175MiB"}, {"memory.limit=1GiB", "cache.max_bytes=2GiB"}} {
		_, err := Memory(load(t, set...))
		least := regexp.MustCompile(`memory.limit to at least (\d+)MiB`).FindStringSubmatch(fmt.Sprint(err))
		if !errors.Is(err, server.ErrMemory) || least == nil {
			t.Fatalf("%q: %v", set, err)
		}
		enough := load(t, append(set, "memory.limit="+least[1]+"MiB")...)
		if _, err := Memory(enough); err != nil {
			t.Errorf("%q: the remedy fails: %v", set, err)
		}
		enough.Memory.Limit -= mib
		if _, err := Memory(enough); err == nil {
			t.Errorf("%q: less than %s MiB works too", set, least[1])
		}
	}
}

func TestSmallerCachesAreAdvisedOnlyIfTheyHelp(t *testing.T) {
	for _, c := range []struct {
		set     []string
		advised bool
	}{
		{[]string{"memory.limit=100MiB", "cache.max_bytes=32MiB", "cache.reply_bytes=0"}, false},
		{[]string{"memory.limit=100MiB"}, false},
		{[]string{"memory.limit=200MiB", "cache.max_bytes=64MiB"}, true},
	} {
		if _, err := Memory(load(t, c.set...)); err == nil || strings.Contains(err.Error(), "lower cache") != c.advised {
			t.Errorf("%q: %v", c.set, err)
		}
	}
}

// advisedLimit returns the setting that a message advises.
func advisedLimit(t *testing.T, message string) string {
	t.Helper()
	found := regexp.MustCompile(`raise memory.limit to at least (\d+MiB)`).FindStringSubmatch(message)
	if found == nil {
		t.Fatalf("no limit is advised: %s", message)
	}
	return "memory.limit=" + found[1]
}

func TestAdvisedLimitAllowsForCachesThatGrowWithIt(t *testing.T) {
	for _, caches := range [][]string{nil, {"cache.max_bytes=0"}, {"cache.max_bytes=64MiB"}, {"cache.reply_bytes=0"}, {"cache.reply_bytes=128MiB"}} {
		low := load(t, append(caches, "memory.limit=176MiB")...)
		for data := int64(70 * mib); data < 1000*mib; data += 23 * mib {
			advised := load(t, append(caches, advisedLimit(t, memoryRemedy(low, data)))...)
			if m, err := Memory(advised); err != nil || m.Engine < data || m.Engine > data+mib {
				t.Fatalf("%q: %d bytes are needed, but the advised limit leaves %d: %v", caches, data, m.Engine, err)
			}
		}
	}
}

func TestNodeStartsWithTheLimitThatItsErrorNames(t *testing.T) {
	dir, quiet := filepath.Join(t.TempDir(), "data"), slog.New(slog.DiscardHandler)
	st, err := store.Open(dir, store.Options{Logger: quiet})
	if err != nil {
		t.Fatal(err)
	}
	// One report widens its whole chunk, so little data on disk takes about 60 MiB of memory.
	table, values := protocol.Table{Number: 1, Name: "wide"}, make([]float64, 1000)
	for i := range values {
		table.Indicators = append(table.Indicators, protocol.Indicator{ID: fmt.Sprint("i", i)})
	}
	b := st.NewBatch()
	b.PutTable(&table)
	for i := range 30 * 256 {
		subject := protocol.NewSubject(fmt.Sprintf("s%05d", i))
		if b.PutSubject(&subject); i%256 == 0 {
			b.PutRow(1, &protocol.Report{Subject: subject.Key, Type: "t", Values: values})
		}
	}
	if err := errors.Join(b.Commit(1, true), b.Close(), st.Close()); err != nil {
		t.Fatal(err)
	}
	start := func(limit string) error {
		c := load(t, "server.data_dir="+dir, limit)
		checked := CheckStoredData(c)
		o := server.Options{Dir: dir, Logger: quiet}
		memoryOptions(&o, c, quiet)
		n, err := server.Open(o)
		if err == nil {
			err = n.Close()
		}
		if err = memoryHint(err, c); fmt.Sprint(checked) != fmt.Sprint(err) {
			t.Errorf("%s: the check returns %v, but the start %v", limit, checked, err)
		}
		return err
	}
	err = start("memory.limit=176MiB")
	if !errors.Is(err, engine.ErrHeapBytes) {
		t.Fatalf("the error is %v, want ErrHeapBytes", err)
	}
	if err := start(advisedLimit(t, err.Error())); err != nil {
		t.Errorf("the remedy fails: %v", err)
	}
}
