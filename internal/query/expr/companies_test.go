package expr_test

import (
	"compress/gzip"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/sample/bundled"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// quarterly is what a company had reported up to a day says of its last quarter, in millions: taken
// from its filings by hand, with the sums beside it. nil = a quarter that is needed is not in the
// data.
type quarterly struct {
	company, at, of string
	want            any
}

var reported = []quarterly{
	// A year of 52 or 53 weeks that ends on the last Saturday of September.
	{"us:AAPL", "2016-12-31", "ttm(operating_revenue)", 218_118.0}, // 78,351 + 46,852 + 42,358 + 50,557
	{"us:AAPL", "2016-09-24", "ttm(operating_revenue)", 215_639.0},
	{"us:AAPL", "2016-09-24", "sq(operating_revenue)", 46_852.0}, // 215,639 - 42,358 - 50,557 - 75,872
	{"us:AAPL", "2016-06-25", "sq(cash_flow_op)", 10_634.0},      // 49,698 - 39,064
	{"us:AAPL", "2016-12-31", "ttm(cash_flow_op)", 65_417.0},     // 27,056 + 65,824 - 27,463
	// The Sunday nearest to the end of August; three quarters of 12 weeks and one of 16 or 17.
	{"us:COST", "2017-02-12", "ttm(operating_revenue)", 118_478.0}, // 29,130 + 27,469 + 35,728 + 26,151
	{"us:COST", "2017-02-12", "sq(cash_flow_op)", 493.0},           // 3,286 - 2,793
	{"us:COST", "2017-02-12", "ttm(cash_flow_op)", 4_976.0},        // 3,286 + 3,292 - 1,602
	// The Thursday nearest to the end of August: 3 September 2015, 1 September 2016. June 2016 is
	// missing.
	{"us:MU", "2016-12-01", "ttm(operating_revenue)", 13_019.0}, // 3,970 + 12,399 - 3,350
	{"us:MU", "2016-12-01", "ttm(operating_revenue)", 13_019.0}, // 3,970 + 12,399 - 3,350
	{"us:MU", "2016-12-01", "ttm(cash_flow_op)", 3_186.0},       // 1,138 + 3,168 - 1,120
	{"us:MU", "2016-03-03", "sq(cash_flow_op)", 763.0},          // 1,883 - 1,120
	{"us:MU", "2016-09-01", "sq(operating_revenue)", nil},
	// The end of June. September 2016 is missing.
	{"us:MSFT", "2016-06-30", "sq(operating_revenue)", 20_614.0}, // 85,320 - 20,531 - 23,796 - 20,379
	{"us:MSFT", "2016-12-31", "ttm(operating_revenue)", nil},
	{"us:MSFT", "2016-12-31", "ttm(cash_flow_op)", 34_020.0}, // 6,293 + 33,325 - 5,598
	// The end of January.
	{"us:WMT", "2016-10-31", "ttm(operating_revenue)", 480_251.0}, // 117,176 + 119,405 + 114,986 + 128,684
	{"us:WMT", "2016-10-31", "ttm(cash_flow_op)", 32_028.0},       // 19,644 + 27,389 - 15,005
	// The Saturday nearest to the end of September: 3 October 2015, 1 October 2016.
	{"us:DIS", "2016-12-31", "ttm(operating_revenue)", 55_172.0}, // 14,784 + 13,142 + 14,277 + 12,969
	{"us:DIS", "2016-10-01", "sq(cash_flow_op)", 3_827.0},        // 13,213 - 9,386
	// The Sunday nearest to the end of January. July 2016 is missing.
	{"us:HD", "2016-10-30", "ttm(operating_revenue)", nil},
	{"us:HD", "2016-10-30", "sq(cash_flow_op)", nil},
	{"us:HD", "2016-10-30", "ttm(cash_flow_op)", 9_926.0}, // 7,919 + 9,373 - 7,366
	// The last Saturday of July, with a year of 53 weeks.
	{"us:CSCO", "2017-01-28", "ttm(operating_revenue)", 48_570.0}, // 11,580 + 12,352 + 12,638 + 12,000
	// Quarters that end up to four days off, and a year that ends with December.
	{"us:KO", "2016-12-31", "sq(operating_revenue)", 9_409.0}, // 41,863 - 10,633 - 11,539 - 10,282
	{"us:KO", "2016-07-01", "sq(cash_flow_op)", 3_216.0},      // 3,820 - 604
	// The end of May.
	{"us:FDX", "2017-02-28", "ttm(operating_revenue)", 57_570.0}, // 14,997 + 14,931 + 14,663 + 12,979
	// The Sunday nearest to the end of December: 3 January 2016.
	{"us:JNJ", "2016-10-02", "ttm(parent_holder_net_profit)", 15_776.0}, // 4,272 + 3,997 + 4,292 + 3,215
	{"us:JNJ", "2016-10-02", "sq(cash_flow_op)", 5_361.0},               // 12,114 - 6,753
}

// TestSingleQuartersAndTwelveMonthsOfRealCompanies asks both evaluators of the reports that the
// demonstration loads, with the kinds and the series of the shipped catalog.
func TestSingleQuartersAndTwelveMonthsOfRealCompanies(t *testing.T) {
	table := financeTable(t)
	src, err := bundled.Reports(table)
	if err != nil {
		t.Fatal(err)
	}
	compareReported(t, &table, src, reported)
}

// TestSingleQuartersOfRawFilings does the same with us-filings, which is no part of the product.
func TestSingleQuartersOfRawFilings(t *testing.T) {
	path := need.Data(t, "us-filings/us_filings.csv.gz")
	table := financeTable(t)
	mapping, err := dataset.LoadMapping("us-filings")
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	text, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	in := dataset.NewInput(text)
	src, err := dataset.NewCSV(in, dataset.SourceOptions{Name: path, Table: table, Mapping: mapping})
	if err != nil {
		t.Fatal(err)
	}
	compareReported(t, &table, src, []quarterly{ // Apple and Walmart
		{"us:320193", "2012-09-29", "sq(operating_revenue)", 35_966.0},   // 156,508 - 35,023 - 39,186 - 46,333
		{"us:320193", "2012-12-29", "ttm(operating_revenue)", 164_687.0}, // 54,512 + 35,966 + 35,023 + 39,186
		{"us:320193", "2012-12-29", "ttm(cash_flow_op)", 56_728.0},       // 23,426 + 50,856 - 17,554
		{"us:104169", "2013-01-31", "sq(operating_revenue)", 127_104.0},  // 466,114 - 113,204 - 113,534 - 112,272
	})
}

func financeTable(t *testing.T) protocol.Table {
	t.Helper()
	tables, err := conf.LoadCatalog("")
	if err != nil {
		t.Fatal(err)
	}
	return tables[0]
}

func compareReported(t *testing.T, table *protocol.Table, src dataset.Source, asked []quarterly) {
	t.Helper()
	reports := reportsOf(t, src, asked)
	for _, q := range asked {
		world := worldOf(table, src.Columns(), reports[q.company], dayOf(t, q.at))
		values, err := evaluate(world, q.of, 1)
		if err != nil || len(values) != 1 {
			t.Fatalf("%s: %v, %v", q.of, values, err)
		}
		for who, got := range map[string]any{"expr": values[0], "the oracle": screen.Evaluator{World: world}.Evaluate(q.of, world.Subjects[0])} {
			if x, ok := got.(float64); ok {
				got = x / 1e6
			}
			if got != q.want {
				t.Errorf("%s on %s: %s is %v by %s, want %v", q.company, q.at, q.of, got, who, q.want)
			}
		}
	}
}

// reportsOf returns the reports of the companies that are asked of.
func reportsOf(t *testing.T, src dataset.Source, asked []quarterly) map[string][]protocol.Report {
	t.Helper()
	reports := map[string][]protocol.Report{}
	for {
		var rec dataset.Record
		err := src.Next(&rec)
		if errors.Is(err, io.EOF) {
			return reports
		}
		if err != nil {
			if _, bad := errors.AsType[*dataset.RowError](err); bad {
				continue
			}
			t.Fatal(err)
		}
		key := rec.Report.Subject
		if slices.ContainsFunc(asked, func(q quarterly) bool { return q.company == key }) {
			rec.Report.Values = slices.Clone(rec.Report.Values)
			key = strings.Clone(key) // the record's own text is borrowed
			reports[key] = append(reports[key], rec.Report)
		}
	}
}

func dayOf(t *testing.T, text string) int {
	t.Helper()
	seconds, err := protocol.ParseDay(time.DateOnly, text)
	if err != nil {
		t.Fatal(err)
	}
	return int(seconds / protocol.SecondsPerDay)
}

// worldOf returns a company as a screen at a day sees it (docs/reference/expressions.md, Fiscal
// years).
func worldOf(table *protocol.Table, columns []string, reports []protocol.Report, day int) *screen.World {
	series, err := protocol.ParseSeries(table.Series)
	if err != nil {
		panic(err)
	}
	kinds := map[string]string{}
	for _, in := range table.Indicators {
		kinds[in.ID] = in.Kind.String()
	}
	reports = slices.Clone(reports)
	slices.SortStableFunc(reports, func(a, b protocol.Report) int {
		if a.ReportDate != b.ReportDate {
			return int((a.ReportDate - b.ReportDate) / protocol.SecondsPerDay)
		}
		return int((a.DeclareDate.Seconds - b.DeclareDate.Seconds) / protocol.SecondsPerDay)
	})
	reports = slices.DeleteFunc(reports, func(r protocol.Report) bool { return int(r.ReportDate/protocol.SecondsPerDay) > day })
	end := 12
	for _, r := range reports {
		if series.Months(r.Type) == 12 {
			end = (monthEndNear(r.ReportDate)-1)%12 + 1
		}
	}
	byPeriod := map[int]*screen.Report{}
	for _, r := range reports {
		month := monthEndNear(r.ReportDate)
		for _, other := range []int{month - 1, month, month + 1} { // the quarter may end a month from there
			if (other-end)%3 == 0 {
				month = other
			}
		}
		values := map[string]float64{}
		of := &screen.Report{Value: valuesOf(values), Day: int(r.ReportDate / protocol.SecondsPerDay), Months: series.Months(r.Type),
			Series: screen.Listed, Period: month, Quarter: (month-end+11)%12/3 + 1, Texts: map[string]string{"report_type": r.Type}}
		for i, v := range r.Values {
			if !protocol.IsMissing(v) {
				values[columns[i]] = v
			}
		}
		byPeriod[month] = of
	}
	newestFirst := slices.SortedFunc(maps.Values(byPeriod), func(a, b *screen.Report) int { return b.Period - a.Period })
	s := &screen.Subject{Texts: map[string]string{"subject": "company"}, History: historyOf(map[string][]*screen.Report{"": newestFirst})}
	return &screen.World{Day: day, Tables: map[string]map[string]string{"": kinds}, Subjects: []*screen.Subject{s}}
}

// monthEndNear returns the month whose end is nearest to a time, counted from January of the year 0
// as 1.
func monthEndNear(seconds int64) int {
	date := time.Unix(seconds, 0).UTC()
	month := date.Year()*12 + int(date.Month())
	before, after := date.Day(), time.Date(date.Year(), date.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day()-date.Day()
	if before <= after {
		return month - 1
	}
	return month
}
