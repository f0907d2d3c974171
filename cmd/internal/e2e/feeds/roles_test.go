//go:build unix

package feeds_test

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/propose"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/files"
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
}

// rolesIn returns the roles that a mapping or a configuration gives. feed init words its questions
// as comments, whereas a mapping has a question mark in place of the column.
func rolesIn(text string) string {
	text = strings.Replace(text, "[declare_date]\ncolumn =", "declare-date =", 1)
	asked := map[string]string{
		"subject":      "which column has the subjects",
		"date":         "which column has the date|On which day does each period end",
		"declare-date": "make that the declare-date|not the declare-date",
	}
	var found []string
	for _, option := range []string{"subject", "date", "declare-date", "report-type", "indicator", "value", "series"} {
		if asked[option] != "" && regexp.MustCompile("CHECK: .*("+asked[option]+")").MatchString(text) {
			found = append(found, option+"=?")
		} else if m := regexp.MustCompile(`(?m)^(?:; )?` + option + ` = ([^;\n]+)`).FindStringSubmatch(text); m != nil {
			found = append(found, option+"="+strings.TrimSpace(m[1]))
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
	for table, want := range sharedTables {
		rows := strings.Split(table, "|")
		mapping, err := files.Detect(t.Context(), dataset.Stdin, strings.NewReader(strings.Join(rows, "\n")+"\n"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := rolesIn(mapping.Text); got != want || len(mapping.Warnings) > 0 {
			t.Errorf("-detect of %s: got %q and %q, want %q\n%s", table, got, mapping.Warnings, want, mapping.Text)
		}
		d.Exec("DROP TABLE IF EXISTS t; " + createShared(rows))
		var out strings.Builder
		if err := propose.Write(t.Context(), db, "", &out, io.Discard); err != nil {
			t.Fatalf("%s: %v", table, err)
		}
		if got := rolesIn(out.String()); got != want {
			t.Errorf("init of %s: got %q, want %q\n%s", table, got, want, &out)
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
