package generator

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func realistic(t *testing.T, o RealisticOptions) *Realistic {
	t.Helper()
	r, err := NewRealistic(o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestSmallRealisticMarketHasEveryEvent(t *testing.T) {
	for seed := range uint64(20) {
		r, seen := realistic(t, RealisticOptions{Subjects: 20, Seed: seed}), map[string]bool{}
		for c := range r.Companies() {
			hasBar := func(is func(Bar) bool) bool { return slices.ContainsFunc(c.Bars, is) }
			old, trades := c.Listed < r.Days[0], c.Bars[len(c.Bars)-1].Day == r.LastDay()
			for name, has := range map[string]bool{
				"listing": !old, "delisting": c.Delisted.Given, "rename": c.KeyOn(r.Days[0]) != c.KeyOn(r.LastDay()),
				"past halt":         old && trades && len(c.Bars) < len(r.open[c.Exchange]),
				"current halt":      !trades && !c.Delisted.Given,
				"split":             hasBar(func(b Bar) bool { return b.Split > 1 }),
				"reverse split":     hasBar(func(b Bar) bool { return b.Split > 0 && b.Split < 1 }),
				"dividend":          hasBar(func(b Bar) bool { return b.Dividend > 0 }),
				"restatement":       slices.ContainsFunc(c.Statements, func(s Statement) bool { return s.Restated }),
				"other fiscal year": c.FiscalYearEnd != time.December,
			} {
				seen[name] = seen[name] || has
			}
		}
		for name, has := range seen {
			if !has {
				t.Errorf("seed %d has no %s", seed, name)
			}
		}
	}
}

func TestRealisticMarketIsPlausibleAtAnySize(t *testing.T) {
	holiday := protocol.At(time.Date(2027, time.January, 1, 12, 0, 0, 0, time.UTC).Unix())
	for _, o := range []RealisticOptions{{Subjects: 300}, {Subjects: 60, Days: 1, Quarters: 1, To: holiday}, {Subjects: 60, Days: minEventDays + 1},
		{Subjects: 12, Days: MaxDays, Quarters: MaxQuarters}} {
		r := realistic(t, o)
		for c := range r.Companies() {
			listed := func(day int64) bool {
				return c.Exchange.IsOpen(day) && c.Listed <= day && day <= r.LastDay() && (!c.Delisted.Given || day < c.Delisted.Seconds)
			}
			for _, b := range c.Bars {
				if !listed(b.Day) || b.Low <= 0 || b.Low > min(b.Open, b.Close) || b.High < max(b.Open, b.Close) || b.Volume <= 0 {
					t.Fatalf("%+v: %s has the bar %+v", o, c.Key, b)
				}
			}
			for _, s := range c.Statements {
				if !listed(s.Declared) || s.Declared <= s.End || s.Revenue <= 0 || (s.Quarter == 4) != (dateOf(s.End).Month() == c.FiscalYearEnd) {
					t.Fatalf("%+v: %s has the statement %+v", o, c.Key, s)
				}
			}
		}
	}
}

func TestExchangesHaveTheirOwnHours(t *testing.T) {
	r := realistic(t, RealisticOptions{})
	for date, want := range map[string][3]float64{"2023-11-22": {6.5, 8.5, 4}, "2023-11-23": {0, 8.5, 4}, "2023-11-24": {3.5, 8.5, 4},
		"2023-11-25": {}, "2023-12-26": {6.5, 0, 4}, "2023-10-04": {6.5, 8.5, 0}} {
		day, err := time.Parse(time.DateOnly, date)
		var got [3]float64
		for i, e := range r.Exchanges {
			for _, h := range e.HoursOn(day.Unix()) {
				got[i] += (h.Close - h.Open).Hours()
			}
		}
		if err != nil || got != want {
			t.Errorf("%s: the exchanges trade %v hours, want %v (%v)", date, got, want, err)
		}
	}
}

func TestRealisticMarketIsReproducible(t *testing.T) {
	r, dir, digest := realistic(t, RealisticOptions{Subjects: 20, Indicators: 7, Seed: 1}), t.TempDir(), sha256.New()
	if err := r.WriteFiles(dir); err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Sorted(maps.Keys(realisticFiles)) {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Ext(name) == ".csv" {
			digest.Write(text)
		}
	}
	if got := fmt.Sprintf("%.8x", digest.Sum(nil)); got != "c21eff5cc5537fd6" {
		t.Errorf("the files have the digest %s; benchmarks and docs depend on their bytes", got)
	}
	for seed, same := range map[uint64]bool{1: true, 2: false} {
		a, b := r.Company(3), realistic(t, RealisticOptions{Subjects: 1000, Indicators: 7, Seed: seed}).Company(3)
		if slices.Equal(a.Bars, b.Bars) != same || reflect.DeepEqual(a.Statements, b.Statements) != same {
			t.Errorf("a company in a larger market with seed %d: want equality %v", seed, same)
		}
	}
}
