package dataset_test

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

var secondHeader = regexp.MustCompile(`a second header ends the table on line (\d+)`)

// outcome returns the reports of a CSV, and the lines of its bad and skipped rows, on one line. The
// words are separated by spaces.
func outcome(t *testing.T, text, words string) string {
	t.Helper()
	given := map[string]string{}
	for word := range strings.FieldsSeq(words) {
		name, value, _ := strings.Cut(word, "=")
		given[name] = strings.ReplaceAll(value, "~", " ")
	}
	m, err := dataset.ReadMapping("", given)
	if err != nil {
		t.Fatal(err)
	}
	src, err := newCSV(t, text, dataset.SourceOptions{Mapping: m, Create: true})
	if err != nil {
		return err.Error()
	}
	next, stop := dataset.ReadAhead(src)
	defer stop()
	var parts []string
	for {
		rec, err := next()
		bad, isBad := errors.AsType[*dataset.RowError](err)
		switch {
		case err == io.EOF:
			return strings.Join(parts, "; ")
		case isBad && bad.Skip:
			parts = append(parts, fmt.Sprint("skip ", bad.Line))
		case isBad && errors.Is(err, dataset.ErrSecondHeader):
			parts = append(parts, fmt.Sprintf("%d below %s", bad.Line, secondHeader.FindStringSubmatch(err.Error())[1]))
		case isBad:
			parts = append(parts, fmt.Sprint("bad ", bad.Line))
		case err != nil:
			return strings.Join(append(parts, err.Error()), "; ")
		case rec.NoReport:
			parts = append(parts, strings.Clone(rec.Report.Subject))
		default:
			parts = append(parts, fmt.Sprint(rec.Report.Subject, " ", times.Format(rec.Report.ReportDate), " ", rec.Report.Values))
		}
	}
}

type layoutCase struct{ name, text, words, want string }

func checkLayouts(t *testing.T, cases []layoutCase) {
	t.Helper()
	for _, c := range cases {
		if diff := cmp.Diff(c.want, outcome(t, c.text, c.words)); diff != "" {
			t.Errorf("%s:\n%s", c.name, diff)
		}
	}
}

const (
	byDates    = "columns=dates subject==A indicator=Item"
	bySubjects = "columns=subjects date=Date indicator==close"
)

func TestEmptyColumnsAreLeftOut(t *testing.T) {
	checkLayouts(t, []layoutCase{
		{"a margin and a gap", ",,,,\n,subject,report_date,,a\n,A,2023,,1\n", "", "A 2023-12-31 [1]"},
		{"a later value in the gap", "subject,report_date,,a\nA,2023,,1\nA,2022,5,2\n", "", "A 2023-12-31 [1]; bad 3"},
		{"dates in columns", ",Item,2022,,2023-06-30\n,Sales,1,,2\n", byDates, "A 2022-12-31 [1]; A 2023-06-30 [2]"},
		{"a title above dates", ",Figures,\n,Item,2022\n,Sales,1\n", byDates, "A 2022-12-31 [1]"},
		{"subjects in columns", ",Date,A,,B\n,2023,1,,2\n", bySubjects, "A 2023-12-31 [1]; B 2023-12-31 [2]"},
		{"transposed", ",subject,A,,B\n,report_date,2023,,2022\n,a,1,,2\n", "columns=reports", "A 2023-12-31 [1]; B 2022-12-31 [2]"},
		{"two header rows", ",Price,Close,,Open\n,Ticker,A,,A\n,Date,,,\n,2023,1,,2\n,2022,3,9,4\n", "", "A 2023-12-31 [1 2]; bad 5"},
		{"row numbers", ",subject,report_date,a\n0,A,2023,1\n", "",
			"test.csv: bad header: column 1 has no name; name it, or ignore it: -ignore 'column 1' (pandas: to_csv(..., index=False))"},
		{"tables side by side", "Date,A,,Date,B\n2023,1,,2022,2\n", bySubjects,
			`test.csv: bad header: column 4 repeats "Date", so a second table begins there; save each table as a file or sheet of its own`},
	})
}

func TestSecondHeaderOfDates(t *testing.T) {
	const top, first = "Item,2022,2023\nSales,1,2\n", "A 2022-12-31 [1]; A 2023-12-31 [2]"
	checkLayouts(t, []layoutCase{
		{"quarters", top + "\nItem,2023-03-31,2023-06-30\nSales,3,4\n", byDates, first + "; A 2023-03-31 [3]; A 2023-06-30 [4]"},
		{"years, which are numbers", top + "Item,2020,2021\nSales,3,4\n", byDates, first + "; A 2020-12-31 [3]; A 2021-12-31 [4]"},
		{"wider", top + "Item,2019,2020,2021\nSales,3,,5\n", byDates, first + "; A 2019-12-31 [3]; A 2021-12-31 [5]"},
		{"narrower", top + "Item,2021\nSales,3\n", byDates, first + "; A 2021-12-31 [3]"},
		{"no label, below a title", top + "Older,,\n,2020,2021\nSales,3,4\n", byDates, first + "; A 2020-12-31 [3]; A 2021-12-31 [4]"},
		{"another label and the same dates", top + "\nBalance,2022,2023\nCash,3,4\n", byDates, "A 2022-12-31 [1 3]; A 2023-12-31 [2 4]"},
		{"another label and other years", top + "\nBalance,2020,2021\nCash,3,4\n", byDates, "4 below 4; 5 below 4; " + first},
		{"periods that are no dates", top + "Item,Q1,Q2\nSales,3,4\nItem,2020,2021\nSales,5,\n", byDates,
			"3 below 3; 4 below 3; " + first + "; A 2020-12-31 [5]"},
		{"months", top + "Monthly,Jan,Feb\nSales,3,4\n", byDates + " skip=notes", "3 below 3; 4 below 3; " + first},
		{"a row of dates is never used", top + "Filed,2023-02-01,2024-02-01\nCash,3,4\n", byDates, "3 below 3; 4 below 3; " + first},
		{"an ignored row of dates", top + "Filed,2023-02-01,2024-02-01\nCash,3,4\n", byDates + " ignore=Filed",
			"A 2022-12-31 [1 3]; A 2023-12-31 [2 4]"},
		{"dates above the data", "Item,2022,2023\nFiled,2023-02-01,2024-02-01\nSales,1,2\n", byDates, "bad 2; bad 2; " + first},
		{"amounts like years", top + "\nStaff,2010,2015\nShops,2000,2001\n", byDates, "A 2022-12-31 [1 2010 2000]; A 2023-12-31 [2 2015 2001]"},
		{"a row of text", top + "Rating,AA,BB\nCash,3,4\n", byDates, "bad 3; bad 3; A 2022-12-31 [1 3]; A 2023-12-31 [2 4]"},
		{"labels in another order", "code,item,2022\nA,x,1\nitem,code,2021\nx,A,2\n", "columns=dates subject=code indicator=item",
			"3 below 3; 4 below 3; A 2022-12-31 [1]"},
		{"the day first", "Item,31/03/2023,01/04/2023\nSales,1,2\nItem,02/05/2023\nSales,3\n", byDates,
			"A 2023-03-31 [1]; A 2023-04-01 [2]; A 2023-05-02 [3]"},
	})
}

func TestSecondHeaderOfNames(t *testing.T) {
	const (
		top, first = "subject,report_date,a\nA,2023,1\n", "A 2023-12-31 [1]"
		stacked    = "Price,Close\nTicker,A\n2023,1\n"
		split      = "; save each table as a file or sheet of its own"
	)
	checkLayouts(t, []layoutCase{
		{"concatenated files", top + "\ufeff\"subject\",\"report_date\",\"a\"\nB,2023,2\n", "", first + "; B 2023-12-31 [2]"},
		{"another indicator", top + "subject,report_date,b\nB,2023,2\n" + top, "", first + "; 3 below 3; 4 below 3; " + first},
		{"notes are skipped", top + "subject,report_date,b\nB,2023,2\nThe end\n", "skip=notes", first + "; skip 3; 4 below 3; skip 5"},
		{"wider", top + "report_date,subject,a,b\n2023,B,2,3\n", "", first + "; 3 below 3; 4 below 3"},
		{"other names", top + "Ticker,Day,Volume\nB,2023,2\n", "", first + "; 3 below 3; 4 below 3"},
		{"bad rows", top + "A,soon,2\nA,2022,oops\nA,none,N/A\nSee a, b, c, d\nB,2023,2\n", "", first + "; bad 3; bad 4; bad 5; bad 6; B 2023-12-31 [2]"},
		{"one date", "Ticker,a\nA,1\nB,oops\nCODE,2\nSymbol,Price\nC,3\n", "subject=Ticker date==2023",
			first + "; bad 3; CODE 2023-12-31 [2]; 5 below 5; 6 below 5"},
		{"a list", "code,name\nA,Alder\ncode,name\nCODE,Birch\nname,code\nCedar,C\n", "subject=code", "A; CODE; 5 below 5; 6 below 5"},
		{"other subjects", "Date,A\n2023,1\n\nDate,600519,B\n2023,2,3\n", bySubjects, first + "; 600519 2023-12-31 [2]; B 2023-12-31 [3]"},
		{"other subjects or units", "Date,A\n2023,1\nUnit,EUR\n2022,2\n", bySubjects, first + "; 3 below 3; 4 below 3"},
		{"two header rows again", stacked + stacked, "", first + "; " + first},
		{"two other header rows", stacked + "Price,Close\nTicker,B\n2023,2\n", "",
			first + "; test.csv: after line 5: a second header ends the table on line 5" + split},
		{"transposed, again", "report_date,2023\na,1\nreport_date,2023\nb,2\n", "columns=reports subject==A", "A 2023-12-31 [1 2]"},
		{"transposed, other dates", "report_date,2023\na,1\nreport_date,2022\nb,2\n", "columns=reports subject==A",
			"test.csv: a second header ends the table on line 3" + split},
		{"transposed, other years", "report_date,2022,2023\na,1,2\n\nOlder,2020,2021\nb,3,4\n", "columns=reports subject==A",
			"test.csv: a second header ends the table on line 4" + split},
	})
}

// TestSecondHeaderInALargeFile puts the header into one of the blocks that are read in parallel.
func TestSecondHeaderInALargeFile(t *testing.T) {
	const n = 40_000
	rows := strings.Repeat("A,2023,1\n", n)
	got := outcome(t, "subject,report_date,a\n"+rows+"subject,report_date,b\n"+rows+"subject,report_date,a\n"+rows, "")
	if good, bad := strings.Count(got, "[1]"), strings.Count(got, fmt.Sprint("below ", n+2)); good != 2*n || bad != n+1 {
		t.Errorf("%d reports and %d bad rows", good, bad)
	}
}

func TestFootnoteOfAFileWithoutDatesIsNoSubject(t *testing.T) {
	const top, words, first = "Ticker,a\nA,1\n", "subject=Ticker date==2023", "A 2023-12-31 [1]"
	checkLayouts(t, []layoutCase{
		{"below a gap", top + ",\nHoldings may change,\nPast results,\n", words, first + "; bad 4; bad 5"},
		{"skipped", top + "Holdings may change at any time,\n", words + " skip=notes", first + "; skip 3"},
		{"a source", top + "Source: the fund,\n", words, first + "; bad 3"},
		{"subjects without values", top + "Saint Vincent and the Grenadines,\n\nus:B,\n", words,
			first + "; Saint Vincent and the Grenadines 2023-12-31 [NaN]; us:B 2023-12-31 [NaN]"},
	})
}
