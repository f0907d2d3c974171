package cli

import (
	"strings"
	"testing"
)

const correctedStatement = "ts_code,ann_date,f_ann_date,end_date,report_type,revenue\n" +
	"A,20231025,20231025,20230930,1,300\nA,20240325,20240325,20231231,5,900\nA,20240325,20240920,20231231,1,400\n"

func TestAnOlderTushareTableGetsTheCommandThatShowsOriginals(t *testing.T) {
	const april, october = "screen -o csv -table t -columns revenue -known-at at -at 2024-04-15", "screen -o csv -table t -columns revenue -known-at at -at 2024-10-01"
	const types = "ytd_adjusted,ytd,ytd_before_adjustment"
	const remedy = "catalog set -table t -report-types " + types + " -series "
	s := newScript(t)
	s.pipe(correctedStatement, 0, "import - -create -table t -map tushare", "!warning")
	s.ok(april, ",900\n")
	s.ok(october, ",400\n")

	s.ok("catalog set -table t -report-types ytd_adjusted,ytd -series ytd:3m,ytd_adjusted:3m") // as release 0.4.0 has created it
	s.ok(april, ",300\n")
	withoutOriginal := strings.Replace(correctedStatement, "A,20240325,20240325,20231231,5,900\n", "", 1)
	s.pipe(withoutOriginal, 0, "import - -table t -map tushare", "!warning")
	for _, flags := range []string{"", " -mirror"} {
		s.pipe(correctedStatement, 0, "import - -table t -map tushare"+flags, "run: kamaitachi "+remedy+"'ytd:3m, ytd_adjusted:3m, ytd_before_adjustment:3m'")
	}
	s.ok(remedy + "ytd:3m,ytd_adjusted:3m,ytd_before_adjustment:3m")
	s.ok(april, ",900\n")
	s.pipe(correctedStatement, 0, "import - -table t -map tushare", "!warning")
}

func TestDetectFitsAVendorsMappingToTheFile(t *testing.T) {
	s := newScript(t)
	for table, c := range map[string]struct{ file, flags string }{
		"index":  {",ts_code,trade_date,open,close,vol\n0,A,20240102,1,2.5,30\n1,A,20240103,1,3.5,30\n", ""},
		"tabs":   {"TS_CODE\tTRADE_DATE\topen\tclose\tvol\tname\tloaded\nA\t20240103\t1\t3.5\t30\tAlder\t2024-02-01 03:00:00\n", ""},
		"commas": {"ts_code;trade_date;open;close;vol\nA;20240102;1;2,25;30\nA;20240103;1;3,5;30\n", ""},
		"option": {"ts_code,trade_date,open,close,vol,own\nA.SH,20240103,1,3.5,30,A\n", "-subject own"},
	} {
		path := tempFile(t, "in.csv", c.file)
		status, mapping, said := run(t, nil, append([]string{"import", "-detect", path}, strings.Fields(c.flags)...)...)
		if status != 0 || !strings.Contains(mapping, "built-in mapping tushare-daily") {
			t.Fatalf("%s: status %d:\n%s%s", table, status, mapping, said)
		}
		s.ok("import " + path + " -create -cadence day -table " + table + " -map " + tempFile(t, "m.ini", mapping))
		s.ok("screen -o csv -columns report_date,close,vol -table "+table, "\nA,", ",2024-01-03,3.5,30\n")
	}
	s.ok("catalog dump", "unit: 100 shares", "!loaded")
}
