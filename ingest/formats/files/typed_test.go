package files

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// readTyped returns the reports of a file in testdata/typed with their declare dates. Words are
// separated by semicolons; the word map names a mapping.
func readTyped(t *testing.T, name, words string) (lines []string, err error) {
	t.Helper()
	given := map[string]string{}
	for w := range strings.SplitSeq(words, ";") {
		if word, value, ok := strings.Cut(w, "="); ok {
			given[word] = value
		}
	}
	if filepath.Ext(name) == ".db" {
		given["query"] = "SELECT * FROM t"
	}
	o := dataset.SourceOptions{Table: protocol.Table{Name: "t"}, Create: true}
	if mapping := given["map"]; len(given) > 0 {
		delete(given, "map")
		if o.Mapping, err = dataset.ReadMapping(mapping, given); err != nil {
			t.Fatal(err)
		}
	}
	f, err := Open(t.Context(), filepath.Join("testdata", "typed", name), nil, o)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var rec dataset.Record
	for err = f.Next(&rec); err == nil; err = f.Next(&rec) {
		r := &rec.Report
		line := strings.Clone(r.Subject)
		if !rec.NoReport {
			line += " " + times.Format(r.ReportDate)
		}
		if r.DeclareDate.Given {
			line += " declared " + times.Format(r.DeclareDate.Seconds)
		}
		for i, v := range r.Values {
			line += fmt.Sprintf(" %s=%v", f.Columns()[i], v)
		}
		lines = append(lines, line)
	}
	if err == io.EOF {
		err = nil
	}
	return lines, err
}

func TestTypedFiles(t *testing.T) {
	for _, c := range []struct{ name, words, want string }{
		{"07_midnight_with_offset.csv", "subject==jp:TZ0;date=Date", "jp:TZ0 2024-01-04 Close=100; jp:TZ0 2024-01-05 Close=107"},
		{"07_midnight_with_offset.csv", "subject==jp:TZ0;date=Date;time-zone=Asia/Tokyo", "jp:TZ0 2024-01-04 Close=100; jp:TZ0 2024-01-05 Close=107"},
		{"08_zoned_timestamps.parquet", "", "cn:TZ1 2023-12-31 declared 2024-03-29 revenue=410"},
		{"08_zoned_timestamps.parquet", "time-zone=America/New_York", "cn:TZ1 2023-12-31 declared 2024-03-29 revenue=410"},
		{"15_codes_with_point_zero.xlsx", "", "600915 2023-12-31 revenue=410"},
		{"16_float_codes.parquet", "", "1234567 2023-12-31 assets=5; 98765 2023-12-31 assets=6"},
		{"17_dates_with_point_zero.csv", "map=tushare", "000917.SZ 2023-12-31 declared 2024-03-29T01:00:00Z revenue=410; 000917.SZ 2022-12-31 revenue=380"},
		{"39_float16.parquet", "", "us:HF 2023-12-31 score=1.5"},
		{"float_codes.json", "", "600915 2023-12-31 x=1"},
		{"p_fastparquet.parquet", "", "a:1 2023-12-31 x=1; a:2 2023-12-31 x=NaN; a:3 2023-12-31 x=3; a:4 2023-12-31 x=4"},
		{"p_float16_digits.parquet", "", "a:1 2023-12-31 x=0.1935"},
		{"p_pandas_index.parquet", "", "a:1 2023-12-31 x=1; a:3 2023-12-31 x=3; a:4 2023-12-31 x=4"},
		{"p_date_index.parquet", "subject==a;date=__index_level_0__", "a 2024-01-04 x=100"},
		{"p_period_day.parquet", "", "a:1 2023-12-31 x=1"},
		{"p_period_quarter.parquet", "", "a:1 2023-12-31 x=1"},
		{"p_time_of_day.parquet", "ignore=x", "a:1 2023-12-31"},
		{"p_uuid.parquet", "", "01234567-89ab-cdef-0123-456789abcdef 2023-12-31 x=1"},
		{"s_real_day.db", "", "1234567 2023-12-31 x=1"},
		{"s_wal.db", "", "a:1 2023-12-31 x=1"},
	} {
		if got, err := readTyped(t, c.name, c.words); err != nil || strings.Join(got, "; ") != c.want {
			t.Errorf("%s %s: %q, %v; want %s", c.name, c.words, got, err, c.want)
		}
	}
	if _, err := readTyped(t, "p_time_of_day.parquet", ""); err == nil || !strings.Contains(err.Error(), "column x: unusable cell: the Parquet type TIME") {
		t.Error(err)
	}
}

func TestTimeZoneAppliesToEveryFormat(t *testing.T) {
	for _, name := range []string{"z_local.csv", "z_local.ndjson", "z_local.parquet", "z_local.xlsx", "z_local.db"} {
		got, err := readTyped(t, name, "time-zone=America/New_York")
		if err != nil || strings.Join(got, "; ") != "z:1 2023-12-31 declared 2024-03-02T01:00:00Z x=1" {
			t.Errorf("%s: %q, %v", name, got, err)
		}
		got, err = readTyped(t, name, "")
		if name == "z_local.csv" || name == "z_local.ndjson" {
			if err == nil || !strings.Contains(err.Error(), "-time-zone") {
				t.Errorf("%s without a zone: %q, %v", name, got, err)
			}
		} else if err != nil || strings.Join(got, "; ") != "z:1 2023-12-31 declared 2024-03-01T20:00:00Z x=1" {
			t.Errorf("%s without a zone: %q, %v", name, got, err)
		}
	}
}

func TestParquetWithLZ4(t *testing.T) {
	want, err := readTyped(t, "01_lz4_wrong_values.expected.csv", "")
	if err != nil || len(want) != 300 {
		t.Fatal(len(want), err)
	}
	for _, name := range []string{"01_lz4_wrong_values.parquet", "02_lz4_called_damaged.parquet"} {
		got, err := readTyped(t, name, "")
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
	}
	got, err := readTyped(t, "03_lz4_no_rows.parquet", "topic==pool")
	if err != nil || len(got) != 300 || got[1] != "40cbacd0249a45845dbe3023a906922f-abc" {
		t.Errorf("%d rows, %v", len(got), err)
	}
}
