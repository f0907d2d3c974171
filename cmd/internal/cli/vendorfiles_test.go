package cli

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// vendorScreen is a screen of an imported table, and its rows. They omit a name that is the key.
type vendorScreen struct{ columns, flags, want string }

// knownOn returns the flags of a screen that sees what was known on a day.
func knownOn(day string) string { return "-at " + day + " -known-at at" }

// vendorFiles share a node, in this order: the lists of stocks come last, and give the names.
var vendorFiles = []struct {
	file, flags, mapping string
	summary              string
	finding              string // The invented numbers of two files may contradict each other, and this check then warns.
	screens              []vendorScreen
}{
	{file: "wind-income", mapping: "wind", summary: "10 reports of 2 subjects written", screens: []vendorScreen{
		{"oper_rev,sq(oper_rev)", knownOn("2023-11-01"), "600901.SH,450,200"},                                    // dated by ANN_DT
		{"oper_rev", knownOn("2024-04-01"), "000902.SZ,51 600901.SH,900"},                                        // corrected on the same day; original
		{"ttm(oper_rev)", "-subjects 600901.SH " + knownOn("2024-05-01"), "600901.SH,950"},                       // 160 + 900 - the restated 110
		{"ttm(oper_rev)", "-subjects 600901.SH " + knownOn("2024-07-01"), "600901.SH,750"},                       // the first correction
		{"ttm(oper_rev)", "-subjects 600901.SH " + knownOn("2024-10-01"), "600901.SH,650"},                       // the second
		{"oper_rev", "-subjects 600901.SH -at 2023-03-31 -known-at 2024-04-24", "600901.SH,100"},                 // before next year's statement
		{"oper_rev,s_fa_eps_basic", "-subjects 600901.SH -at 2023-06-30 -known-at latest", "600901.SH,250,0.25"}, // not the single quarter
	}},
	{file: "wind-balance", mapping: "wind", screens: []vendorScreen{
		{"tot_assets", knownOn("2024-03-24"), "600901.SH,1600"},
		{"tot_assets", knownOn("2024-09-19"), "600901.SH,2000"},
		{"tot_assets", knownOn("2024-09-21"), "600901.SH,1700"},
	}},
	{file: "wind-cashflow", mapping: "wind", screens: []vendorScreen{
		{"ttm(net_cash_flows_oper_act),ttm(cash_pay_acq_const_fiolta),cash_cash_equ_end_period", "", "600901.SH,135,43,95"},
	}},
	{file: "wind-prices", mapping: "wind-prices", screens: []vendorScreen{
		{"s_dq_close,ago(s_dq_close,1d),s_dq_adjclose-ago(s_dq_adjclose,1d),s_dq_adjfactor", knownOn("2024-06-04"), "600901.SH,11,20,4,4"},
	}},
	{file: "wind-valuations", mapping: "wind-valuations", finding: "shares", screens: []vendorScreen{
		{"s_val_mv,tot_shr_today", knownOn("2024-06-03"), "600901.SH,200000,10000"},
	}},
	{file: "sharadar-sf1", mapping: "sharadar-sf1", screens: []vendorScreen{
		{"revenue", knownOn("2024-01-15"), "ALDR,120"}, // no MR row is known at the end of its period
		{"revenue,ttm(revenue)", knownOn("2024-02-15"), "ALDR,130,460"},
		{"revenue,ttm(revenue)", knownOn("2024-04-01"), "ALDR,125,455"}, // the amended filing
		{"revenue,ttm(revenue)", knownOn("2024-12-01"), "ALDR,125,455 BRCH,777,777"},
		{"revenue", "-report-type MRQ,MRY " + knownOn("2024-10-31"), "BRCH,777"},
		{"revenue", "-report-type MRQ " + knownOn("2024-11-02"), "ALDR,95"},
		{"ttm(revenue),roe", "-report-type ART", "ALDR,460,0.09"},
	}},
	{file: "sharadar-sep", mapping: "sharadar-sep", screens: []vendorScreen{
		{"close,closeunadj", knownOn("2024-06-03"), "ALDR,25,100 NA,3.1,3.1"}, // lastupdated is no publication
		{"close-ago(close,1d)", "-subjects ALDR", "ALDR,2.5"},
	}},
	{file: "sharadar-daily", mapping: "sharadar-daily", finding: "vendor-pe", screens: []vendorScreen{{"marketcap,pe", knownOn("2024-06-03"), "ALDR,2500,24.5"}}},
	{file: "akshare-em", mapping: "akshare-em", screens: []vendorScreen{
		{"NETCASH_OPERATE", knownOn("2024-04-24"), "000902.SZ,白桦实业,120"},
		{"ttm(NETCASH_OPERATE),NETCASH_OPERATE_YOY", knownOn("2024-04-26"), "000902.SZ,白桦实业,135,75"},
	}},
	{file: "akshare-sina", flags: "-subject =sz000902", mapping: "akshare-sina", screens: []vendorScreen{
		{"营业总收入", knownOn("2024-04-01"), "sz000902,900"}, // dated by Sina's own update
		{"ttm(营业总收入)", "", "sz000902,960"},
	}},
	{file: "akshare-hist", mapping: "akshare-hist", screens: []vendorScreen{{"收盘-ago(收盘,1d),成交量", "", "000902,1,3200"}}},
	{file: "sh600901", mapping: "akshare-hist", screens: []vendorScreen{{"收盘", "", "sh600901,8"}}}, // it has no column of codes
	{file: "akshare-daily", flags: "-subject =sz000902", mapping: "akshare-daily", screens: []vendorScreen{
		{"close,volume", knownOn("2024-06-03"), "sz000902,10,150000"},
	}},
	{file: "wind-stocks", mapping: "wind-stocks", screens: []vendorScreen{
		{`listing_date,tag("exchange"),tag("board")`, "-table wind_income -fresh none", "000902.SZ,白桦退,1999-04-08,SZSE,主板 600901.SH,青松机械,2001-08-27,SSE,主板"},
	}},
	{file: "sharadar-tickers", mapping: "sharadar-tickers", screens: []vendorScreen{
		{`listing_date,tag("isdelisted")`, "-table sharadar_sf1", "ALDR,Alder Tools Inc,1998-05-12,N BRCH,Birch Paper Co,1986-01-01,Y"},
	}},
}

func TestProposalsForVendorFilesGivePointInTimeValues(t *testing.T) {
	s := script{t, []string{addrVariable + "=" + openNode(t, nil).Addr().String()}}
	for _, c := range vendorFiles {
		path, table := filepath.Join("testdata", "vendors", c.file+".csv"), strings.ReplaceAll(c.file, "-", "_")
		proposal := outputOf(t, nil, strings.Fields("import -detect "+path+" "+c.flags)...)
		if !strings.Contains(proposal, "built-in mapping "+c.mapping+".") {
			t.Fatalf("%s is not recognized as %s:\n%s", c.file, c.mapping, proposal)
		}
		warning := "!warning"
		if c.finding != "" {
			warning = "warning: check " + c.finding
		}
		s.ok("import "+path+" -create -table "+table+" -map "+tempFile(t, "m.ini", proposal), c.summary, warning)
		for _, q := range c.screens {
			if !strings.Contains(q.flags, "-table") {
				q.flags += " -table " + table
			}
			out := outputOf(t, s.env, strings.Fields("screen -o csv -columns "+q.columns+" "+q.flags)...)
			var rows []string
			for _, row := range strings.Split(strings.TrimSpace(out), "\n")[1:] {
				rows = append(rows, strings.Join(slices.Compact(strings.SplitN(row, ",", 3)), ","))
			}
			if strings.Join(rows, " ") != q.want {
				t.Errorf("%s: %s %s:\n%swant %s", c.file, q.columns, q.flags, out, q.want)
			}
		}
	}
	s.ok("import -map akshare-stocks testdata/vendors/akshare-stocks.csv -table akshare_hist")
	s.ok("screen -o csv -table akshare_hist -columns 收盘", "000902,白桦实业,11\n")
	s.ok("catalog library valuation -tables sharadar_sep,sharadar_daily", "sharadar_daily.marketcap * 1000000")
	// A growth rate has no trailing sum, although a pattern of flows matches its name.
	s.pipe("", 1, "screen -table akshare_em -columns ttm(NETCASH_OPERATE_YOY)", "ratio")
}

func TestRestatedRowsWithoutADateAreRejected(t *testing.T) {
	s := newScript(t)
	const header = "datekey,ticker,dimension,reportperiod,revenue\n"
	const load = "import - -map sharadar-sf1 -create -table t"
	s.pipe(header+"2023-12-31,A,MRY,2023-12-31,1\n", 1, load, "a day after the report date")
	s.pipe(header+"2024-02-01,A,ARY,2023-12-31,1\n", 0, load, "1 reports of 1 subjects written")
}

func TestUnlistedReportTypesAreSkippedOnlyOnRequest(t *testing.T) {
	s := newScript(t)
	const mapping = "[report_type]\ncolumn = kind\n[report_type.values]\n1 = group\n"
	path := tempFile(t, "in.csv", "subject,report_date,kind,v\nA,2023-12-31,1,5\nA,2023-12-31,6,7\n")
	load := "import " + path + " -create -table t -map "
	s.pipe("", 1, load+tempFile(t, "m.ini", mapping), "neither a value for it nor a default")
	s.ok(load+tempFile(t, "m.ini", mapping+"[rows]\nunlisted_report_type = skip\n"), "1 reports of 1 subjects written", "0 rejected, 1 skipped")
}

func TestLowerCaseNamesKeepAnExistingIndicator(t *testing.T) {
	s := newScript(t)
	s.pipe("subject,report_date,S_DQ_CLOSE\nA,2024-06-03,1\n", 0, "import - -create -table t")
	s.pipe("S_INFO_WINDCODE,TRADE_DT,S_DQ_CLOSE,S_DQ_OPEN\nA,20240604,2,3\n", 0, "import - -create -table t -map wind-prices", "new indicators: [s_dq_open]")
	s.ok("screen -o csv -table t -columns S_DQ_CLOSE,s_dq_open", ",2,3\n")
}
