package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf/maps"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/job"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// mappedFile returns the path of a file of testdata/mapped, or of a new file if text has lines.
func mappedFile(t *testing.T, text string) string {
	t.Helper()
	if strings.Contains(text, "\n") {
		return tempFile(t, "t.csv", text)
	}
	return filepath.Join("testdata", "mapped", text)
}

const tushareHeader = "ts_code,ann_date,f_ann_date,end_date,revenue\n"

// mappedScreens are imports and the rows of screens after them, without subject and name. The flag
// -detect stands for the mapping that it prints.
var mappedScreens = []struct {
	file, flags string
	screens     map[string]string
}{
	{"04_facts_cover_date.json", "-map sec-companyfacts", map[string]string{
		"report_date,Revenues,Assets,EntityCommonStockSharesOutstanding": "2024-03-31,120,900,50"}},
	{"05_facts_comparative_balance.json", "-map sec-companyfacts", map[string]string{
		"report_type,Revenues,Assets -at 2023-12-31 -known-at latest": "annual,460,800", "t=ttm(Revenues)": "500"}},
	{"06_facts_16_week_quarter.json", "-map sec-companyfacts", map[string]string{
		"report_date,report_type,Revenues,Assets,y=yoy(Revenues)": "2024-04-21,quarter,250,900,0.25"}},
	{"18_detect_drops_publish_date.csv", "-detect", map[string]string{
		"report_date,Revenue -subjects PUB1 -known-at 2024-01-15": "2022-12-31,100.5"}},
	{"19_tushare_only_ann_date.csv", "-map tushare", map[string]string{
		"revenue -known-at 2024-03-28": "", "t=ttm(revenue) -known-at 2024-03-29": "410"}},
	{"20_sina_announced_a_year_late.csv", "-map akshare-sina -subject =sz000920", map[string]string{
		"report_date,declare_date,营业收入 -known-at 2022-11-30": "2022-09-30,2022-10-26,300", "declare_date": "2023-10-28"}},
	{"21_detect_numbers_as_dates.csv", "-detect", map[string]string{"capex -subjects DET2": "-616000000"}},
	{"22_detect_codes_as_values.csv", "-detect", map[string]string{"营业收入 -subjects 000922": "7.5"}},
	{"28_eurostat_flags.tsv", "-detect -indicator =growth", map[string]string{"growth -subjects A.PC.AT": "4.8"}},
	{"30_year_and_quarter.csv", "-detect", map[string]string{"report_date,sales": "2023-06-30,12.5"}},
	{"33_tushare_chosen_fields.csv", "-map tushare", map[string]string{
		"report_date,report_type,declare_date,basic_eps": "2023-12-31,ytd,2024-03-29,0.41"}},
	{",ts_code,ann_date,end_date,revenue\n0,A,20240329,20231231,1\n", "-map tushare", map[string]string{"report_type,declare_date": "ytd,2024-03-29"}},
	{tushareHeader + "A,20240329,20240401,20231231,1\n", "-map tushare", map[string]string{"declare_date": "2024-04-01"}},
	{tushareHeader + "A,20240329,20240401,20231231,1\n", "-map tushare -declare-date ann_date", map[string]string{"declare_date": "2024-03-29"}},
	{tushareHeader + "A,x,20240401,20231231,1\n", "-map tushare -ignore ann_date", map[string]string{"declare_date": "2024-04-01"}},
	{"SECUCODE,REPORT_DATE,NOTICE_DATE,UPDATE_DATE,OPERATE_INCOME\nA,2023-03-31,2023-04-20,2024-04-20,10\nA,2023-06-30,2023-08-20,2024-08-20,25\n",
		"-map akshare-em -declare-date UPDATE_DATE", map[string]string{"declare_date,s=sq(OPERATE_INCOME)": "2024-08-20,15"}},
	{"subject,report_date,a,b,v\nA,2021,2022-03-01,2022-04-01,1\nA,2022,2023-03-01,,2\nA,2023,2024-03-01,NaN,3\n", "-declare-date b,a",
		map[string]string{"declare_date -at 2021 -known-at latest": "2022-04-01", "declare_date -at 2022 -known-at latest": "2023-03-01", "declare_date": "2024-03-01"}},
	{"subject,report_date,v\nA,2023,1\n", "-declare-date =2024-02-01", map[string]string{"declare_date": "2024-02-01"}},
	{"ticker,year,quarter,Filing Date,v\nA,2023,Q2,2023-08-01,1\n", "-detect", map[string]string{"report_date,declare_date": "2023-06-30,2023-08-01"}},
	{"ticker,date,what,n,other\nA,2023-12-31,sales,5,6\n", "-detect -indicator what -value n", map[string]string{"sales": "5"}},
	{"Stkcd,Accper,B001\n证券代码,会计期间,营业收入\n没有单位,没有单位,元\n000924,2023-12-31,410.5\n", "-detect", map[string]string{"B001 -subjects 000924": "410.5"}},
	{"Price,Close,Close\nTicker,A,B\nDate,,\n2024-01-02,10.5,20.5\n", "-detect", map[string]string{"Close -subjects B": "20.5"}},
	{"ticker,date,published,v\nA,2023-12-31,28.02.2024,1\n", "-detect", map[string]string{"declare_date": "2024-02-28"}},
	{",subject,report_date,pub_date,v\n0,A,2023-12-31,20240228,1\n", "-detect", map[string]string{"declare_date,v": "2024-02-28,1"}},
}

func TestMappedFilesGiveRightScreens(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for i, c := range mappedScreens {
		path, flags, table := mappedFile(t, c.file), strings.Fields(c.flags), fmt.Sprint("t", i)
		if flags[0] == "-detect" {
			flags = []string{"-map", tempFile(t, "m.ini", outputOf(t, nil, append([]string{"import", path}, flags...)...))}
		}
		if status, _, err := run(t, env, append([]string{"import", path, "-create", "-table", table}, flags...)...); status != 0 {
			t.Errorf("%s %s: %s", c.file, c.flags, err)
			continue
		}
		for screen, want := range c.screens {
			out := outputOf(t, env, append([]string{"screen", "-o", "csv", "-table", table, "-columns"}, strings.Fields(screen)...)...)
			var rows []string
			for _, line := range strings.Split(strings.TrimSpace(out), "\n")[1:] {
				rows = append(rows, strings.SplitN(line, ",", 3)[2])
			}
			if got := strings.Join(rows, "\n"); got != want {
				t.Errorf("%s %s: %s = %q, want %q", c.file, c.flags, screen, got, want)
			}
		}
	}
}

func TestDetectJudgesColumns(t *testing.T) {
	for _, c := range []struct{ file, want, not string }{
		{"22_detect_codes_as_values.csv", "subject = 公司代码|columns = column 1", "column 1 ="},
		{"Unnamed: 0,Ticker,SimFinId,date,paid,cash\n7,A,111052,2023-12-31,5,1957000000.0\n", "paid = paid|cash = cash|columns = Unnamed: 0, SimFinId", "?"},
		{"firm,date,v\n000922,20231231,1\n", "subject = firm|date = date", "firm = firm"},
		{"Code,date,v\n2002,2023-12-31,1\n", "subject = Code", "?"},
		{"ticker,date,seen,v\nA,2023-12-31,2024-02-01,1\n", "declare-date = ?|it may be seen|ignores these date columns: seen", "seen = seen"},
		{"ticker,date,listed,v\nA,2023-12-31,2001-02-01,1\n", "ignores these date columns: listed", "?"},
		{"ticker,date,filed,Restated Date,v\nA,2023-12-31,2024-02-01,soon,1\n", "column = filed|date columns: Restated Date", "?"},
		{"ticker,date,accepted_date,v\nA,2023-12-31,2024-02-01 16:30:00,1\n", "column = accepted_date|time-zone = ?", "layout"},
		{"ticker,year,published,v\nA,2023,2024-02-01,1\n", "date = year|column = published", "?"},
		{"ticker,year,month,v\nA,2023,11,1\n", "date = year + month|date-layout = YYYY M", "month = month"},
		{"a,b,c,ticker\tdate\nx,y,z,A\t2023-12-31\n", "delimiter = tab", "?"},
		{"ticker,\tdate,v\nA,\t2023-12-31,1\n", "subject = ticker", "delimiter"},
	} {
		_, out, err := run(t, nil, "import", "-detect", mappedFile(t, c.file))
		for want := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(out+err, want) || strings.Contains(out[strings.Index(out, "[file]")+1:], c.not) {
				t.Errorf("%q: want %q and no %q:\n%s%s", c.file, want, c.not, out, err)
			}
		}
	}
}

// The answer to a question is a column that the detected mapping ignores until then.
func TestAnsweringTheDeclareDateQuestion(t *testing.T) {
	path := mappedFile(t, "ticker,date,seen,v\nA,2023-12-31,2024-02-01,1\n")
	mapping, db := outputOf(t, nil, "import", "-detect", path), t.TempDir()
	args := []string{"import", path, "-db", db, "-table", "t", "-create", "-map"}
	if status, _, err := run(t, nil, append(args, tempFile(t, "m.ini", mapping))...); status == 0 || !strings.Contains(err, "declare-date = ?") {
		t.Errorf("status %d: %s", status, err)
	}
	outputOf(t, nil, append(args, tempFile(t, "m.ini", strings.Replace(mapping, "= ?", "= seen", 1)))...)
	if out := outputOf(t, nil, "export", "-db", db, "-table", "t"); !strings.Contains(out, "2024-02-01") {
		t.Error(out)
	}
}

func TestImportWarnsOfDeclareDates(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for i, c := range []struct {
		file, flags, warning string
		times                int
	}{
		{"subject,report_date,v\nA,2023Q3,1\nA,2023Q4,2\n", "", "warning", 0},
		{"20_sina_announced_a_year_late.csv", "-map akshare-sina -subject =A", "warning", 0},
		{"33_tushare_chosen_fields.csv", "-map tushare", "warning", 0},
		{"报告日,营业收入,公告日期,更新日期\n20161231,1,20180328,2020-03-13T15:29:48\n", "-map akshare-sina -subject =A", "about a year late", 2},
	} {
		path := mappedFile(t, c.file)
		status, _, err := run(t, env, append([]string{"import", path, path, "-create", "-table", fmt.Sprint("t", i)}, strings.Fields(c.flags)...)...)
		if status != 0 || strings.Count(err, c.warning) != c.times {
			t.Errorf("%q %s: status %d, want %q %d times: %s", c.file, c.flags, status, c.warning, c.times, err)
		}
	}
}

func TestDeclareDateColumnsMustExist(t *testing.T) {
	path := mappedFile(t, "ts_code,end_date,f_ann_date,revenue\nA,20231231,20240329,1\n")
	status, _, err := run(t, nil, "import", path, "-db", t.TempDir(), "-create", "-map", "tushare", "-declare-date", "f_ann_date,ann_date")
	if status == 0 || !strings.Contains(err, "has no column ann_date") {
		t.Errorf("status %d: %s", status, err)
	}
}

func TestBuiltInMappingsSetKindsAndSeries(t *testing.T) {
	for _, name := range maps.Names() {
		m, err := dataset.ReadMapping(name, map[string]string{"subject": "=A"})
		if err != nil {
			t.Fatal(err)
		}
		var table protocol.Table
		m.Describe(&table)
		if !slices.ContainsFunc(m.Roles(), func(r dataset.Role) bool { return r.Option == "declare-date" }) && table.Series == "" {
			continue // bars and lists of stocks have no periods
		}
		text, _ := maps.Text(name)
		hasKinds := slices.ContainsFunc(strings.Fields(strings.ReplaceAll(string(text), ",", " ")), func(id string) bool {
			return m.Indicator(id).Kind != protocol.MeasureUnknown
		})
		if fromFile := m.Form().Format == dataset.FormatFacts; table.Series == "" || !hasKinds && !fromFile {
			t.Errorf("%s: series %q, has kinds: %t", name, table.Series, hasKinds)
		}
	}
}

func TestKindsByPattern(t *testing.T) {
	n := openMarket(t)
	mapping := tempFile(t, "m.ini", "[kinds]\n*_income, *cash* = ytd\n*_tax_income, debt = stock\nnet_income = flow\n*_rate = ratio\n")
	path := mappedFile(t, "subject,report_date,op_income,deferred_tax_income,net_income,debt,net_cash_in,cash_flow_rate,x\nA,2023,1,1,1,1,1,1,1\n")
	env, catalog := []string{addrVariable + "=" + n.Addr().String()}, filepath.Join(t.TempDir(), "c.json")
	outputOf(t, env, "import", path, "-create", "-table", "t", "-map", mapping)
	outputOf(t, env, "export", "-table", "t", "-catalog", catalog)
	table, err := (&job.Options{Catalog: catalog, Create: true}).About("t")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, in := range table.Indicators {
		got = append(got, in.Kind.String())
	}
	if want := []string{"ytd", "stock", "flow", "stock", "ytd", "ratio", ""}; !slices.Equal(got, want) {
		t.Errorf("kinds %q, want %q", got, want)
	}
}
