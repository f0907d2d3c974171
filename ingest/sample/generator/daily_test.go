package generator_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// dailyRows returns the generated lines without the header.
func dailyRows(t *testing.T, o generator.DailyOptions) []string {
	t.Helper()
	var text strings.Builder
	if err := generator.GenerateDaily(&text, o); err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(text.String(), "\n"), "\n")[1:]
}

func TestDailyOptionsSelectAndOrderTheSameRows(t *testing.T) {
	o := generator.DailyOptions{Subjects: 40, Days: 300, Seed: 1, Splits: true}
	all := dailyRows(t, o)
	const want = "f459a5f4668d9774"
	if got := fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(all, "\n"))))[:16]; got != want || !slices.IsSorted(all) {
		t.Errorf("the rows have the hash %s, want %s on every machine; sorted: %v", got, want, slices.IsSorted(all))
	}
	date := func(row string) string { return strings.Split(row, ",")[1] }
	o.ByDate = true
	byDate := slices.Clone(all)
	slices.SortStableFunc(byDate, func(a, b string) int { return strings.Compare(date(a), date(b)) })
	if !slices.Equal(dailyRows(t, o), byDate) {
		t.Error("date order has other rows")
	}
	last := generator.TradingDays(1)[0]
	o.Range.From = protocol.At(last)
	if got := dailyRows(t, o); len(got) < 30 || !slices.Equal(got, byDate[len(byDate)-len(got):]) || date(got[0]) != "2023-12-29" {
		t.Errorf("the last day alone is %q", got)
	}
	o.Range, o.ByDate, o.Subjects = protocol.Range{}, false, 10
	if got := dailyRows(t, o); !slices.Equal(got, all[:len(got)]) || !strings.HasPrefix(all[len(got)], "33:00000011,") {
		t.Error("a subject depends on the number of subjects")
	}
}

func TestDailyPricesAreRealistic(t *testing.T) {
	const subjects, days = 100, 1_000
	position := map[string]int{}
	for i, seconds := range generator.TradingDays(days) {
		day := time.Unix(seconds, 0).UTC()
		if position[day.Format(time.DateOnly)] = i; day.Weekday()%6 == 0 || day.YearDay() == 1 {
			t.Errorf("the market trades on %s", day)
		}
	}
	var (
		counts          = map[string]int{}
		second, fourth  float64
		subject         string
		before          [7]float64
		previous, moves = days - 1, 0
	)
	for _, row := range dailyRows(t, generator.DailyOptions{Subjects: subjects, Days: days, Seed: 1, Splits: true}) {
		cells := strings.Split(row, ",")
		var v [7]float64 // open, high, low, close, adj_close, volume, split
		for i := range v {
			v[i], _ = strconv.ParseFloat(cells[2+i], 64)
		}
		if v[2] <= 0 || v[2] > min(v[0], v[3]) || v[1] < max(v[0], v[3]) || v[5] <= 0 {
			t.Fatalf("impossible quote: %s", row)
		}
		day := position[cells[1]]
		if cells[0] != subject {
			counts["listings"] += min(day, 1)
			if counts["delistings"] += min((days-1-previous)/50, 1); before[3] != before[4] {
				t.Errorf("the last close of %s is %v, but %v adjusted", subject, before[3], before[4])
			}
		} else {
			counts["suspensions"] += min(day-previous-1, 1)
			r := math.Log(v[4] / before[4])
			second, fourth, moves = second+r*r, fourth+r*r*r*r, moves+1
			if v[6] != 0 {
				if counts["splits"]++; math.Abs(math.Log(v[3]*v[6]/before[3])-r) > 0.02 {
					t.Errorf("the split does not explain the adjustment from %v to %s", before, row)
				}
			}
		}
		subject, previous, before = cells[0], day, v
	}
	for _, what := range []string{"listings", "delistings", "suspensions", "splits"} {
		if counts[what] < 2 || counts[what] > 2*subjects {
			t.Errorf("%d %s", counts[what], what)
		}
	}
	deviation, kurtosis := math.Sqrt(second/float64(moves)), fourth*float64(moves)/(second*second)
	if deviation < 0.01 || deviation > 0.04 || kurtosis < 6 || moves < subjects*days*8/10 {
		t.Errorf("%d returns with the deviation %.3f and the kurtosis %.1f", moves, deviation, kurtosis)
	}
}

func TestDailyRejectsInvalidOptions(t *testing.T) {
	for want, o := range map[string]generator.DailyOptions{
		"days = -1": {Days: -1}, "days = 25001": {Days: generator.MaxDays + 1}, "subjects = -1": {Subjects: -1},
		"ordered by date": {Subjects: generator.MaxSubjectsByDate + 1, ByDate: true},
		"is after":        {Range: protocol.Range{From: protocol.At(1), To: protocol.At(0)}},
	} {
		if err := generator.GenerateDaily(io.Discard, o); !errors.Is(err, dataset.ErrOptions) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestDailyStopsAtAWriteError(t *testing.T) {
	r, w := io.Pipe()
	_ = r.Close()
	if err := generator.GenerateDaily(w, generator.DailyOptions{Subjects: generator.MaxSubjects}); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v", err)
	}
}
