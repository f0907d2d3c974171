package times_test

import (
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// at returns the UTC seconds of a time as the standard library reads it.
func at(t *testing.T, text string) int64 {
	t.Helper()
	moment, err := time.Parse(time.DateTime, text)
	if err != nil {
		t.Fatal(err)
	}
	return moment.Unix()
}

// TestForms holds every form to its meaning in every use (docs/internals/spec/semantics.md, rule
// 0).
func TestForms(t *testing.T) {
	for _, c := range []struct{ text, lower, upper, date string }{
		{"2023-12-31", "2023-12-31 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		{"20231231", "2023-12-31 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		{"2023/12/31", "2023-12-31 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		{"2024-02-29", "2024-02-29 00:00:00", "2024-02-29 23:59:59", "2024-02-29 00:00:00"},
		{"1850-01-01", "1850-01-01 00:00:00", "1850-01-01 23:59:59", "1850-01-01 00:00:00"},
		{"19000101", "1900-01-01 00:00:00", "1900-01-01 23:59:59", "1900-01-01 00:00:00"},
		{"20991231", "2099-12-31 00:00:00", "2099-12-31 23:59:59", "2099-12-31 00:00:00"},
		{"2023-12", "2023-12-01 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		{"2023-02", "2023-02-01 00:00:00", "2023-02-28 23:59:59", "2023-02-28 00:00:00"},
		{"2024-02", "2024-02-01 00:00:00", "2024-02-29 23:59:59", "2024-02-29 00:00:00"},
		{"2023Q1", "2023-01-01 00:00:00", "2023-03-31 23:59:59", "2023-03-31 00:00:00"},
		{"2023q4", "2023-10-01 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		{"2023Q4", "2023-10-01 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		{"2023", "2023-01-01 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		{"9999", "9999-01-01 00:00:00", "9999-12-31 23:59:59", "9999-12-31 00:00:00"},
		{"2023-12-31T16:00:00Z", "2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
		{"2023-12-31T00:00:00Z", "2023-12-31 00:00:00", "2023-12-31 00:00:00", "2023-12-31 00:00:00"},
		{"2023-12-31t16:00:00z", "2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
		{"2024-01-01T00:00:00+08:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
		{"2023-12-31 11:00:00-05:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
		{"2023-12-31T16:00:00.000Z", "2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
		{"2023-12-31T23:59:59.5Z", "2024-01-01 00:00:00", "2023-12-31 23:59:59", "2023-12-31 23:59:59"},
		{"1703980800", "2023-12-31 00:00:00", "2023-12-31 00:00:00", "2023-12-31 00:00:00"},
		{"1704038400", "2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
		{"-2208988800", "1900-01-01 00:00:00", "1900-01-01 00:00:00", "1900-01-01 00:00:00"},
		{"-100000001", "1966-10-31 14:13:19", "1966-10-31 14:13:19", "1966-10-31 14:13:19"},
		{"123456789", "1973-11-29 21:33:09", "1973-11-29 21:33:09", "1973-11-29 21:33:09"},
		{"0", "1970-01-01 00:00:00", "1970-01-01 00:00:00", "1970-01-01 00:00:00"},
		{"86400", "1970-01-02 00:00:00", "1970-01-02 00:00:00", "1970-01-02 00:00:00"},
		{"-86400", "1969-12-31 00:00:00", "1969-12-31 00:00:00", "1969-12-31 00:00:00"},
		{"25920000", "1970-10-28 00:00:00", "1970-10-28 00:00:00", "1970-10-28 00:00:00"}, // eight digits, no day
		{"253402214400", "9999-12-31 00:00:00", "9999-12-31 00:00:00", "9999-12-31 00:00:00"},
	} {
		for _, use := range []struct {
			name string
			read func(string) (int64, error)
			want string
		}{{"lower bound", times.Lower, c.lower}, {"upper bound", times.Upper, c.upper}, {"date", times.Date, c.date}} {
			got, err := use.read(c.text)
			if err != nil || got != at(t, use.want) {
				t.Errorf("%s as a %s: %s, %v; want %s", c.text, use.name, time.Unix(got, 0).UTC().Format(time.DateTime), err, use.want)
			}
		}
	}
}

// TestRefused holds what is no time to an error, with the form to use where it can be told.
func TestRefused(t *testing.T) {
	for _, c := range []struct {
		text string
		why  error
		hint string
	}{
		{"45291", times.ErrForm, "if it is a spreadsheet day number, write 2023-12-31"},
		{"1703980800000", times.ErrForm, "if it is milliseconds, write 2023-12-31, or 1703980800 seconds"},
		{"1704038400123", times.ErrForm, "if it is milliseconds, write 2023-12-31T16:00:00Z, or 1704038400 seconds"},
		{"157766400000", times.ErrForm, "if it is milliseconds, write 1975-01-01, or 157766400 seconds"},
		{"1703980800000000", times.ErrForm, "use 2023-12-31"},
		{"99999999999", nil, ""},
		{"-99999999999", times.ErrRange, ""},
		{"9223372036854775807", times.ErrForm, "use 2023-12-31"},
		{"-9223372036854775808", times.ErrForm, "use 2023-12-31"},
		{"92233720368547758080", times.ErrForm, "use 2023-12-31"},
		{"1", times.ErrForm, "use 2023-12-31"},
		{"12345678", times.ErrForm, "use 2023-12-31"},
		{"20231301", times.ErrForm, ""}, {"20230229", times.ErrForm, ""}, {"18991231", times.ErrForm, ""},
		{"00000000", times.ErrForm, ""}, {"0000", times.ErrForm, ""}, {"0999", times.ErrForm, ""}, {"-0", times.ErrForm, ""},
		{"0123456789", times.ErrForm, ""}, {"+123456789", times.ErrForm, ""}, {"-2023", times.ErrForm, ""},
		{"", times.ErrForm, ""}, {"-", times.ErrForm, ""}, {" 2023", times.ErrForm, ""}, {"yesterday", times.ErrForm, ""},
		{"2023-02-29", times.ErrForm, ""}, {"2023-13-01", times.ErrForm, ""}, {"0000-01-01", times.ErrForm, ""},
		{"2023-00", times.ErrForm, ""}, {"2023-13", times.ErrForm, ""}, {"2023Q0", times.ErrForm, ""}, {"2023Q5", times.ErrForm, ""},
		{"2023/12-31", times.ErrForm, ""}, {"2023-1-5", times.ErrForm, ""}, {"31.12.2023", times.ErrForm, ""}, {"12/31/2023", times.ErrForm, ""},
		{"2023-12-31T16:00:00", times.ErrForm, ""}, {"2023-12-31T24:00:00Z", times.ErrForm, ""}, {"2023-12-31T16:60:00Z", times.ErrForm, ""},
		{"2023-12-31T16:00:60Z", times.ErrForm, ""}, {"2023-12-31T16:00:00.Z", times.ErrForm, ""}, {"2023-12-31T16:00:00+8:00", times.ErrForm, ""},
		{"0001-01-01T00:00:00+01:00", times.ErrRange, ""}, {"9999-12-31T23:59:59-01:00", times.ErrRange, ""},
		{"1.7e9", times.ErrForm, ""}, {"1703980800.0", times.ErrForm, ""}, {"２０２３", times.ErrForm, ""},
	} {
		_, err := times.Parse(c.text)
		if !errors.Is(err, c.why) {
			t.Errorf("%q: %v; want %v", c.text, err, c.why)
		}
		if want := fmt.Sprintf("%v: %s", c.why, c.hint); c.hint != "" && len(err.Error()) >= len(want) && err.Error()[:len(want)] != want {
			t.Errorf("%q: %v; want %s", c.text, err, want)
		}
	}
}

// TestNumbers holds JSON numbers to UTC seconds: what would be a day or a year as text is refused.
func TestNumbers(t *testing.T) {
	for _, n := range []int64{0, 86400, -86400, 1703980800, 1704038400, 100_000_000, 99_999_999_999, -2208988800, 25920000, 253402214400} {
		if got, err := times.Number(n); got != n || err != nil {
			t.Errorf("%d: %d, %v", n, got, err)
		}
	}
	for n, hint := range map[int64]string{
		2023: `write a year as text: "2023"`, 20231231: `write a day as text: "2023-12-31"`,
		45291:         "if it is a spreadsheet day number, write 2023-12-31",
		1703980800000: "if it is milliseconds, write 2023-12-31, or 1703980800 seconds",
		1:             "use " + times.Forms, 12345678: "use " + times.Forms, -1: "use " + times.Forms,
		-9223372036854775808: "use " + times.Forms,
	} {
		_, err := times.Number(n)
		if want := fmt.Sprintf("%v: %s", times.ErrForm, hint); err == nil || err.Error() != want {
			t.Errorf("%d: %v; want %s", n, err, want)
		}
	}
	if _, err := times.Number(-99_999_999_999); !errors.Is(err, times.ErrRange) {
		t.Errorf("before year 1: %v", err)
	}
}

// TestAppend holds what is printed to what is read: every second prints so that it reads back, a
// day as a day.
func TestAppend(t *testing.T) {
	for seconds, want := range map[int64]string{
		at(t, "2023-12-31 00:00:00"): "2023-12-31", at(t, "2023-12-31 16:05:09"): "2023-12-31T16:05:09Z",
		at(t, "1969-12-31 23:59:59"): "1969-12-31T23:59:59Z", 0: "1970-01-01", 1: "1970-01-01T00:00:01Z",
		protocol.MinTime: "0001-01-01", protocol.MaxTime: "9999-12-31T23:59:59Z",
	} {
		got := times.Format(seconds)
		back, err := times.Date(got)
		if got != want || back != seconds || err != nil {
			t.Errorf("%d: %s reads back as %d, %v; want %s", seconds, got, back, err, want)
		}
	}
}

// TestCalendar holds days to those of the standard library, over the whole calendar.
func TestCalendar(t *testing.T) {
	for seconds := protocol.MinTime; seconds < protocol.MaxTime; seconds += 13 * protocol.SecondsPerDay {
		text := time.Unix(seconds, 0).UTC().Format(time.DateOnly)
		if got, err := times.Date(text); err != nil || got != seconds {
			t.Fatalf("%s: %d, %v; want %d", text, got, err, seconds)
		}
	}
}

// TestAllocations holds Parse and Number, which read every row of an import and every JSON body, to
// no allocation.
func TestAllocations(t *testing.T) {
	for _, text := range []string{"2023-12-31", "20231231", "2023Q4", "2023-12", "2023", "1703980800", "2023-12-31T16:00:00Z"} {
		n := allocs.PerRun(100, func() {
			if _, err := times.Parse(text); err != nil {
				t.Fatal(err)
			}
		})
		if n > 0 {
			t.Errorf("%s allocates %v times", text, n)
		}
	}
	if n := allocs.PerRun(100, func() { times.Number(1703980800) }); n > 0 {
		t.Errorf("a number allocates %v times", n)
	}
}

// FuzzParse holds any text to what docs/internals/spec/semantics.md, rule 0 promises: an accepted
// one lies within the calendar, its bounds enclose its date, its date prints so that it reads back
// equal, and no digits become a time in 1970 but a midnight or nine digits.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"2023-12-31", "20231231", "2023/12/31", "2023-12", "2023Q4", "2023", "1703980800", "45291",
		"2023-12-31T16:00:00Z", "2024-01-01T00:00:00+08:00", "-86400", "0", "1703980800000", "2023-12-31T23:59:59.9Z", "", "-"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		span, err := times.Parse(text)
		if err != nil {
			if !errors.Is(err, times.ErrForm) && !errors.Is(err, times.ErrRange) {
				t.Fatalf("%q: %v is no documented reason", text, err)
			}
			return
		}
		date := span.Date()
		if date < protocol.MinTime || date > protocol.MaxTime {
			t.Fatalf("%q: %d is outside the calendar", text, date)
		}
		if span.Lower() > date+1 || span.Upper() < date {
			t.Fatalf("%q: from %d to %d, with the date %d", text, span.Lower(), span.Upper(), date)
		}
		if back, err := times.Date(times.Format(date)); back != date || err != nil {
			t.Fatalf("%q: printed as %s it is %d, %v; want %d", text, times.Format(date), back, err, date)
		}
		n, err := strconv.ParseInt(text, 10, 64)
		if in1970 := date >= 0 && date < 365*protocol.SecondsPerDay; err != nil || !in1970 || len(text) >= 9 {
			return
		}
		if day := time.Unix(date, 0).UTC().Format("20060102"); n%protocol.SecondsPerDay != 0 && text != "1970" && text != day {
			t.Fatalf("%q is taken for %s", text, times.Format(date))
		}
	})
}

func TestASeriesPrintsWhatAppendPrints(t *testing.T) {
	const day = protocol.SecondsPerDay
	for _, start := range []int64{0, 19_800 * day, -719_528 * day, 2_932_896 * day} {
		for _, step := range []int64{-day, day, -3 * day, 29 * day, day / 2, -1} {
			var series times.Series
			for i := range int64(800) {
				seconds := start + (i-400)*step
				if got, want := series.Append([]byte("a"), seconds), times.Append([]byte("a"), seconds); string(got) != string(want) {
					t.Fatalf("at %d after a step of %d: %s, want %s", seconds, step, got, want)
				}
			}
		}
	}
}
