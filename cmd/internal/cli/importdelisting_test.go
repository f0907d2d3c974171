package cli

import "testing"

func TestDetectMapsDelistingDates(t *testing.T) {
	for name, text := range map[string]string{
		"list":            "symbol,name,ipoDate,delistingDate,status\nA,Alder,1999-01-04,null,Active\nB,Birch,2001-02-05,2024-02-15,Delisted\n",
		"compact":         "code,name,delist_date\nA,Alder,99991231\nB,Birch,20240215\n",
		"floats":          "code,name,delist_date\nA,Alder,\nB,Birch,20240215.0\n",
		"day first":       "code,name,Delisted On\nA,Alder,\nB,Birch,15/02/2024\n",
		"placeholder":     "code,name,delisted_at\nA,Alder,1900-01-01\nB,Birch,2024-02-15\n",
		"beside figures":  "ticker,date,close,delisted_on\nA,2024-02-14,1.5,\nB,2024-02-13,2.5,\nB,2024-02-14,2.5,2024-02-15\n",
		"canonical":       "subject,report_date,close,delisting_date\nA,2024-02-14,1.5,\nB,2024-02-14,2.5,2024-02-15\n",
		"in long format":  "ticker,date,metric,value,delisted_on\nA,2024-02-14,x,1.5,\nB,2024-02-14,x,2.5,\nB,2024-02-14,y,3.5,2024-02-15\n",
		"a reused ticker": "code,name,delisted_on\nA,Alder,\nA,Aspen,2005-01-03\nB,Birch,2024-02-15\n",
	} {
		s, path := newScript(t), tempFile(t, "in.csv", text)
		_, mapping, _ := run(t, nil, "import", "-detect", path)
		t.Log(name)
		s.ok("import -create -table t "+path+" -map "+tempFile(t, "m.ini", mapping), "!warning")
		s.ok("query subjects -o csv -at 2024-02-14", "\nA,", "\nB,", "!elisted")
		s.ok("query subjects -o csv -at 2024-02-15 -after A", ",delisted,")
		s.ok("query subjects -o csv -after 9 -limit 1", "\nA,", "!elisted")
	}
}

func TestAnImportMovesAndWithdrawsADelisting(t *testing.T) {
	for _, flag := range []string{"", " -mirror -yes"} {
		s := newScript(t)
		list := func(day string) {
			s.ok("import " + tempFile(t, "in.csv", "subject,category,delisting_date\nA,fund,"+day+"\n") + flag)
		}
		list("2024-02-15")
		s.pipe("subject,name,effective\nA,Renamed,2024-02-15\n", 0, "import -")
		list("2999-03-01")
		s.ok("query subjects -o csv", "A,Renamed,", "!delisted")
		s.ok("query subjects -o csv -at 2999-03-01", ",delisted,")
		s.pipe("subject,report_date,x,delisting_date\nA,2023,1,\n", 0, "import - -create -table t")
		s.ok("query subjects -o csv -at 2999-03-01", ",delisted,")
		list("")
		s.ok("query subjects -o csv -at 2999-03-01", "A,Renamed,", "!delisted")
	}
}

func TestDelistingDatesThatSayNothingOrAreAmbiguous(t *testing.T) {
	s := newScript(t)
	s.pipe("subject,delisting_date\nA,03/04/2024\n", 1, "import -", "-date-layout")
	s.pipe("subject,listing_date,delisting_date\nA,2010-01-04,2005-01-03\n", 0, "import -")
	s.pipe(`{"subject":"B","name":"Birch","delisting_date":null}`+"\n", 0, "import - -format ndjson")
	s.ok("query subjects -o csv", "\nA,", "\nB,", "!delisted")
}

func TestADeclareDateOfZeroIsNoDate(t *testing.T) {
	s := newScript(t)
	for table, rows := range map[string]string{
		"csv":    "subject,report_date,declare_date,x\nA,2023,0,1\nB,2023,0.0,1\n",
		"ndjson": `{"subject":"A","report_date":"2023-12-31","declare_date":0,"x":1}` + "\n",
	} {
		s.ok("import -create -table "+table+" "+tempFile(t, "in."+table, rows), "!warning")
		s.ok("export -table "+table, "A,2023-12-31,0408,,", "!1970")
	}
	s.pipe("subject,report_date,a,b,x\nA,2023,0,20240301,1\n", 0, "import - -create -table fallback -declare-date a,b")
	s.ok("export -table fallback", "2024-03-01")
}
