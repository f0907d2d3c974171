package cli

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

var updateOdd = flag.Bool("update", false, "write the texts of testdata that tests compare anew, to be read before they are committed")

// isGolden compares a text with that of a file, or writes the file with -update.
func isGolden(t *testing.T, path, got string) {
	t.Helper()
	if *updateOdd {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Error(diff)
	}
}

// oddImports are the files of testdata/odd in the order in which they are imported, each line into
// a data directory of its own; a mapping stands before its file.
const oddImports = `01_reports.csv 02_corrected.csv 03_add_indicator.csv 04_rename.csv 05_topic.csv
07_e.csv
07_e.csv.bz2
07_e.csv.gz
07_e.csv.xz
07_e.csv.zst
07_e.zip
08_utf16.csv
09_semicolon.csv
10_tab.tsv
11_bom_crlf.csv
12_units_row.csv
13_preamble_footnote.csv
14_pandas_index.csv
15_twice.csv
16_case.csv
17_long.csv
18_text_column.csv
19_array.json
20_types.ndjson
21_nested.ndjson
22_wide_years.csv
23_trailing_comma.csv
24_comma_subject.csv
25_comma_indicator.csv
26_reserved.csv
27_quarter.csv
28_sep.csv
29_duplicate_rows.csv
30_end_date.csv
31_empty.csv
32_header_only.csv
33_plain.db
34_yyyymmdd.csv
35_year_only.csv
36_partial_restatement.csv
37_first.csv 38_second_adds_indicator.csv
39_tags.csv
40.ini 40_foreign.ndjson
41_foreign.db
42.ini 42_eu.csv
43.ini 43_quarter.csv
43b.ini 43_quarter.csv
44.ini 44_month.csv
45.ini 43_quarter.csv
46.ini 43_quarter.csv
47.ini 43_quarter.csv
48_bad_value.csv
49_add_topic_head.csv
50_bracket.ini 50_bracket.csv
51_hash.ini 51_hash.csv
52_hash_quoted.ini 52_hash_quoted.csv
53_equals.ini 53_equals.csv
53b_equals_quoted.ini 53b_equals_quoted.csv
54_comma.ini 54_comma.csv
55_comma_ignored.ini 55_comma_ignored.csv
55b_comma_ignored_quoted.ini 55b_comma_ignored_quoted.csv
56_twice.ini 56_twice.csv
57_case.ini 57_case.csv
58_two_digit_year.ini 58_two_digit_year.csv
59_no_pad.ini 59_no_pad.csv
60_chinese_date.ini 60_chinese_date.csv
61_month_name.ini 61_month_name.csv
62_null.ini 62_null.csv
63_index.ini 63_index.csv
64_map_long.ini 64_map_long.csv
made_midway.csv
-delimiter=; -decimal=, 09_semicolon.csv
-delimiter=tab 10_tab.tsv
-skip=notes 12_units_row.csv
-skip=1,notes 13_preamble_footnote.csv
-ignore=column~1 14_pandas_index.csv
-ignore=column~4 15_twice.csv
-subject=Subject -date=Report_Date 16_case.csv
-indicator=indicator -value=value 17_long.csv
-ignore=note 18_text_column.csv
-format=json -ignore=z 20_types.ndjson
-format=json 21_nested.ndjson
-columns=dates -indicator==x 22_wide_years.csv
-skip=commas 23_trailing_comma.csv
-comma= 24_comma_subject.csv
-comma= 25_comma_indicator.csv
-date=quarter 27_quarter.csv
-skip=1 -delimiter=; 28_sep.csv
-ignore=end_date 30_end_date.csv
-query=SELECT~*~FROM~r 33_plain.db
-query=SELECT~*~FROM~t -subject=code -date=d 41_foreign.db
-delimiter=; -decimal=, 42.ini 42_eu.csv`

// tookTime matches what differs from run to run: the rate, and the progress of a slow one.
var tookTime = regexp.MustCompile(` in [0-9.]+ s \([0-9]+ rows/s\)|(?m:^.*: [0-9]+ rows, [0-9]+ rows/s.*\n)`)

// importLine is what names an import, by another id each time.
var importLine = regexp.MustCompile(`(?m)^.*: import [0-9a-f]{32}; .*\n`)

// TestOddFiles pins what each odd file gives with -create: the message, and what is stored
// afterwards. Nothing may be mistaken for something else in silence. A second golden file
// summarises the results.
func TestOddFiles(t *testing.T) {
	var got strings.Builder
	var table oddTable
	imported := map[string]bool{"odd.txt": true}
	for line := range strings.Lines(oddImports) {
		files := strings.Fields(line)
		fmt.Fprintf(&got, "## %s\n", strings.Join(files, " "))
		db, mapping := t.TempDir(), ""
		var flags []string // with ~ for a space
		for _, file := range files {
			if strings.HasPrefix(file, "-") {
				flags = append(flags, strings.ReplaceAll(file, "~", " "))
				continue
			}
			imported[file] = true
			if strings.HasSuffix(file, ".ini") {
				mapping = file
				continue
			}
			said, status := importOdd(t, db, file, mapping, flags)
			fmt.Fprintf(&got, "%sstatus %d\n", said, status)
			table.add(file, mapping, flags, said, status)
		}
		showOdd(t, &got, db)
	}
	entries, err := os.ReadDir("testdata/odd")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !imported[e.Name()] {
			t.Errorf("testdata/odd/%s is not imported", e.Name())
		}
	}
	isGolden(t, "testdata/odd.txt", got.String())
	isGolden(t, "testdata/odd-summary.md", table.page())
}

// importOdd imports one file and returns what is said.
func importOdd(t *testing.T, db, file, mapping string, flags []string) (_ string, status int) {
	path := filepath.Join("testdata", "odd", file)
	if file == "made_midway.csv" { // 10,000 good rows, then a bad one
		path = filepath.Join(t.TempDir(), file)
		var text bytes.Buffer
		text.WriteString("subject,report_date,x\n")
		for i := range 10_000 {
			fmt.Fprintf(&text, "P%05d,2023-12-31,%d\n", i, i)
		}
		text.WriteString("P99999,2023-12-31,oops\n")
		if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	args := append([]string{"import", "-db", db, "-create"}, flags...)
	if mapping != "" {
		args = append(args, "-map", filepath.Join("testdata", "odd", mapping))
	}
	var said bytes.Buffer
	status = Main(append(args, path), Streams{Out: &said, Err: &said})
	text := strings.ReplaceAll(said.String(), filepath.Dir(path)+"/", "")
	text = strings.ReplaceAll(text, "testdata/odd/", "")
	text = importLine.ReplaceAllString(text, "")
	return tookTime.ReplaceAllString(text, ""), status
}

// documentedWords returns the names of the flags that say how a file is read.
func documentedWords() (names []string) {
	for _, w := range dataset.Words {
		names = append(names, w.Name)
	}
	return names
}

// showOdd adds the first reports that table 1 of a data directory has.
func showOdd(t *testing.T, got *strings.Builder, db string) { showTable(t, got, db, "") }

// showTable adds the first reports of a table of a data directory, by subject and newest first.
func showTable(t *testing.T, got *strings.Builder, db, table string) {
	st, err := store.Open(db, store.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	e, err := engine.Open(st, engine.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	var list protocol.SubjectList
	if err := e.Subjects(&protocol.ListSubjects{Limit: 8}, &list); err != nil {
		t.Fatal(err)
	}
	q := protocol.Period{View: protocol.View{With: protocol.WithReports | protocol.WithSuperseded, Table: table}}
	for i, known := range e.Catalog().Tables {
		if known.Name != table && (table != "" || i > 0) {
			continue
		}
		for _, ind := range known.Indicators {
			q.IDs = append(q.IDs, ind.ID)
		}
	}
	for _, s := range list.Subjects {
		fmt.Fprintf(got, "  %s %v %v\n", s.Key, s.Topics, s.Tags)
		q.Subjects = []string{s.Key}
		var r protocol.Result
		if err := e.Query(&q, &r); err != nil {
			t.Fatal(err)
		}
		for i := range r.Heads {
			h := &r.Heads[i]
			fmt.Fprintf(got, "    %s", times.Format(h.ReportDate))
			if h.DeclareDate.Given {
				fmt.Fprintf(got, " declared %s", times.Format(h.DeclareDate.Seconds))
			}
			for c, id := range q.IDs {
				if v := r.Value(i, c); v == v {
					fmt.Fprintf(got, " %s=%v", id, v)
				}
			}
			got.WriteString("\n")
		}
	}
}
