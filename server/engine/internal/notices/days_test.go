package notices

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

func TestOldReportsCountOnlyForTheGivenSubjects(t *testing.T) {
	const limit = 10
	var reports []pit.Current
	var want []ReportDay
	chunks := []ChunkRows{{Chunk: 1}, {Chunk: 3}}
	for number := range uint32(5 * expr.BlockSize) {
		day := int64(number%7) + limit - 3
		reports = append(reports, pit.Current{Number: number, Report: series.Report{Date: pit.EndOfDay(day)}})
		if chunk := number / expr.BlockSize; chunk%2 == 1 && number%3 == 0 {
			chunks[chunk/2].Rows.Set(int(number % expr.BlockSize))
			if day < limit {
				want = append(want, ReportDay{number, day})
			}
		}
	}
	if got := appendOlderAmong(nil, reports, chunks, limit); len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestDatesThatShareAnEntryKeepTheirOwnQuarters(t *testing.T) {
	var quarters quarterDates
	for day := int64(-400); day < 400; day++ {
		for _, d := range []int64{day, day + int64(len(quarters)), day, day} {
			if date := d * protocol.SecondsPerDay; quarters.has(date) != inCalendarQuarter(date) {
				t.Fatalf("wrong result for %s", pit.DayText(d))
			}
		}
	}
}
