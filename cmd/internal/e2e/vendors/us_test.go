// Package vendors_test takes the files of data vendors through a real node.
package vendors_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// desk runs commands against one node, in a directory of its own.
type desk struct {
	t               *testing.T
	addr, http, dir string
}

func newDesk(t *testing.T) desk {
	c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true})
	c.StartAll()
	c.AwaitReady()
	return desk{t, c.Nodes[0].Native, c.Nodes[0].HTTP, t.TempDir()}
}

func (d desk) write(name, text string) {
	d.t.Helper()
	path := filepath.Join(d.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		d.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
}

// pipe runs a command line and returns its standard output. Each of want must be in the output or
// the errors, or with a leading ! must not.
func (d desk) pipe(input string, status int, line string, want ...string) string {
	d.t.Helper()
	var out, errs bytes.Buffer
	c := exec.CommandContext(d.t.Context(), clustertest.Program(d.t), append(strings.Fields(line), "-addr", d.addr)...)
	c.Dir, c.Stdin, c.Stdout, c.Stderr = d.dir, strings.NewReader(input), &out, &errs
	err, all := c.Run(), out.String()+errs.String()
	if c.ProcessState.ExitCode() != status {
		d.t.Fatalf("%s: %v, want the status %d:\n%s", line, err, status, all)
	}
	for _, text := range want {
		if unwanted, not := strings.CutPrefix(text, "!"); strings.Contains(all, unwanted) == not {
			d.t.Errorf("%s: want %q in:\n%s", line, text, all)
		}
	}
	return out.String()
}

func (d desk) ok(line string, want ...string) string {
	d.t.Helper()
	return d.pipe("", 0, line, want...)
}

// Downloads of a stock that closes at 200 on 2024-06-06, pays 2 on the next day, and splits 4 for 1
// on 2024-06-10.
const (
	historyFile = `Date,Open,High,Low,Close,Adj Close,Volume,Dividends,Stock Splits,Capital Gains
2024-06-06 00:00:00-04:00,49,51,48,50,49.5,4000,0.0,0.0,0.0
2024-06-07 00:00:00-04:00,50,51,48,50,50,8000,0.5,0.0,0.0
2024-06-10 00:00:00-04:00,50,52,49,51,51,9000,0.0,4.0,0.0
`
	websiteFile = `Date,Open,High,Low,Close,Adj Close,Volume
2024-06-05,null,null,null,null,null,null
2024-06-06,49,51,48,50,49.5,4000
2024-06-07,50,51,48,50,50,8000
2024-06-10,50,52,49,51,51,9000
`
	downloadFile = `Price,Close,Close,Dividends,Dividends,Stock Splits,Stock Splits,Volume,Volume
Ticker,ALDR,NEW,ALDR,NEW,ALDR,NEW,ALDR,NEW
Date,,,,,,,,
2024-06-06,49.5,,0.0,,0.0,,4000,
2024-06-07,50,,0.5,,0.0,,8000,
2024-06-10,51,7,0.0,0.0,4.0,0.0,9000,100
`
	bars     = "panel -from 2024-06-06 -columns close,adj_close,volume,before=ago(close,1d) -table "
	asTraded = "ALDR,2024-06-06,200,49.5,1000,\nALDR,2024-06-07,200,50,2000,200\nALDR,2024-06-10,51,51,9000,50\n"
	adjusted = "ALDR,2024-06-06,50,49.5,4000,\nALDR,2024-06-07,50,50,8000,50\nALDR,2024-06-10,51,51,9000,50\n"
)

func TestYahooSplitsApplyOnce(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.write("history/ALDR.csv", historyFile)
	d.write("website/ALDR.csv", websiteFile)
	const load = "import -map yahoo -create -table "

	d.ok(load+"traded history -dry-run", "would write 3 reports")
	d.ok(load+"traded history", "splits traded.splits", "!warning", "!note")
	d.ok(bars+"traded", asTraded)
	d.ok("panel -table traded -columns dividends,splits,paid=ago(dividends,1d)", "2024-06-07,2,,0\n", "2024-06-10,0,4,0.5\n")
	for _, again := range []string{"history", "history -mirror", "website"} { // the last lists no splits
		d.ok(load+"traded "+again, "(0 new, 0 changed", "!warning")
	}
	d.pipe(historyFile, 0, load+"traded - -subject =ALDR", "(0 new, 0 changed", "!warning")

	d.ok(load+"adjusted website", "1 skipped", "!splits", "!warning")
	d.ok(load+"adjusted history", "stay adjusted for later splits, such as that of ALDR on 2024-06-10")
	d.ok(bars+"adjusted", adjusted)

	// A user who has cleared a flag gets the values as delivered.
	d.ok("catalog set -table traded close=not_per_share volume=not_shares")
	d.ok(load + "traded history")
	d.ok(bars+"traded", adjusted)
}

// The catalog refers to such a table by its number.
func TestSplitsInATableWithADotInItsName(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.write("history/ALDR.csv", historyFile)
	d.write("website/ALDR.csv", websiteFile)
	const load = "import -map yahoo -create -table market.px "
	d.ok(load+"history", "!warning", "!note")
	d.ok(bars+"market.px", asTraded)
	d.ok(load+"website", "(0 new, 0 changed", "!warning") // it lists no splits, so the stored ones apply

	d.pipe("subject,report_date,declare_date,eps\nALDR,2023-12-31,2024-02-01,8\n", 0, "import - -create -table fin")
	d.ok("catalog set -table fin -splits market.px.splits eps=per_share", "!warning")
	d.ok("query period -o csv -table fin -subjects ALDR -ids eps -adjusted", ",2\n")
	d.ok("catalog set -table market.px -keep 1y", "!warning")

	d.pipe("subject,report_date,close,split\nA,2024-06-06,50,\nA,2024-06-07,51,2\n", 0, "import - -create -table market.adjusted -cadence day")
	d.ok("catalog set -table market.adjusted -splits split close=per_share", "warning", "close=not_per_share")
}

// The number of the ratios' table belongs to another table in the second cluster.
func TestExportsReferToTablesByName(t *testing.T) {
	t.Parallel()
	from, to := newDesk(t), newDesk(t)
	to.dir = from.dir
	const prices = "subject,report_date,close,split\nA,2024-06-06,100,\nA,2024-06-07,%d,%d\n"
	from.pipe(fmt.Sprintf(prices, 50, 2), 0, "import - -create -table market.px -cadence day")
	from.pipe("subject,report_date,declare_date,eps\nA,2023-12-31,2024-02-01,8\n", 0, "import - -create -table fin")
	from.ok("catalog set -table market.px -splits split close=per_share", "splits 4.split")
	from.ok("catalog set -table fin -splits market.px.split eps=per_share")
	from.ok("catalog define -table fin pe=`4`.close/eps")
	from.ok("export -table market.px px.parquet")
	from.ok("export -table fin fin.csv -catalog fin.json")

	to.pipe(fmt.Sprintf(prices, 10, 10), 0, "import - -create -table other -cadence day")
	to.ok("import fin.csv -catalog fin.json -create -table early", "warning", "market.px.split") // before its ratios
	to.ok("import px.parquet -create -table market.px", "!warning")
	to.ok("import fin.csv -catalog fin.json -create -table fin", "!warning")
	to.ok("query period -o csv -table market.px -subjects A -ids close -adjusted", "!,100\n", "!,10\n")
	to.ok("screen -o csv -table fin -columns eps,pe", "A,A,4,12.5\n")

	res, err := http.Get("http://" + from.http + "/api/v2/export?table=fin&format=arrow")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if stream, err := io.ReadAll(res.Body); err != nil || !bytes.Contains(stream, []byte(`"splits":"market.px.split"`)) {
		t.Errorf("the export over HTTP does not name the table of the ratios: %v, %q", err, stream)
	}
}

func TestYahooDownloadsOfDifferentDays(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	const header, load = "Date,Close,Adj Close,Volume,Stock Splits\n", "import -map yahoo -create -table px "
	d.write("before/ALDR.csv", header+"2024-06-06,200,49.5,1000,0\n")
	d.write("after/ALDR.csv", header+"2024-06-07,50,50,8000,0\n2024-06-10,51,51,9000,4\n")
	d.ok(load+"before after", "!warning")
	d.ok(bars+"px", asTraded)
	d.ok(load+"before", "(0 new, 0 changed", "!warning")

	// These earlier rows were downloaded after the split.
	d.write("overlap/ALDR.csv", header+"2024-06-05,49,49,4000,0\n2024-06-06,50,49.5,4000,0\n")
	d.write("apart/ALDR.csv", header+"2024-06-04,48,48,4000,0\n")
	d.write("old/ALDR.csv", header+"2024-06-03,188,188,1000,0\n")
	d.ok(load+"overlap", "!warning")
	d.pipe("", 1, load+"apart", "end before its split or dividend on 2024-06-10", "-downloaded DATE")
	d.ok(load + "apart -downloaded 2024-06-10")
	d.ok(load + "old -downloaded 2024-06-09")
	d.ok("export -table px -ids close,volume -to 2024-06-06", ",188,1000\n", ",192,1000\n", ",196,1000\n", ",200,1000\n")
}

func TestYahooPricesAreRestoredFromTheirDividends(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	const header, load = "Date,Close,Volume,Dividends,Stock Splits\n", "import -map yahoo -create -table px "
	const closes = "panel -table px -dates 2024-03-01,2024-03-04,2024-03-05,2024-03-06,2024-03-07 -columns close,volume"
	// The stock trades at 200, pays 40, splits 2 for 1, and pays 8 of its 80.
	d.write("new/ALDR.csv", header+"2024-03-07,72,20,8,0\n2024-03-06,72,20,0,2\n2024-03-05,72,20,20,0\n2024-03-04,72,20,0,0\n")
	d.write("overlap/ALDR.csv", header+"2024-03-01,72,20,0,0\n2024-03-04,72,20,0,0\n")
	d.ok(load+"new overlap", "!note")
	d.ok(closes, "01,200,10\n", "04,200,10\n", "05,160,10\n", "06,80,20\n", "07,72,20\n")

	d.write("bare/BIRC.csv", "Date,Close,Volume\n2024-03-06,90,1\n2024-03-07,90,1\n")
	d.ok(load+"bare", "past valuations are missing")
	d.ok("export -table px -subjects BIRC -ids close,not_as_traded", ",90,1\n", ",90,\n")
	d.write("full/BIRC.csv", header+"2024-03-06,90,1,0,0\n2024-03-07,90,1,10,0\n")
	d.ok(load + "full")
	d.ok("export -table px -subjects BIRC -ids close,not_as_traded", ",100,\n", ",90,\n", "!,1\n")
}

func TestYahooHeadersNameTheTickers(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.write("all.csv", downloadFile)
	d.write("reader.csv", strings.NewReplacer("Price,", "Attributes,", "Ticker,", "Symbols,").Replace(downloadFile))
	d.write("long.csv", "date,ticker,close,stock splits\n2024-06-07,ALDR,50,0\n2024-06-10,NEW,7,0\n2024-06-10,ALDR,51,4\n")
	for _, name := range []string{"all", "reader", "long"} {
		d.ok("import -map yahoo -create "+name+".csv -table "+name, "of 2 subjects", "!warning")
		d.ok("panel -dates 2024-06-07,2024-06-10 -columns close,adj_close -table "+name, "ALDR,2024-06-07,200,50\n", "NEW,2024-06-10,7,7\n")
	}
}

func TestDetectRecognizesYahoo(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	for name, text := range map[string]string{"history": historyFile, "website": websiteFile, "download": downloadFile,
		"plain":   "Price,Close,Volume\nTicker,ALDR,ALDR\nDate,,\n2024-06-10,51,9000\n",
		"grouped": "Ticker,ALDR,ALDR\nPrice,Close,Volume\nDate,,\n2024-06-10,51,9000\n"} {
		d.write(name+"/ALDR.csv", text)
		d.write("m.ini", d.ok("import -detect "+name, "the built-in mapping yahoo", "!unresolved", "!warning"))
		d.ok("import -create -map m.ini "+name+" -table "+name, "!warning")
		d.ok("screen -o csv -columns close,volume -table "+name, "ALDR,ALDR,51,9000\n")
	}

	// The name of the file must not merge the tickers of a column that the mapping does not know.
	d.write("stocks.csv", "Date,Symbol,Close,Adj Close,Volume\n2024-06-10,ALDR,51,51,9000\n2024-06-10,NEW,7,7,100\n")
	d.write("m.ini", d.ok("import -detect stocks.csv", "subject = ?", "write Symbol if", "!warning"))
	d.ok("import -create -map m.ini stocks.csv -table stocks -subject Symbol", "2 reports of 2 subjects")
	d.write("stamped/ALDR.csv", strings.Replace(historyFile, "Date,", "Datetime,", 1))
	d.write("m.ini", d.ok("import -detect stamped", "date = ?", "write Datetime if", "!subject = ?", "!warning"))
	d.ok("import -create -map m.ini stamped -table stamped -date Datetime", "3 reports of 1 subjects")
}

func TestFilesNamedAfterTheirSubjects(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	const rows, load = "day,x\n2024-01-02,1\n", "import -create -table t -cadence day -date day -subject =jp:{file} "
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	w.Write([]byte(rows))
	w.Close()
	d.write("all/7203.T.csv.gz", packed.String())
	for _, name := range []string{"all/BRK.B", "all/.hidden.csv", "all/old/A.csv", "none/old/A.csv", "odd/A,B.csv"} {
		d.write(name, rows)
	}
	d.ok(load + "all")
	d.ok("panel -table t -columns x", "subject,date,x\njp:7203.T,2024-01-02,1\njp:BRK.B,2024-01-02,1\n", "!hidden", "!jp:A")
	d.pipe("", 1, load+"none", "a directory without files")
	d.pipe("", 1, load+"odd", `invalid subject "jp:A,B"`)
	d.pipe("", 2, load+"all -mirror", "-mirror takes one file")
	d.pipe(rows, 1, load+"-", "not a regular file; specify it: -subject =KEY")
}

func TestKeysTranslateCodes(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	const load = "import -create -table t -cadence day -keys "
	d.write("keys.csv", "code,ticker\n0007,ALDR\n7,ALDR-B\n9,\n")
	d.write("rows.csv", "subject,report_date,x\n7,2024-01-02,1\n9,2024-01-02,2\n")
	d.write("rows.ndjson", `{"subject":"007","report_date":"2024-01-03","x":3}`+"\n")
	d.ok(load+"keys.csv rows.csv rows.ndjson", "1 subjects are not listed in keys.csv and keep their codes, such as 9;")
	d.pipe("subject,topic\n7,large\n", 0, "import -members - -keys keys.csv", "!warning")
	d.ok("panel -table t -topic large -columns x", "\nALDR,2024-01-02,1\nALDR,2024-01-03,3\n", "!\n9,")

	d.write("comma.csv", "code,ticker\n7,\"A,B\"\n")
	d.write("empty.csv", "")
	for file, cause := range map[string]string{"rows.csv": "expected two columns", "comma.csv": `line 2: subject "A,B"`, "empty.csv": "-keys: ",
		"absent.csv": "-keys: open absent.csv"} {
		d.pipe("", 1, load+file+" rows.csv", cause)
	}
}

func TestStandardItemsWithoutPrices(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	facts, err := filepath.Abs("../../../../docs/guides/testdata/us/facts")
	if err != nil {
		t.Fatal(err)
	}
	load := "import -create -table t -map sec-standard " + facts
	d.ok(load, "note: per-share values and share counts follow splits only after", "!warning", "!Revenues")
	d.ok(load, "(0 new, 0 changed", "!note", "!warning")
	const trailing = "screen -o csv -table t -subjects us:9000001 -columns v=ttm(revenue) -known-at "
	d.ok(trailing+"2024-04-30", ",4600000000\n")
	d.ok(trailing+"2024-05-02", ",5000000000\n")
}
