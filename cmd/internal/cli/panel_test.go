package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPanelCommand(t *testing.T) {
	env, dir := openPrices(t), t.TempDir()
	const panel = "panel -table px -columns close "
	rows := func(text string) string { return "-rows " + tempFile(t, "rows.csv", text) }
	own := filepath.Join(dir, "own.parquet")
	outputOf(t, env, strings.Fields(panel+"-fresh 0d -from 2024-03 "+own)...)
	for _, c := range [][2]string{
		{"-from 2024-02-02 -to 2024-03 -fresh 0d -", "subject,date,close\n<b>,2024-02-15,5\na,2024-03-01,15\nwrote 2 rows"},
		{"-from 2024-04 -format ndjson", `{"subject":"a","date":"2024-04-01","close":12}`},
		{"-from 2024-02 -to 2024-03 -every month -subjects a", "a,2024-02-29,10\na,2024-03-31,15\n"},
		{"-dates 2024-02-01 -known-at at-1d -subjects a", "a,2024-02-01,9\n"},
		{"-dates 2026-01-01 -fresh 0d", "notice: stale"},
		{"-dates 2024-02-29,2024-03-01 -fresh 0d", "on 1 of 2 dates, first on 2024-02-29"},
		{"-subjects a,nobody", `1, such as "nobody"`},
		{"-every trading-day -from 2024-04 -subjects a", "a,2024-04-01,12\nwrote 1 rows"},
		{"close>5", "with -where"},
		{"-from 2030", "subject,date,close\nwrote 0 rows"},
		{"-rows " + own, "a,2024-03-01,15\na,2024-04-01,12\n"},
		{rows("Trades\nDay;Ticker\n2024-03-01 00:00:00;a\n\n20240131;z\n") + " -on ticker,day", "a,2024-03-01,15\nz,2024-01-31,\n"},
		{rows("subject,date\na,2024-03-01 08:00:00\na,2024-04-01\n") + " -time-zone Asia/Shanghai", "a,2024-03-01T00:00:01Z,10\na,2024-04-01T23:59:59Z,12\n"},
		{rows("subject,date\na,2024-03-01 07:00:00\na,2024-03-01 00:00:00\n") + " -time-zone Asia/Shanghai", "a,2024-02-29T23:00:00Z,10\na,2024-02-29T16:00:00Z,10\n"},
		{rows("subject,date\na,01/03/2024\n") + " -date-layout DD/MM/YYYY", "a,2024-03-01,15\n"},
		{rows("subject,date\na,01/03/2024\n"), "-date-layout"},
		{rows("subject,date\na,\n"), "line 2: a row needs both"},
		{rows("subject,date\n"), "no rows"},
		{rows("ticker,date\na,2024\n"), "with -on"},
		{rows("subject,date\na,2024\n") + " -from 2024", "only one of"},
		{"-on a,b", "requires a file in -rows"},
		{"-columns date=close " + filepath.Join(dir, "failed.csv"), "another name"},
	} {
		if _, out, err := run(t, env, strings.Fields(panel+c[0])...); !strings.Contains(out+err, c[1]) {
			t.Errorf("%s:\n%s%swant %s", c[0], out, err, c[1])
		}
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("a failed panel leaves a file: %v", left)
	}
}

func TestTimesOfJoins(t *testing.T) {
	env := openPrices(t)
	outputOf(t, env, "import", "-table", "timed", "-create", "-cadence", "day", tempFile(t, "v.csv", "subject,report_date,declare_date,close\n"+
		"a,2024-01-03,2024-01-03T15:00:00Z,1\na,2024-01-04,2024-01-04T15:00:00Z,2\n"))
	for _, c := range []struct{ flags, rows, value string }{
		{"-table timed", "2024-01-04T01:00:00Z\na,2024-01-04 00:00:00", "1"},
		{"-table timed", "2024-01-04T01:00:00Z\na,2024-01-04T00:00:00-05:00", "1"},
		{"-table timed", "2024-01-04T01:00:00Z\na,2024-01-04T00:00:00Z", "1"},
		{"-table timed", "2024-01-04T01:00:00Z\na,2024-01-04 00:00:01", "1"},
		{"-table timed", "2024-01-04T01:00:00Z\na,2024-01-04", "2"},
		{"-table timed", "2024-01-04T00:00:00+09:00", "2"},
		{"-table px", "2024-02-01T00:00:00+08:00", "10"},
		{"-table px", "2024-02-01 09:31:00", "9"},
	} {
		rows := tempFile(t, "rows.csv", "subject,date\na,"+c.rows+"\n")
		_, out, errs := run(t, env, strings.Fields("panel -columns close -time-zone UTC -rows "+rows+" "+c.flags)...)
		if !strings.HasSuffix(out, ","+c.value+"\n") || strings.Contains(errs, "notice") {
			t.Errorf("%+v:\n%s%s", c, out, errs)
		}
	}
}
