package notices

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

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
