package cli

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/server"
)

func TestImportRejectsDataInTheHeader(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	const list, figures = "-members|-topic|=x|-subject|column 1|-ignore|*", "-table|t|-create|-subject|column 1"
	const prices = figures + "|-date|column 2|-indicator|=close|-value|column 3"
	for _, c := range []struct {
		rows, flags string
		rejected    bool
	}{
		{"A,2023-01-02, B,2023-01-02,2024-01-02", list, true},
		{"AAPL MSFT", list, true},
		{"600519.SH,Alder 000001.SZ,Birch", list, true},
		{"600519 000001", list, true},
		{"A,20240102,7 B,20240102,8", prices, true},
		{"a,2023,7.5 a,2024,8.5", prices, true},
		{"Symbol AAPL", list, false},
		{"CODE AAPL", list, false},
		{"Firm,Sector Alder,Oil", list, false},
		{"0,1,2 A,2024-01-02,7.5", prices, false},
		{"x,y,z A,2024-01-02,7.5", prices, false},
		{"Firm,1001,0.25 A,5,7.5", figures + "|-date|=2023", false},
		{",0.25,0.5 2024-01-02,4.5,4.75", "-table|t|-create|-subject|=us|-date|column 1", false},
	} {
		text, args := strings.ReplaceAll(c.rows, " ", "\n")+"\n", append([]string{"import", "-", "-dry-run"}, strings.Split(c.flags, "|")...)
		if !c.rejected {
			target.output(text, 0, "checked 1 rows", args...)
			continue
		}
		target.output(text, 1, "-header none", args...)
		target.output(text, 0, "checked 1 rows", append(args, "-header", "none", "-skip", "1")...)
		if out := target.output(text, 0, "checked 2 rows", append(args, "-header", "none")...); strings.Contains(out, "header") {
			t.Errorf("%s: %s", c.rows, out)
		}
	}
	const text = "A;2024-01-02;7.5\nB;2024-01-02;8.5\n"
	args := []string{"import", "-", "-table", "t", "-create"}
	target.output(text, 1, `"2024-01-02", which looks like data`, args...)
	target.output(text, 1, "2 names, and the file has 3 columns", append(args, "-header", "subject,report_date")...)
	target.output(text, 0, "2 reports of 2 subjects", append(args, "-header", "subject, report_date, close")...)
}

func TestListingDatesInOtherSpellings(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	load := func(rows string, warns bool, flags ...string) {
		t.Helper()
		out := target.output("subject,listing_date\n"+rows, 0, "", append([]string{"import", "-", "-table", "t"}, flags...)...)
		if strings.Contains(out, `warning: listing dates such as "03/04/1999"`) != warns || !warns && strings.Contains(out, "warning") {
			t.Errorf("%q: %s", rows, out)
		}
	}
	const want = "A,A,1999-01-04\nB,B,1999-12-31\nC,C,1999-01-04\n"
	screen := []string{"screen", "-table", "t", "listing_date is not missing", "-columns", "d = listing_date", "-o", "csv"}
	target.output("subject,report_date,v\nA,2023,1\nB,2023,1\nC,2023,1\nD,2023,1\n", 0, "", "import", "-", "-table", "t", "-create")
	load("A,19990104\nB,31.12.1999\nC,4-Jan-1999\nD,0\nE,N/A\n", false)
	load("D,03/04/1999\n", true)
	if out := target.output("", 0, want, screen...); strings.Contains(out, "D,D") {
		t.Error(out)
	}
	load("D,03/04/1999\n", false, "-date-layout", "D/M/YYYY")
	target.output("", 0, want+"D,D,1999-04-03\n", screen...)
}
