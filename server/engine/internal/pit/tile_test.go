package pit_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model/modeltest"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// tileOf returns a tile of the ends of so many days, each as it was known then.
func tileOf(t *testing.T, first string, days int) (*pit.Tile, []asof.Date) {
	dates, tile := make([]asof.Date, days), new(pit.Tile)
	for i := range dates {
		end := pit.EndOfDay(pit.DayOf(modeltest.Time(t, first).Seconds) + int64(i))
		dates[i] = asof.Date{At: end, Known: end, OwnKnown: end}
	}
	tile.Begin(dates)
	return tile, dates
}

// after returns the dates of a set after date 0, whose bit means nothing.
func after(set expr.Bits) (dates []int) {
	for i := 1; i < pit.MaxTile; i++ {
		if set.Has(i) {
			dates = append(dates, i)
		}
	}
	return dates
}

func TestATileFindsTheDatesAtWhichASeriesChanges(t *testing.T) {
	r := start(t, on(t, "", ""))
	tile, _ := tileOf(t, "2024-05-30", 10)
	var track pit.Track
	track.Follow(prices, 0, false)
	if first, again := tile.Locate(r, &track), tile.Locate(r, &track); first == 0 || again != 0 {
		t.Errorf("the track gained %d bytes, and then %d", first, again)
	}
	for _, c := range []struct {
		name string
		got  any
		want string
	}{
		{"current", track.Current, "[5 4 4 4 3 2 1 0 0 0]"},
		{"restated", after(track.Restated), "[8]"},
		{"filings", after(tile.Filings(r, &track)), "[1 4 5 6 7 8]"},
		{"late", after(tile.LateReports(r, &track)), "[8]"},
		{"splits", after(tile.SplitDates(r, &track, split)), "[6]"},
	} {
		if got := fmt.Sprint(c.got); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestASegmentHasTheWindowsOfItsSingleDates(t *testing.T) {
	r, walk := start(t, on(t, "", "")), expr.Walk{Kind: expr.Counted, Table: prices, Reports: 1, Count: 4}
	tile, dates := tileOf(t, "2024-05-30", 10)
	var slider pit.Slider
	slider.Start(r, filings)
	slider.AddTable(r, prices)
	defer slider.End()
	var track pit.Track
	for subject := range uint32(3) {
		track.Reset()
		track.Follow(prices, subject, false)
		tile.Locate(r, &track)
		first := 0
		for _, end := range []int{6, 8, 10} { // the split, the restatement and the end
			slid := make([][]float64, track.Count+1)
			if rows := slider.Segment(tile, &track, first, end); rows != nil {
				copy(slid[track.Current[end-1]:], windows(rows, rows.Len, &walk))
			}
			for ; first < end; first++ {
				at := protocol.At(dates[first].At)
				r.MoveTo(pointAt(t, at, at).moment)
				got, want := slid[track.Current[first]], windows(block(r, -1), 3, &walk)[subject]
				if !slices.Equal(got, want) || slider.Err() != nil {
					t.Errorf("subject %d, date %d: got %v and error %v, want %v", subject, first, got, slider.Err(), want)
				}
			}
		}
	}
}
