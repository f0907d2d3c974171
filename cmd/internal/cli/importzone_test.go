package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// zoneSession runs commands against one node.
type zoneSession struct {
	*testing.T
	env []string
}

// says checks that the output of a command has some texts, and lacks those that start with !.
func (z zoneSession) says(command string, texts ...string) {
	z.Helper()
	_, out, err := run(z.T, z.env, strings.Fields(command)...)
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(out+err, text) == absent {
			z.Errorf("%s:\n%s%swant %q: %v", command, out, err, text, !absent)
		}
	}
}

func (z zoneSession) file(lines ...string) string {
	return " " + tempFile(z.T, "rows.csv", strings.Join(lines, "\n")+"\n")
}

const (
	closeHeader = "subject,report_date,close"
	newYork     = " -create -market-zone America/New_York"
)

func TestLatestTimeOfADayWins(t *testing.T) {
	z := zoneSession{t, openPrices(t)}
	const late, early, day = "a,2024-01-09T19:00:00-05:00,3", "a,2024-01-09 10:00:00,1", "a,2024-01-09,2"
	apart := []string{closeHeader, late}
	for i := range 5_000 { // more than a batch
		apart = append(apart, fmt.Sprintf("s%d,2024-01-09,0", i))
	}
	for i, args := range []string{
		z.file(closeHeader, early, late),
		z.file(closeHeader, late, early, day),
		z.file(closeHeader, late, early) + " -mirror",
		z.file(closeHeader, early, late) + " -mirror",
		z.file(append(apart, early)...) + " -partial",
		z.file(closeHeader, late) + z.file(closeHeader, early),
		z.file(closeHeader, early) + z.file(closeHeader, late),
		z.file("subject,report_date,v,item", early+",close", late+",close", day+",close", "a,2024-01-09 22:00:00,9,ask") + " -indicator item -value v",
		z.file("subject,2024-01-09T19:00:00-05:00,2024-01-09 10:00:00", "a,3,1") + " -columns dates -indicator =close",
	} {
		table := fmt.Sprint(" -table t", i)
		z.says("import -dry-run"+args+table+newYork, "the latest time wins")
		z.says("import"+args+table+newYork, "the latest time wins", "!the last one")
		z.says("panel -columns close -subjects a"+table, "a,2024-01-09,3\nwrote 1 rows")
	}
	z.says("import -table t0 -mirror"+z.file(closeHeader, late), "1 unchanged", "removed 0", "!warning")
	z.says("import -table t0"+z.file(closeHeader, early), "1 changed", "!warning")
	z.says("import -table t0 -create"+z.file(closeHeader, late)+z.file("subject,report_date,open", early), "!warning")
	z.says("panel -table t0 -columns open,close", "a,2024-01-09,1,3\n")
}

func TestImportTakesAMarketZone(t *testing.T) {
	z := zoneSession{t, openPrices(t)}
	evening := z.file(closeHeader, "a,2024-01-09 19:30:00,1")
	z.says("import -table utc -create -cadence day -time-zone America/New_York"+evening, "!warning")
	z.says("export -table utc", "a,2024-01-09T23:59:59Z")
	z.says("import -table utc -time-zone Europe/Paris"+evening, "!another day")
	z.says("import -table utc"+newYork+evening, "is none, not America/New_York")
	z.says("import -table t -create -market-zone NYC"+evening, "unknown market zone")
	z.says("import -table t -create -map"+z.file("[table]", "market_zone = America/New_York")+evening, "America/New_York", "!warning")
	z.says("import -table t -market-zone Asia/Tokyo"+evening, "is America/New_York, not Asia/Tokyo")
	z.says("import -table t -time-zone Asia/Tokyo"+z.file(closeHeader, "a,2024-01-10 09:00:00,1"), "1 unchanged")
	z.says("import -table t -date =2024-01-09T19:00:00-05:00"+z.file("subject,close", "a,1"), "1 unchanged")
	quarters := z.file(closeHeader, "a,2023-09-30 23:00:00,1", "a,2023-12-31 23:00:00,1")
	z.says("import -table q"+newYork+quarters, "with -cadence", "nothing was written")
	z.says("import -table q -cadence quarter"+newYork+quarters, "!only a daily table")
	z.says("export -table q", "a,2023-12-31T23:59:59Z")
}

func TestExportKeepsTheZoneAndItsTimes(t *testing.T) {
	z := zoneSession{t, openPrices(t)}
	z.says("import -table t -create -cadence quarter -market-zone Asia/Shanghai"+z.file("subject,report_date,declare_date,v",
		"a,2023-12-31,2024-03-05 07:30:00,2", "a,2023-12-31,2024-03-05 07:00:00,1", "b,2023-12-31,2024-03-05 18:00:00,3"), "1 rows are merged")
	z.says("panel -table t -columns v -subjects a -dates 2024-03-04,2024-03-05", "a,2024-03-05,2", "!2024-03-04,2")
	path := filepath.Join(t.TempDir(), "t.parquet")
	z.says("export -table t " + path)
	z.says("import -table t "+path, "2 unchanged")
	z.says("import -table copy -create "+path, "Asia/Shanghai")
	z.says("export -table copy", "2024-03-05T10:00:00Z")
}

func TestTextThatWroteAReportFindsIt(t *testing.T) {
	z := zoneSession{t, openPrices(t)}
	for i, c := range []struct{ flags, written, text string }{
		{newYork, "2024-01-09T19:00:00-05:00", "2024-01-09T19:00:00-05:00"},
		{" -market-zone Australia/Sydney", "2024-01-09T10:00:00+11:00", "2024-01-09T10:00:00+11:00"},
		{"", "2024-01-09T00:00:00+09:00", "2024-01-09T00:00:00+09:00"},
		{"", "2024-01-09T00:00:00-05:00", "2024-01-09T00:00:00-05:00"},
		{"", "2024-01-08T15:00:00Z", "2024-01-09T00:00:00+09:00"}, // as release 0.1.0 stored the text
	} {
		table := fmt.Sprint(" -table t", i)
		span := table + " -from " + c.text + " -to " + c.text
		z.says("import -create -cadence day" + table + c.flags + z.file(closeHeader, "a,2024-01-07,555", "a,"+c.written+",777", "a,2024-01-10,555"))
		z.says("query period -subjects a -ids close"+span, "777", "!555")
		z.says("query recent -subjects a -ids close -periods "+c.text+table, "777", "!555")
		z.says("export"+span, "777", "!555")
		row := "a," + c.written[:len("2024-01-09")] + ",777\nwrote 1 rows" // an old instant counts on its UTC day
		z.says("panel -columns close"+span, row)
		z.says("panel -columns close -every day"+span, row)
		if c.flags == "" {
			z.says("screen -columns close -known-at at -at "+c.text+table, "777")
			z.says("panel -columns close -rows"+z.file("subject,date", "a,"+c.text, "a,2024-01-09T00:00:00Z")+table, "a,2024-01-09,777\na,2024-01-09,777")
		}
		z.says("delete -yes"+span, "deleted 1 reports")
		z.says("export"+table, "!777")
	}
	z.says("panel -table t0 -columns close -rows"+z.file("subject,date", "a,2024-01-10T00:00:00Z", "a,2024-01-10T01:00:00Z"), "wrote 2", "!23:59:59")
}

func TestUTCMidnightAmongUTCTimesWarns(t *testing.T) {
	s := newScript(t)
	for _, c := range []struct{ table, zone, first, second, want string }{
		{"text", "America/New_York", "2024-01-10T00:00:00Z", "2024-01-09T23:59:00Z", "the market's offset"},
		{"unix", "America/New_York", "1704844740", "1704844800", "the market's offset"},
		{"remedy", "America/New_York", "2024-01-09T19:00:00-05:00", "2024-01-09T23:59:00Z", "!warning"},
		{"days", "America/New_York", "2024-01-10T00:00:00Z", "2024-01-09T00:00:00Z", "!warning"},
		{"plain", "America/New_York", "2024-01-10", "2024-01-09T23:59:00Z", "!warning"},
		{"east", "Asia/Tokyo", "2024-01-10T00:00:00Z", "2024-01-10T00:01:00Z", "!warning"},
	} {
		rows := "subject,report_date,close\nA," + c.first + ",1\nB," + c.second + ",2\n"
		s.pipe(rows, 0, "import - -create -cadence day -table "+c.table+" -market-zone "+c.zone, c.want)
	}
}
