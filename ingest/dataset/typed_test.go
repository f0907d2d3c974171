package dataset

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	_ "time/tzdata" // so that the test needs no files of the system

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// typedRows is a table of rows such as "n:1.0|text|l:2023-12-31", where a prefix gives the type.
type typedRows []string

var typePrefixes = map[string]cells.Type{"n": cells.Number, "r": cells.Rounded, "i": cells.Instant, "l": cells.Local, "e": cells.Error, "u": cells.Unusable}

func (t *typedRows) Progress() (done, total int64) { return 0, 0 }

func (t *typedRows) Next(row *Row) error {
	if len(*t) == 0 {
		return io.EOF
	}
	*row = Row{Line: row.Line + 1}
	for field := range strings.SplitSeq((*t)[0], "|") {
		prefix, content, _ := strings.Cut(field, ":")
		if typePrefixes[prefix] == cells.Text {
			content = field
		}
		row.Fields, row.Types = append(row.Fields, []byte(content)), append(row.Types, typePrefixes[prefix])
	}
	*t = (*t)[1:]
	return nil
}

// convertRow returns the first report of a table as text.
func convertRow(header, row, flags string) (string, error) {
	o := SourceOptions{Table: protocol.Table{Name: "t"}, Create: true, Plain: true}
	if flags != "" {
		var err error
		if o.Mapping, err = ParseMapping([]byte("[file]\n"+flags), "m"); err != nil {
			return "", err
		}
	}
	src, err := NewTable(&typedRows{header, row}, o)
	if err != nil {
		return "", err
	}
	var rec Record
	if err := src.Next(&rec); err != nil {
		return "", err
	}
	r := &rec.Report
	text := fmt.Sprint(r.Subject, " ", times.Format(r.ReportDate), " ", r.Values)
	if r.DeclareDate.Given {
		text += " declared " + times.Format(r.DeclareDate.Seconds)
	}
	if r.Year != 0 || r.Type != "" {
		text += fmt.Sprintf(" %d %s", r.Year, r.Type)
	}
	if rec.Attributes.Effective.Given {
		text += " from " + times.Format(rec.Attributes.Effective.Seconds)
	}
	return strings.TrimSpace(text + " " + rec.Attributes.Name), nil
}

const (
	threeColumns = "subject|report_date|x"
	inTokyo      = "time-zone = Asia/Tokyo"
)

func TestCellsAreConverted(t *testing.T) {
	for _, c := range []struct{ header, row, flags, want string }{
		{threeColumns, "n:600915.0|n:20240329.0|n:1.5", "", "600915 2024-03-29 [1.5]"},
		{threeColumns, "n:1.234567e+06|n:2.0231231e+07|r:1e+20", "", "1234567 2023-12-31 [1e+20]"},
		{threeColumns, "n:6e+05|n:2023|n:-200", "missing = -200", "600000 2023-12-31 [NaN]"},
		{threeColumns, "n:000931|n:202312|n:1.234", "date-layout = YYYYMM\ndecimal = ,", "000931 2023-12-31 [1.234]"},
		{threeColumns, "n:12345678901234567890|n:20231231|e:#N/A", "date-layout = DD/MM/YYYY", "12345678901234567890 2023-12-31 [NaN]"},
		{threeColumns, "600915.0|20240329.0|1", "", "600915 2024-03-29 [1]"},
		{threeColumns, "1.234567e+06|2.0231231e+07|1", "date-layout = YYYYMMDD", "1234567 2023-12-31 [1]"},
		{threeColumns, "250.0|2023.0|1", "", "250.0 2023-12-31 [1]"},
		{threeColumns, "1.23457E+11|1703980800.0|1", "date-layout = seconds", "1.23457E+11 2023-12-31 [1]"},
		{threeColumns, "1234.10|2023|1", "", "1234.10 2023-12-31 [1]"},
		{threeColumns + "|year|report_type", "a|2023|1|2022.0|1.0", "[report_type]\ncolumn = report_type\n[report_type.values]\n1 = ytd", "a 2023-12-31 [1] 2022 ytd"},
		{threeColumns + "|name", "a|2023|1|e:#N/A", "missing = `#N/A`", "a 2023-12-31 [1]"},
		{threeColumns + "|y", "a|2023|1|u:no value", "ignore = y", "a 2023-12-31 [1]"},
		{threeColumns + "|e:#REF!", "a|2023|1|2", "ignore = column 4", "a 2023-12-31 [1]"},
		{"subject|n:2021.0", "a|n:2", "columns = dates\nindicator = =x", "a 2021-12-31 [2]"},
		{"subject|y|m|x", "a|n:2021.0|n:3.0|1", "date = y + m\ndate-layout = YYYY M", "a 2021-03-31 [1]"},

		{threeColumns, "a|2024-01-04 00:00:00+09:00|1", "", "a 2024-01-04 [1]"},
		{threeColumns, "a|2024-01-04T00:00:00.000-05:00|1", inTokyo, "a 2024-01-04 [1]"},
		{threeColumns, "a|2024-01-04 08:00:00+09:00|1", "", "a 2024-01-04 [1]"},
		{threeColumns, "a|2024-01-04 08:00:00+09:00|1", "days = utc", "a 2024-01-03T23:00:00Z [1]"},
		{threeColumns, "a|2024-01-03T15:00:00Z|1", inTokyo + "\ndays = utc", "a 2024-01-03T15:00:00Z [1]"},
		{threeColumns, "a|4/1/2024 00:00|1", inTokyo + "\ndate-layout = D/M/YYYY hh:mm", "a 2024-01-04 [1]"},
		{threeColumns, "a|4/1/2024 00:00 +0900|1", "date-layout = D/M/YYYY hh:mm Z", "a 2024-01-04 [1]"},
		{threeColumns, "a|1704294000|1", inTokyo, "a 2024-01-04 [1]"},
		{threeColumns, "a|n:1704294000000|1", inTokyo + "\ndate-layout = milliseconds", "a 2024-01-04 [1]"},
		{threeColumns, "a|45295.5|1", inTokyo + "\ndate-layout = days", "a 2024-01-04T03:00:00Z [1]"},
		{threeColumns, "a|i:2024-01-04T00:00:00+09:00|1", "date-layout = D/M/YYYY", "a 2024-01-04 [1]"},
		{threeColumns, "a|i:2024-01-03T15:00:00-00:00|1", inTokyo, "a 2024-01-04 [1]"},
		{threeColumns, "a|i:2024-01-03T15:00:00-00:00|1", "", "a 2024-01-03T15:00:00Z [1]"},
		{threeColumns, "a|l:2024-01-04T12:00:00|1", inTokyo, "a 2024-01-04T03:00:00Z [1]"},
		{threeColumns, "a|l:2024-01-04|1", inTokyo, "a 2024-01-04 [1]"},
		{threeColumns, "a|l:2024-01-04T12:00:00|1", "date = report_date[:10]\ndate-layout = D/M/YYYY", "a 2024-01-04 [1]"},
		{threeColumns + "|effective|name", "a|2023|1|2024-01-04 00:00:00+09:00|A", "", "a 2023-12-31 [1] from 2024-01-04 A"},
		{threeColumns + "|d|t", "a|2023|1|2024-03-01|20:00", inTokyo + "\n[declare_date]\ncolumn = d\ntime = t\ntime_layout = hh:mm",
			"a 2023-12-31 [1] declared 2024-03-01T11:00:00Z"},
	} {
		if got, err := convertRow(c.header, c.row, c.flags); err != nil || got != c.want {
			t.Errorf("%s with %q: %s, %v; want %s", c.row, c.flags, got, err, c.want)
		}
	}
}

func TestCellsAreRejectedWithTheCause(t *testing.T) {
	for _, c := range []struct {
		header, row string
		reason      error
		text        string
	}{
		{threeColumns, "e:#N/A|2023|1", cells.ErrErrorCell, `column subject: "#N/A"`},
		{threeColumns, "#REF!|2023|1", cells.ErrErrorCell, `column subject: "#REF!"`},
		{threeColumns + "|name", "a|2023|1|e:#REF!", cells.ErrErrorCell, "column name"},
		{threeColumns + "|name", "a|2023|1|#N/A", cells.ErrErrorCell, "column name"},
		{threeColumns + "|topics", "a|2023|1|e:#REF!", cells.ErrErrorCell, "column topics"},
		{threeColumns + "|e:#REF!", "a|2023|1|1", cells.ErrErrorCell, "the name of column 4"},
		{threeColumns, "a|e:#N/A|1", cells.ErrErrorCell, "column report_date"},
		{threeColumns, "a|2023|e:#DIV/0!", cells.ErrErrorCell, "-missing"},
		{threeColumns, "a|2023|u:C2 has no value", cells.ErrUnusable, ":2: column x: unusable cell: C2 has no value"},
		{threeColumns, "u:A2 has no value|2023|1", cells.ErrUnusable, ":2: column subject: unusable cell: A2 has no value"},
		{threeColumns, "a|r:2.0240328e+07|1", cells.ErrRounded, "column report_date"},
		{threeColumns, "n:1.2345678901234568E+18|2023|1", cells.ErrRounded, "column subject"},
		{threeColumns, "a|2.02403e+07|1", ErrDate, "column report_date"},
		{threeColumns, "a|l:2024-03-01T20:00:00|1", ErrDate, "-time-zone"},
		{threeColumns, "a|2023|l:2024-03-01", ErrNumber, "it is a date"},
	} {
		if got, err := convertRow(c.header, c.row, ""); !errors.Is(err, c.reason) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: %s, %v; want %v with %q", c.row, got, err, c.reason, c.text)
		}
	}
}
