package cells

import (
	"errors"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // so that the test needs no files of the system

	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// TestLayouts holds dates of a layout to the day that they mean: a month, quarter or year means its
// last day.
func TestLayouts(t *testing.T) {
	for _, c := range []struct{ layout, text, want string }{
		{"YYYY-MM-DD", "2023-12-31", "2023-12-31"}, {"DD.MM.YYYY", "31.12.2023", "2023-12-31"}, {"YYYYMMDD", "20231231", "2023-12-31"},
		{"YYYYMMDDhhmmss", "20231231160509", "2023-12-31T16:05:09Z"}, {"YYYY-MM-DDThh:mm:ss", "2023-12-31T00:00:01", "2023-12-31T00:00:01Z"},
		{"YYYY-MM", "2023-02", "2023-02-28"}, {"MM/YYYY", "02/2024", "2024-02-29"}, {"YYYY", "2023", "2023-12-31"},
		{"YYYY/M/D", "2023/9/5", "2023-09-05"}, {"YYYY/M/D", "2023/12/31", "2023-12-31"}, {"DD/MM/YY", "31/12/23", "2023-12-31"},
		{"DD/MM/YY", "31/12/69", "1969-12-31"}, {"DD-MMM-YYYY", "31-Dec-2023", "2023-12-31"}, {"D MMM YYYY", "5 SEP 2023", "2023-09-05"},
		{"YYYY年MM月DD日", "2023年12月31日", "2023-12-31"}, {"seconds", "20231231", "1970-08-23T03:47:11Z"},
		{"milliseconds", "1703980800000", "2023-12-31"}, {"days", "45291", "2023-12-31"}, {"days", "45291.5", "2023-12-31T12:00:00Z"},
		{"Q YYYY", "Q3 2023", "2023-09-30"}, {"YYYYQ", "2023q4", "2023-12-31"}, {"DD/MM/YYYY hh.mm.ss", "10/03/2004 18.00.00", "2004-03-10T18:00:00Z"},
		{"YYYY-MM-DD hh:mm Z", "2023-12-31 08:00 +0800", "2023-12-31"}, {"M/D/YY h:mm", "1/22/20 9:05", "2020-01-22T09:05:00Z"},
		{"", "20231231", "2023-12-31"}, {"", "2023Q4", "2023-12-31"}, {"", "2023-02", "2023-02-28"}, {"", "2023", "2023-12-31"},
		{"", "2023/9/5", "2023-09-05"}, {"", "2023-9-5", "2023-09-05"}, {"", "2023.12.31", "2023-12-31"}, {"", "2023年9月5日", "2023-09-05"},
		{"", "2023年2月", "2023-02-28"}, {"", "31-Dec-2023", "2023-12-31"}, {"", "Dec 31, 2023", "2023-12-31"}, {"", "December 2023", "2023-12-31"},
		{"", "2023-Q3", "2023-09-30"}, {"", "2023-12-31 00:00:00", "2023-12-31"}, {"", "2023-12-31T00:00:00.000", "2023-12-31"},
	} {
		l, err := ParseLayout(c.layout, Clock{})
		if err != nil {
			t.Errorf("layout %s: %v", c.layout, err)
			continue
		}
		if got, err := l.Parse(c.text); err != nil || times.Format(got) != c.want {
			t.Errorf("%s by layout %q: %s, %v; want %s", c.text, c.layout, times.Format(got), err, c.want)
		}
	}
}

// TestRefusedDates holds what no layout reads, and what has two meanings: the options that say
// which are named.
func TestRefusedDates(t *testing.T) {
	for _, c := range []struct {
		layout, text string
		why          error
		option       string
	}{
		{"YYYY-MM-DD", "20231231", ErrLayout, ""}, {"DD.MM.YYYY", "12.31.2023", ErrLayout, ""}, {"YYYY-MM-DD", "0000-12-31", times.ErrRange, ""},
		{"YYYY-MM-DD", "2023-02-29", ErrLayout, ""}, {"seconds", "2023-12-31", ErrLayout, ""}, {"", "45291", times.ErrForm, ""},
		{"days", "59", ErrLayout, ""}, {"YYYY-MM-DD hh:mm", "2023-12-31 24:00", ErrLayout, ""},
		{"", "03/04/2023", times.ErrForm, "it can be read as DD/MM/YYYY and MM/DD/YYYY: choose one with -date-layout"},
		{"", "31/12/2023", times.ErrForm, "-date-layout DD/MM/YYYY reads it"},
		{"", "19/01/2024 19:30:00", times.ErrForm, "-date-layout 'DD/MM/YYYY h:mm:ss' reads it"},
		{"", "1/9/2024 9:30", times.ErrForm, "'D/M/YYYY h:mm' and 'M/D/YYYY h:mm': choose one with -date-layout"},
		{"", "3.4.23", times.ErrForm, "it can be read as D.M.YY and M.D.YY: choose one with -date-layout"},
		{"", "2011/12", times.ErrForm, ""}, {"", "2023-12-31 16:00:00", times.ErrForm, "-time-zone"}, {"", "31-Feb-2023", times.ErrForm, ""},
	} {
		l, err := ParseLayout(c.layout, Clock{})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := l.Parse(c.text); !errors.Is(err, c.why) || !strings.Contains(err.Error(), c.option) {
			t.Errorf("%s by layout %q: %d, %v; want %v: %s", c.text, c.layout, got, err, c.why, c.option)
		}
	}
	for _, layout := range []string{"YYYYQQ", "DD.MM", "YYYY DD", "YYYY hh", "YYYY_MM", "2006-01-02", "MM", "YYYY-MM-MM", "YYYY MM Q"} {
		if l, err := ParseLayout(layout, Clock{}); err == nil {
			t.Errorf("layout %s is read as %+v", layout, l)
		}
	}
}

// TestTimesOfDayHaveTheirZone holds that the zone of the file counts for times of day, and not for
// days.
func TestTimesOfDayHaveTheirZone(t *testing.T) {
	zone, err := time.LoadLocation("Asia/Shanghai")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ layout, text, want string }{
		{"", "2023-12-31 16:00:00", "2023-12-31T08:00:00Z"}, {"", "2023-12-31", "2023-12-31"}, {"", "2023-12-31 00:00:00", "2023-12-31"},
		{"D/M/YYYY hh:mm", "31/12/2023 16:00", "2023-12-31T08:00:00Z"}, {"D/M/YYYY", "31/12/2023", "2023-12-31"},
		{"YYYY-MM-DD hh:mm:ssZ", "2023-12-31 16:00:00Z", "2023-12-31T16:00:00Z"},
	} {
		l, err := ParseLayout(c.layout, Clock{Zone: zone, Pivot: 50})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := l.Parse(c.text); err != nil || times.Format(got) != c.want {
			t.Errorf("%s by layout %q: %s, %v; want %s", c.text, c.layout, times.Format(got), err, c.want)
		}
	}
	l, err := ParseLayout("YY", Clock{Pivot: 50})
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{"49": "2049-12-31", "50": "1950-12-31"} {
		if got, err := l.Parse(text); err != nil || times.Format(got) != want {
			t.Errorf("%s: %s, %v", text, times.Format(got), err)
		}
	}
}

func FuzzLayout(f *testing.F) {
	f.Add("DD/MM/YYYY", "31/12/2023")
	f.Add("", "2023年12月31日")
	f.Add("YYYY-MM-DD hh:mm:ss Z", "2023-12-31 16:00:00 +08:00")
	f.Fuzz(func(t *testing.T, layout, text string) {
		l, err := ParseLayout(layout, Clock{})
		if err != nil {
			return
		}
		if seconds, err := l.Parse(text); err == nil && times.Format(seconds) == "" {
			t.Errorf("%q by %q: %d", text, layout, seconds)
		}
	})
}
