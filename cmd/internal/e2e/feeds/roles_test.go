//go:build unix

package feeds_test

import (
	"fmt"
	"io"
	"maps"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/propose"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// sharedTables are tables without keys, whose rows are separated by |, and the roles of their
// columns. A question mark says that the user is asked about a role.
var sharedTables = map[string]string{
	"ticker,period_end,filed,form,eps|A,2023-09-30,2023-11-01,10-Q,1.5|A,2023-12-31,2024-02-01,10-K,6.5": "subject=ticker date=period_end " +
		"declare-date=filed report-type=form series=10-Q:3m, 10-K:12m",
	"ticker,period_end,period_type,eps|A,2023-12-31,quarter,1.5|A,2023-12-31,annual,6.5": "subject=ticker date=period_end " +
		"report-type=period_type series=quarter:3m, annual:12m",
	"ticker,period_end,line_item,value|A,2023-12-31,sales,1.5|A,2023-12-31,cost,0.5":          "subject=ticker date=period_end indicator=line_item value=value",
	"ticker,period_end,line_item,usd|A,2023-12-31,sales,1.5|A,2023-12-31,cost,0.5":            "subject=ticker date=period_end indicator=line_item value=usd",
	"ticker,period_end,published_on,eps|A,2023-12-31,2024-02-01,1.5":                          "subject=ticker date=period_end declare-date=published_on",
	"ticker,fiscal_period_end,announced_at,eps|A,2023-12-31,2024-02-01,1.5":                   "subject=ticker date=fiscal_period_end declare-date=announced_at",
	"ticker,period_end,report_date,eps|A,2023-12-31,2024-02-01,1.5":                           "subject=ticker date=period_end declare-date=report_date",
	"ticker,period_end,announced,eps|A,2023-12-31,2023-11-01,1.5":                             "subject=ticker date=period_end declare-date=?",
	"ticker,date,seen,eps|A,2023-12-31,2024-02-01,1.5":                                        "subject=ticker date=date declare-date=?",
	"ticker,calendardate,datekey,eps|A,2023-09-30,2023-11-01,1.5|A,2023-12-31,2024-02-01,2.5": "subject=ticker date=calendardate declare-date=datekey",
	"ticker,as_of,inception,assets|A,2024-01-02,2003-09-30,1.5|A,2024-01-03,2003-09-30,2.5":   "subject=ticker date=as_of",
	"ticker,date,ex_dividend_date,close|A,2024-01-02,2023-11-03,1.5":                          "subject=ticker date=date",
	"ticker,period_end,ex_date,amount|A,2023-09-30,2023-11-03,1.5":                            "subject=ticker date=ex_date",
	"ticker,date,series,close|A,2024-01-02,EQ,1.5":                                            "subject=ticker date=date",
	"ticker,date,account,amount,price|A,2024-01-02,cash,1.5,2.5":                              "subject=ticker date=date",
	"ticker,trade_date,updated_at,close|A,2024-01-02,2024-06-01,1.5":                          "subject=ticker date=trade_date",
	"ticker,year,published,eps|A,2023,2024-02-01,1.5":                                         "subject=ticker date=year declare-date=published",
	"ticker,d1,d2,eps|A,2024-01-02,2023-01-03,1.5":                                            "subject=ticker date=?",
	"ticker,year,period,eps|A,2023,Q1,1.5|A,2023,FY,6.5": "subject=ticker date=? report-type=period " +
		"series=Q1:3m, Q2:3m, Q3:3m, Q4:3m, FY:12m",
	"id,ticker,date,close|1,A,2024-01-02,1.5":      "subject=ticker date=date",
	"company,date,close|Alder,2024-01-02,1.5":      "subject=company date=date",
	"cik,ticker,date,close|66740,A,2024-01-02,1.5": "subject=? date=date",

	// A rarer name of subjects must tell more of them apart.
	"ric,isin,date,close|A.N,US1,2024-01-02,1.5":                        "subject=isin date=date",
	"ric,isin,date,close|A.N,US1,2024-01-02,1.5|A.L,US1,2024-01-02,2.5": "subject=ric date=date",
	"country,date,ric,gdp|US,2024-01-02,1.5,2.5":                        "subject=country date=date",

	// A snapshot keeps its own date, and a history is dated by its periods.
	"ticker,date,fiscal_date,pe|A,2024-01-15,2023-09-30,1.5|B,2024-01-15,2023-12-31,2.5":  "subject=ticker date=date",
	"ticker,date,fiscal_date,eps|A,2023-11-15,2023-09-30,1.5|A,2024-01-15,2023-12-31,2.5": "subject=ticker date=fiscal_date declare-date=date",
	"ticker,date,ex_dividend_date,dividend|A,2024-01-15,2023-11-30,1.5":                   "subject=ticker date=date",

	// A name alone makes no report type and no long format.
	"ticker,date,frequency,gdp|A,2024-01-31,Monthly,1.5|A,2024-02-29,Monthly,2.5": "subject=ticker date=date",
	"ticker,date,form,shares|A,2024-01-31,common,1.5|A,2024-01-31,preferred,2.5":  "subject=ticker date=date report-type=form",
	"ticker,date,quarter,close|A,2024-03-28,Q1,1.5|A,2024-04-02,Q2,2.5":           "subject=ticker date=date",
	"ticker,date,quarter,volume|A,2024-03-27,Q1,1.5|A,2024-03-28,Q1,2.5":          "subject=ticker date=date",
	"ticker,date,months,yield|A,2024-01-02,3,1.5":                                 "subject=ticker date=date",
	"ticker,date,series_id,val|A,2024-01-30,X1,1.5":                               "subject=ticker date=date",
	"ticker,date,tag,amount|A,2024-01-30,regular,1.5|A,2024-03-28,special,2.5":    "subject=ticker date=date",
	"ticker,date,tag,amount|A,2024-01-30,sales,1.5|A,2024-01-30,cost,2.5":         "subject=ticker date=date indicator=tag value=amount",

	// Years are dates, with their quarters or months if there are any.
	"ticker,year,form,eps|A,2022,20-F,1.5|A,2023,40-F,2.5": "subject=ticker date=year report-type=form series=20-F:12m, 40-F:12m",
	"ticker,year,quarter,eps|A,2023,1,1.5|A,2023,2,2.5":    "subject=ticker date=year_quarter date-layout=YYYY Q",
	"ticker,year,period,eps|A,2023,Q1,1.5|A,2023,Q2,2.5":   "subject=ticker date=year_period date-layout=YYYY Q",
	"ticker,year,month,sales|A,2023,1,1.5|A,2023,2,2.5":    "subject=ticker date=year_month date-layout=YYYY M",
	"ticker,year,month,day,close|A,2023,1,31,1.5":          "subject=ticker date=year_month_day date-layout=YYYY M D",
}

// differentTables are the tables whose roles differ on purpose, as -detect and feed init give them.
//
// The commands also choose tags, and the names of subjects, apart. feed init takes them from a
// table of subjects and its lookups, where it can check all rows. -detect has the first rows of one
// file.
var differentTables = map[string][2]string{
	// The same column gives the report type. A query spells it out, whereas a mapping keeps the
	// file's text, since it would reject a value for which it has no translation.
	"ticker,period_end,months,eps|A,2023-12-31,3,1.5|A,2023-12-31,12,6.5": {
		"subject=ticker date=period_end report-type=months series=3:3m, 6:6m, 9:9m, 12:12m",
		"subject=ticker date=period_end report-type=span series=3m:3m, 6m:6m, 9m:9m, 12m:12m"},
	"ticker,period_end,is_annual,eps|A,2023-12-31,0,1.5|A,2023-12-31,1,6.5": {
		"subject=ticker date=period_end report-type=is_annual series=0:3m, 1:12m",
		"subject=ticker date=period_end report-type=span series=3m:3m, 6m:6m, 9m:9m, 12m:12m"},
	"ticker,period_end,quarter,eps|A,2023-03-31,1,1.5|A,2023-06-30,2,2.5": {
		"subject=ticker date=period_end report-type=quarter series=1:3m, 2:3m, 3:3m, 4:3m",
		"subject=ticker date=period_end report-type=fiscal_period series=Q1:3m, Q2:3m, Q3:3m, Q4:3m"},
	// In a database, such a date marks the rows that no longer count.
	"ticker,cancel_date,amount|A,2024-03-28,1.5": {"subject=ticker date=cancel_date", "subject=ticker date=?"},
}

// rolesIn returns the roles that a mapping or a configuration gives. feed init words its questions
// as comments, whereas a mapping has a question mark in place of the column. Joined columns are
// named as a query names them.
func rolesIn(text string) string {
	text = strings.Replace(text, "[declare_date]\ncolumn =", "declare-date =", 1)
	asked := map[string]string{
		"subject":      "which column has the subjects",
		"date":         "which column has the date|On which day does each period end|Which day does a row describe",
		"declare-date": "make that the declare-date|not the declare-date",
	}
	var found []string
	for _, option := range []string{"subject", "date", "date-layout", "declare-date", "report-type", "indicator", "value", "series"} {
		if asked[option] != "" && regexp.MustCompile("CHECK: .*("+asked[option]+")").MatchString(text) {
			found = append(found, option+"=?")
		} else if m := regexp.MustCompile(`(?m)^(?:; )?` + option + ` = ([^;\n]+)`).FindStringSubmatch(text); m != nil {
			found = append(found, option+"="+strings.ReplaceAll(strings.TrimSpace(m[1]), " + ", "_"))
		}
	}
	return strings.Join(found, " ")
}

// createShared returns the statements that create a shared table, with the types of its first row.
func createShared(rows []string) string {
	types := []struct{ pattern, name string }{{`^\d{4}-`, "date"}, {`^\d+$`, "int"}, {`^[\d.]+$`, "float8"}, {``, "varchar(20)"}}
	columns := strings.Split(rows[0], ",")
	for i, cell := range strings.Split(rows[1], ",") {
		for _, t := range types {
			if regexp.MustCompile(t.pattern).MatchString(cell) {
				columns[i] += " " + t.name
				break
			}
		}
	}
	values := strings.NewReplacer(",", "', '", "|", "'), ('").Replace(strings.Join(rows[1:], "|"))
	return fmt.Sprintf("CREATE TABLE t (%s); INSERT INTO t VALUES ('%s')", strings.Join(columns, ", "), values)
}

func checkSharedTables(t *testing.T, d *dbtest.Database) {
	db := connect(t, d)
	tables := maps.Clone(differentTables)
	for table, want := range sharedTables {
		tables[table] = [2]string{want, want}
	}
	for table, want := range tables {
		rows := strings.Split(table, "|")
		mapping, err := files.Detect(t.Context(), dataset.Stdin, strings.NewReader(strings.Join(rows, "\n")+"\n"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := rolesIn(mapping.Text); got != want[0] || len(mapping.Warnings) > 0 {
			t.Errorf("-detect of %s: got %q and %q, want %q\n%s", table, got, mapping.Warnings, want[0], mapping.Text)
		}
		d.Exec("DROP TABLE IF EXISTS t; " + createShared(rows))
		var out strings.Builder
		if err := propose.Write(t.Context(), db, "", &out, io.Discard); err != nil {
			t.Fatalf("%s: %v", table, err)
		}
		if got := rolesIn(out.String()); got != want[1] {
			t.Errorf("init of %s: got %q, want %q\n%s", table, got, want[1], &out)
		}
	}
}

func TestDetectWarnsOfTypesOutsideTheSeries(t *testing.T) {
	for _, form := range []string{"8-K", ""} {
		file := "ticker,period_end,form,eps\nA,2023-09-30,10-Q,1.5\nA,2023-12-31," + form + ",2.5\n"
		mapping, err := files.Detect(t.Context(), dataset.Stdin, strings.NewReader(file), nil)
		if err != nil {
			t.Fatal(err)
		}
		if want := fmt.Sprintf("line 3 has the report type %q", form); !strings.Contains(strings.Join(mapping.Warnings, "\n"), want) {
			t.Errorf("got the warnings %q, want %q", mapping.Warnings, want)
		}
	}
}

func TestInitAndDetectAgree(t *testing.T) {
	t.Parallel()
	checkSharedTables(t, dbtest.Postgres(t))
}

func TestMariaDBInitAndDetectAgree(t *testing.T) {
	t.Parallel()
	checkSharedTables(t, dbtest.MariaDB(t))
}
