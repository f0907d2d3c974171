package decode

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestBodyTimes holds every field that is a time to every form, with what it means there
// (docs/internals/spec/semantics.md, rule 0): a bound is the first or last second, a date the last
// day.
func TestBodyTimes(t *testing.T) {
	forms := map[string][3]string{ // JSON -> lower bound, upper bound, date
		`"2023-12-31"`:                {"2023-12-31 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		`"20231231"`:                  {"2023-12-31 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		`"2023/12/31"`:                {"2023-12-31 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		`"2023-12"`:                   {"2023-12-01 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		`"2023Q4"`:                    {"2023-10-01 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		`"2023"`:                      {"2023-01-01 00:00:00", "2023-12-31 23:59:59", "2023-12-31 00:00:00"},
		`"2024-01-01T00:00:00+08:00"`: {"2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
		`1704038400`:                  {"2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
		`"1704038400"`:                {"2023-12-31 16:00:00", "2023-12-31 16:00:00", "2023-12-31 16:00:00"},
	}
	for _, f := range timesOfBodies {
		for form, means := range forms {
			want, err := time.Parse(time.DateTime, means[f.use])
			if err != nil {
				t.Fatal(err)
			}
			if got, err := f.read(form); err != nil || got != protocol.At(want.Unix()) {
				t.Errorf("%s %s: %v, %v; want %s", f.name, form, got, err, means[f.use])
			}
		}
		for _, form := range []string{`20231231`, `2023`, `45291`, `"45291"`, `1704038400000`, `"1704038400000"`, `1`, `"1"`, `"soon"`, `true`, `1.5e9`} {
			got, err := f.read(form)
			if err == nil || !strings.Contains(err.Error(), `field "`+f.name+`"`) {
				t.Errorf("%s %s: %v, %v; want an error that names the field", f.name, form, got, err)
			}
		}
		for _, form := range []string{`null`, `""`} {
			if got, err := f.read(form); err != nil || got.Given {
				t.Errorf("%s %s: %v, %v; want none", f.name, form, got, err)
			}
		}
		for _, form := range []string{`0`, `"0"`} {
			if got, err := f.read(form); err != nil || got.Given == f.zeroIsNone {
				t.Errorf("%s %s: %v, %v; 0 means none: %v", f.name, form, got, err, f.zeroIsNone)
			}
		}
	}
}

// timeOfBody is a field of a body that is a time.
type timeOfBody struct {
	name       string
	use        int  // 0 lower bound, 1 upper bound, 2 date
	zeroIsNone bool // as it always meant
	read       func(form string) (protocol.Instant, error)
}

// timesOfBodies are all of them but the keys of a save, which are texts (TestSaveKeys).
var timesOfBodies = []timeOfBody{
	{"timestamp", 1, true, readBody("timestamp", snapshotFields, func(b *body) protocol.Instant { return b.timestamp })},
	{"timestamp", 1, true, readBody("timestamp", selectSnapshotFields, func(b *body) protocol.Instant { return b.timestamp })},
	{"known_at", 1, true, readBody("known_at", recentFields, func(b *body) protocol.Instant { return b.knownAt })},
	{"start_date", 0, false, readBody("start_date", snapshotFields, func(b *body) protocol.Instant { return b.startDate })},
	{"end_date", 1, false, readBody("end_date", snapshotFields, func(b *body) protocol.Instant { return b.endDate })},
	{"from", 0, false, readBody("from", periodFields, func(b *body) protocol.Instant { return b.from })},
	{"to", 1, false, readBody("to", selectPeriodFields, func(b *body) protocol.Instant { return b.to })},
	{"startTime", 0, true, readBody("startTime", searchFields, func(b *body) protocol.Instant { return b.startTime })},
	{"endTime", 1, true, readBody("endTime", searchFields, func(b *body) protocol.Instant { return b.endTime })},
	{"declare_date", 2, true, func(form string) (protocol.Instant, error) {
		var r reader
		var s saveBody
		r.reset(fmt.Appendf(nil, `{"id":"a","data":{"1672502400":[1]},"declare_date":%s}`, form))
		err := s.read(&r)
		return s.declareDate, err
	}},
}

func readBody(name string, fields fieldSet, of func(*body) protocol.Instant) func(string) (protocol.Instant, error) {
	return func(form string) (protocol.Instant, error) {
		var r reader
		var b body
		r.reset(fmt.Appendf(nil, "{%q:%s}", name, form))
		err := b.read(&r, fields)
		return of(&b), err
	}
}

// TestSaveKeys holds the keys of a save to the same forms, as report dates.
func TestSaveKeys(t *testing.T) {
	for key, want := range map[string]int64{"1703980800": 1703980800, "2023-12-31": 1703980800, "20231231": 1703980800,
		"2023/12/31": 1703980800, "2023-12": 1703980800, "2023Q4": 1703980800, "2023": 1703980800,
		"2023-12-31T16:00:00Z": 1704038400, "0": 0, "-86400": -86400} {
		var r reader
		var s saveBody
		r.reset(fmt.Appendf(nil, `{"id":"a","data":{%q:[1]}}`, key))
		if err := s.read(&r); err != nil || s.reports[0].ReportDate != want {
			t.Errorf("%s: %v, %v; want %d", key, s.reports, err, want)
		}
	}
	for data, want := range map[string]string{
		`{"2023":[1],"20231231":[2]}`:            `"2023" and "20231231" are the same date; specify only one`,
		`{"2023":[1],"2022":[3],"2023":[2]}`:     "",
		`{"1703980800":[1],"2023-12-30":[null]}`: "",
	} {
		var r reader
		var s saveBody
		r.reset([]byte(`{"id":"a","data":` + data + `}`))
		if err := s.read(&r); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", data, err, want)
		}
	}
	for _, key := range []string{"", "45291", "1703980800000", "1", "soon", "31.12.2023"} {
		var r reader
		var s saveBody
		r.reset(fmt.Appendf(nil, `{"id":"a","data":{%q:[1]}}`, key))
		if err := s.read(&r); err == nil || !strings.Contains(err.Error(), `field "data"`) {
			t.Errorf("%s: %v, %v; want an error that names the field", key, s.reports, err)
		}
	}
}
