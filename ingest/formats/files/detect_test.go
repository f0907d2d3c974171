package files

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// detects checks the mapping of a text and its warnings. Rows are separated by |, and so are the
// texts that must occur. A text after ! must not occur.
func detects(t *testing.T, rows, options, want string) {
	t.Helper()
	words := map[string]string{}
	for _, option := range strings.FieldsFunc(options, func(r rune) bool { return r == '&' }) {
		word, value, _ := strings.Cut(option, "=")
		words[word] = value
	}
	m, err := Detect(t.Context(), dataset.Stdin, strings.NewReader(strings.ReplaceAll(rows, "|", "\n")+"\n"), words)
	if err != nil {
		t.Errorf("%.200s: %v", rows, err)
		return
	}
	got := m.Text
	for _, warning := range m.Warnings {
		got += "warning: " + warning + "\n"
	}
	if !strings.Contains(want, "warning") {
		want += "|!warning: "
	}
	for text := range strings.SplitSeq(want, "|") {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(got, text) == absent {
			t.Errorf("%.200s: %q must occur: %t\n%s", rows, text, !absent, got)
		}
	}
}

func TestDetectShowsWhatItWouldStore(t *testing.T) {
	for _, c := range [][3]string{
		{"ticker,date,v|A,20240102,1|A,20240103,2|B,20240102,3", "",
			`the whole file would store|subjects: 2 ("A", "B")|dates: 2024-01-02 to 2024-01-03|reports per subject: 1 to 2, 3 in all`},
		{"code,date,v|931,2023,1", "pad=6", `subjects: 1 ("000931")|dates: 2023-12-31`},
		{"ticker,date,item,value|A,2023,x,1|A,2023,y,2", "", "reports per subject: 1, 1 in all"},
		{"ticker,2022,2023|A,1,2", "", "indicator = ?|reports per subject: 2,"},
		{"Price,Close,Close|Ticker,A,B|Date,,|2024-01-02,10.5,20.5", "", `subjects: 2 ("A", "B")`},
		{"ts_code,ann_date,f_ann_date,end_date,report_type,comp_type,basic_eps,total_revenue|A,20240329,20240329,20231231,1,1,0.5,9", "",
			`built-in mapping tushare|subjects: 1 ("A")|dates: 2023-12-31`},
		{"日期,开盘,收盘,最高,最低,成交量,成交额,振幅,涨跌幅,涨跌额,换手率|2024-06-03,1,2,3,1,5,6,7,8,9,1", "", "built-in mapping|subject = ?|reports: 1"},
		{`[{"ticker":"A","date":"2024-01-02","v":1.234}]`, "", `all rows would store|subjects: 1 ("A")`},
		{"symbol,name,sector|A,Alder,Oil", "", `subjects: 1 ("A")|!dates:`},
		{"date,v|2022,1|2023,2", "", "subjects: not chosen yet|dates: 2022-12-31 to 2023-12-31|reports: 2"},
		{"Symbol,Security,GICS Sector,CIK|A,Alder,Oil,66740|B,Birch,Oil,91142", "", "subjects: not chosen yet|!rejected"},
		{"ticker,v|A,1", "", `subjects: 1 ("A")|dates: not chosen yet`},
		{"ticker,date,v|A,03/04/2023,1", "", "To see what this mapping would store|!subjects:"},
		{"ticker,date,v|A,2023,1|A,2023,2", "", "1 rows would replace an earlier row|1 in all"},
		{"ticker,date,v|A,2023-01-31,1|A,2023-02-28,1|A,soon,2", "", "date = date|2 in all|warning: 1 rows would be rejected, first -:4"},
		{"ticker,date,v|A,2023,1", "subject=nothing", "would store nothing|warning: the import would fail"},
		{"ticker,date,\"v|[subject]\"|A,2023,1.5|\"B|[file]\",2023,2", "", "!\n[subject]|!\n[file]\"|warning: 1 rows would be rejected"},
		{"A,2024-01-02,7.5|B,2024-01-02,8.5", "subject=column 1", `header = none|subjects: 2 ("A", "B")`},
		{"A,2024-01-02,7.5|B,2024-01-02,8.5", "header=ticker,date,close", `subject = ticker|close = close|subjects: 2 ("A", "B")`},
		{"Item,2022,2023|revenue,10,11||Item,2020,2021|revenue,7,8", "", "columns = dates|!looks like data"},
		{"ticker,v|A,1|B,2|数据来源：Wind,", "date==2023", `skip = notes|subjects: 2 ("A", "B")`},
		{"A,2023,7.5|B,2023,8.5", "", "warning: \"A\" in the header looks like data"},
	} {
		detects(t, c[0], c[1], c[2])
	}
	long := "ticker,date,name,v" + strings.Repeat("|A,2023,\""+strings.Repeat("x", 200)+"\",1", maxSample/200)
	detects(t, long, "", "the first 4 MiB would store|1 in all")
}

func TestDetectTellsDatesApart(t *testing.T) {
	for _, c := range [][2]string{
		{"ticker,trade_dt,v|A,20240102.0,1", "dates: 2024-01-02"},
		{"ticker,date_key,v|A,20240102,1", "date = date_key|subject = ticker"},
		{"ticker,timestamp,v|A,1704153600000,1", "date-layout = milliseconds|dates: 2024-01-02"},
		{"ticker,time,v|A,1704153600,1", "dates: 2024-01-02"},
		{"ticker,month,v|A,202402,1", "dates: 2024-02-29"},
		{"ticker,date,v|A,45291,1", "date-layout = days|dates: 2023-12-31"},
		{"ticker,end_date,ann_date,v|A,20231231,20240301,0|A,20240331,0,0", "column = ann_date|null = 0 |2 in all"},
		{"ticker,end_date,ann_date,v|A,20231231,20240301,1|A,20240331,NaN,1|A,20240630,0000-00-00,1", "null = 0000-00-00, NaN|3 in all"},

		{"id,date,v|A_2024-01-02,2024-01-02,1|A_2024-01-03,2024-01-03,2", "subject = ?|!it may be"},
		{"id,ticker,date,v|A-2024Q1,A,2024Q1,1", "subject = ticker"},
		{"symbol,date,v|A20240119C150,2024-01-02,1", "subject = symbol"},

		{"ticker,seen,updated_at,v|A,2023-12-31,2024-06-01,1", "date = seen|!?"},
		{"ticker,year,load_date,v|A,2023,2024-06-01,1", "date = year|!?"},
		{"ticker,filed,更新日期,v|A,2024-02-01,2024-06-01,1", "date = filed|!?"},
		{"ticker,created_at,v|A,2024-06-01,1", "date = ?|it may be created_at"},
		{"ticker,list_date,v|A,19990104,1", "date = ?"},
		{"ticker,period,filed,v|A,spring 23,2023-08-01,1", "date = ?|column = filed"},
		{"ticker,date,fiscal_period_end,v|A,2024-02-01,2023-12-31,1", "date = ?"},

		{"ticker,date,published,v|A,2023-12-31,2023-11-01,1|A,2024-03-31,2024-05-01,1", "declare-date = ?|in 1 of 2 rows|![declare_date]"},
		{"ticker,year,quarter,published,v|A,2023,4,2023-11-01,1", "declare-date = ?|![declare_date]"},
		{"ticker,date,seen,v|A,2023-12-31,2023-11-01,1|A,2024-03-31,2024-05-01,1", "!?"},
	} {
		detects(t, c[0], "", c[1])
	}
	rows := "ticker,date,published,v|A,2000-12-31,2000-02-01,1"
	for year := 2001; year < 2020; year++ {
		rows += fmt.Sprintf("|A,%d-12-31,%d-02-01,1", year, year+1)
	}
	detects(t, rows, "", "column = published|warning: 1 rows are published before their report date, first on line 2")
}

func TestDetectJudgesTextColumns(t *testing.T) {
	for _, c := range [][3]string{
		{"date,reportedCurrency,v|2022,USD,1|2023,USD,2", "", "subject = ?|!it may be"},
		{"date,basis,v|2022,audited,1", "", "subject = ?|it may be basis"},
		{"date,sector_id,v|2022,7,1", "", "subject = ?"},
		{"date,company_id,basis,v|2022,7,audited,1", "", "subject = company_id"},
		{"date,ACT Symbol,Country,v|2022,A,US,1", "", "subject = ACT Symbol|tag.country = Country"},

		{"ticker,date,a,b|A,2021,False,False|A,2022,1.5,False|A,2023,False,False", "", "missing = False|a = a|b = b|skip-empty"},
		{"ticker,date,a|A,2020,n/m|A,2021,120|A,2022,withheld|A,2023,135", "", "missing = n/m,withheld|a = a|skip-empty|2 in all"},
		{"ticker,date,exchange_rate,currency_gain|A,2021,False,False|A,2022,1.5,False", "", "exchange_rate = exchange_rate|currency_gain = currency_gain"},
		{"ticker,date,v,sector|A,2021,1,10|B,2021,1,unknown", "", "tag.sector = sector"},
		{"ticker,date,a,audited,half|A,2021,1.5,True,1|A,2022,2.5,False,FY|A,2023,1,False,2", "", "columns = audited, half|!missing"},
		{"ticker,date,a,b|A,2021,1.5,<0.1|A,2022,2.5,0.25", "", `warning: column "b" is ignored|"<0.1"`},
		{"ticker,date,a,b|A,2021,1.5,<0.1|A,2022,2.5,0.25", "missing=<0.1", "b = b"},

		{"Ticker,Date,Price,Sector,Note|A,2024-01-02,1.5,Oil,x|B,2024-01-02,2.5,N/A,y", "", "tag.sector = Sector|null = N/A|columns = Note"},
		{"Ticker,Date,Price,Sector|NA,2024-01-02,1.5,Oil|B,2024-01-02,2.5,NA", "", "tag.sector = Sector|!null"},
		{"Ticker,Date,v,Style|A,2023,1,value|B,2023,1,value|C,2023,1,growth|D,2023,1,growth", "", "tag.style = Style"},
		{"Ticker,Date,v,Sector|A,2022,1,Oil|A,2023,1,Gas", "", "columns = Sector|move it to [attributes]: tag.sector = Sector"},
		{"subject,report_date,status,sector,v|A,2023,x,Oil,1", "", "tag.sector = sector|!tag.status|1 in all"},
		{"symbol,name,list_date|A,Alder,19990104|B,Birch,0", "", "listing_date = list_date"},
		{"symbol,name,list_date|A,Alder,03/04/1999|B,Birch,31/12/1999", "", "listing_date = list_date|date-layout = D/M/YYYY"},
	} {
		detects(t, c[0], c[1], c[2])
	}
}

func TestDetectFindsNestedRows(t *testing.T) {
	const days = `{"2024-01-02":{"1. open":"7.5"},"2024-01-03":{"1. open":"8.5"}}`
	for _, c := range [][3]string{
		{`{"Meta Data":{"symbol":"A"},"Time Series (Daily)":` + days + `}`, "", "path = Time Series (Daily)|date = _key|reports: 2"},
		{`{"data":{"series":` + days + `}}`, "subject==A", "path = data.series|2 in all"},
		{`[{"symbol":"A","series":` + days + `}]`, "", "path = 0.series"},
		{`{"A":` + days + `,"B":` + days + `}`, "", `warning|-path "A"`},
		{`{"n":2,"data":{"A":` + days + `,"B":` + days + `}}`, "", `warning|-path "data.A" or "data.B"`},
		{`{"date":"2024-01-02","data":{"A":{"close":1},"B":{"close":2}}}`, "", `warning|-path "data"`},
		{`{"quote":{"bid":{"price":1},"ask":{"price":2}}}`, "subject==A&date==2023", "quote.bid.price"},
	} {
		detects(t, c[0], c[1], c[2])
	}
}
