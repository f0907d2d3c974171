package cli

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// exported returns the cells of a column in the export of a table.
func (i importTarget) exported(table, column string) (cells []string) {
	i.t.Helper()
	status, out, errs := run(i.t, nil, append([]string{"export", "-table", table}, i.flags...)...)
	rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	if status != 0 || err != nil {
		i.t.Fatal(errs, err)
	}
	for _, row := range rows[1:] {
		if row[slices.Index(rows[0], "report_date")] != "" {
			cells = append(cells, row[slices.Index(rows[0], column)])
		}
	}
	return cells
}

// In each file, an empty row follows a close of 0, and gives the subject the name New.
func TestEmptyRowsInEachLayout(t *testing.T) {
	const valued = `{"subject":"@","report_date":"2024-03-04","name":"Old","close":0}`
	const empty = `{"subject":"@","report_date":"2024-03-05","name":"New","close":null}`
	mapping := tempFile(t, "m.ini", "[file]\nsubject = s\ndate = d\nmissing = x\nignore = id\n[attributes]\nname = n\n[indicators]\nc = close\n")
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		for n, c := range [][2]string{
			{"subject,report_date,name,close,v\n@,2024-03-04,Old,0,\n@,2024-03-05,New,NA,\n@,2024-03-04,,,\n", ""},
			{valued + "\n" + empty + "\n", ""},
			{"[" + valued + "," + empty + "]", "-check"},
			{"s,d,n,c,id\n@,2024-03-04,Old,0,1\n@,2024-03-05,New,x,2\n", "-map"},
			{"subject,report_date,name,k,v\n@,2024-03-04,Old,close,0\n@,2024-03-05,New,close,\n", "-indicator k -value v"},
			{"subject,name,2024-03-04,2024-03-05\n@,Old,0,\n,note,,\n@,New,NA,\n", "-columns dates -indicator =close"},
			{"subject,name,k,2024-03-04,2024-03-05\n@,Old,close,0,\n@,New,v,,\n", "-columns dates -indicator k"},
			{"subject,@,@\nreport_date,2024-03-04,2024-03-05\nname,Old,New\nclose,0,\n", "-columns reports"},
			{"subject,report_date,name,close\n@,2024-03-04T10:00:00+09:00,Old,0\n@,2024-03-04T16:00:00+09:00,New,\n", "-market-zone Asia/Tokyo"},
		} {
			table := fmt.Sprint("t", n)
			args := strings.Fields("import - -create -cadence day -table " + table + " " + c[1])
			switch {
			case c[1] == "-map":
				args = append(args, mapping)
			case strings.Contains(c[1], "-indicator"): // These layouts ignore the attributes of empty cells without the key.
				args = append(args, "-map", tempFile(t, "skip.ini", "[file]\nskip-empty = true\n"))
			}
			target.output(strings.ReplaceAll(c[0], "@", table), 0, "1 reports of 1 subjects", args...)
			if got := append(target.exported(table, "close"), target.exported(table, "name")...); !slices.Equal(got, []string{"0", "New"}) {
				t.Errorf("%q %s: stored %q", c[0], c[1], got)
			}
		}
	})
}

func TestEmptyRowsOfDailyTables(t *testing.T) {
	const header = "subject,report_date,name,close\n"
	const rows = header + "A,2024-03-04,,1\nA,2024-03-05,,\nA,2024-03-06,,3\n"
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		for _, c := range []struct {
			text, flags  string
			status       int
			says, closes string
		}{
			{rows, "", 0, "1 skipped", "1,3"},
			{header + "A,2024-03-04,,\n", "", 0, "1 skipped", "1,3"},
			{header + "A,never,,\n", "", 1, "never", "1,3"},
			{header + "A,2024-03-04,,\nA,2024-03-05,,\n", "-replace", 0, "1 skipped", ",3"},
			{"subject,report_date,declare_date,close\nA,2024-03-05,2024-03-05,\n", "", 0, "0 skipped", ",,3"},
			{rows, "-mirror", 0, "removed 1 of 3", "1,3"},
			{header + "A,2024-03-04,Name,\n", "-mirror", 1, "lacks 2 of the 2 reports", "1,3"},
		} {
			target.output(c.text, c.status, c.says, strings.Fields("import - -create -table t "+c.flags)...)
			if got := strings.Join(target.exported("t", "close"), ","); got != c.closes {
				t.Errorf("%s: stored %s, want %s", c.flags, got, c.closes)
			}
		}
		target.output(header+"A,2023Q1,,\nA,2023Q2,,1\nA,2023Q3,,\nA,2023Q3,,2\nA,2023Q4,,\n", 0, "4 reports", "import", "-", "-create", "-table", "q")
		if got := strings.Join(target.exported("q", "close"), ","); got != ",1,2," {
			t.Errorf("a quarterly table has %s", got)
		}
		target.output(rows, 1, "expected true or false", "import", "-", "-map", tempFile(t, "m.ini", "[file]\nskip-empty = maybe\n"))
	})
}

func TestDetectProposesSkipEmpty(t *testing.T) {
	const prices = "ticker,date,close,volume\nA,2024-03-04,1.5,7\nB,2024-03-04,2.5,8\n"
	const canonical = "subject,report_date,year,name,close\nA,2024-03-04,2024,,1.5\n"
	for text, want := range map[string]bool{
		prices + "B,2024-03-05,,\n":                    true,
		prices + "B,2024-03-05,null,NaN\n":             true,
		prices + "B,2024-03-05,,0\n":                   false,
		prices + ",,,\nSource: a vendor,,,\n":          false,
		canonical + "A,2024-03-05,2024,,\n":            true,
		canonical + "B,,,Bee,\n":                       false,
		"ticker,2022,2023,2024\nA,1.5,2.5,3.5\nB,,,\n": false,
	} {
		out := importTarget{t: t}.output(text, 0, "", "import", "-detect", "-")
		if strings.Contains(out, "skip-empty = true") != want {
			t.Errorf("%q: want the option: %v\n%s", text, want, out)
		}
	}
}
