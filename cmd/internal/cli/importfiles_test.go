package cli

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// directoryOf writes files that are named in the order of their texts.
func directoryOf(t *testing.T, texts ...string) string {
	dir := t.TempDir()
	for n, text := range texts {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("T%02d.csv", n)), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// undoOnly undoes the import that an output names, which must be the only one.
func (i importTarget) undoOnly(output string) {
	i.t.Helper()
	ids := regexp.MustCompile(`-undo ([0-9a-f]{32})`).FindAllStringSubmatch(output, -1)
	if len(ids) != 1 {
		i.t.Fatalf("%d commands to undo in: %s", len(ids), output)
	}
	i.output("", 0, "left 0 reports", "import", "-undo", ids[0][1], "-yes")
}

func TestTheFilesOfACommandHaveOneUndo(t *testing.T) {
	load := func(dir string, flags ...string) []string {
		return append([]string{"import", dir, "-create", "-table", "px", "-subject", "={file}", "-date", "date"}, flags...)
	}
	const good, wrong = "date,close\n2024-06-03,10\n", "date,close\n2024-06-03,1000\n2024-06-04,1000\n"
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		target.output("", 0, "20 files: import ", load(directoryOf(t, slices.Repeat([]string{good}, 20)...))...)
		want := target.exported("px", "close")
		check := func(step string) {
			if got := target.exported("px", "close"); !slices.Equal(got, want) || len(got) != 20 {
				t.Fatalf("%s: the prices are %v", step, got)
			}
		}
		dir := directoryOf(t, slices.Repeat([]string{wrong}, 22)...)
		if out := target.output("", 0, "T21.csv: checked", load(dir, "-dry-run")...); strings.Contains(out, "-undo") {
			t.Errorf("a dry run names an import: %s", out)
		}
		out := target.output("", 0, "22 files: import ", load(dir)...)
		target.output("", 0, "T00.csv and 21 files more", "import", "-list")
		target.undoOnly(out)
		check("a directory")

		target.undoOnly(target.output("", 1, "T02.csv, after 2 of 4 files", load(directoryOf(t, wrong, wrong, "date,close\nnever,1\n", wrong))...))
		check("a bad file in the middle")

		target.undoOnly(target.output("", 0, "2 files: import ", "import", "-members",
			directoryOf(t, "subject,topic\nT00,a\n", "subject,topic\nT00,b\n")))
	})
}

func TestANewTableTakesItsSplitsFromAllFiles(t *testing.T) {
	const header = "Date,Open,High,Low,Close,Adj Close,Volume"
	const split = header + ",Dividends,Stock Splits\n2024-06-07,50,50,50,50,50,400,0.0,0.0\n2024-06-10,51,51,51,51,51,400,0.0,4.0\n"
	for name, first := range map[string]string{"empty": header + "\n", "without splits": header + "\n2024-06-07,7,7,7,7,7,1\n"} {
		t.Run(name, func(t *testing.T) {
			onlineAndOffline(t, func(t *testing.T, target importTarget) {
				load := []string{"import", directoryOf(t, first, split), "-map", "yahoo", "-create", "-table", "px"}
				for _, args := range [][]string{append(load, "-dry-run"), load} {
					if out := target.output("", 0, "T01.csv", args...); strings.Contains(out, "no split ratios") || strings.Contains(out, "not defined") {
						t.Errorf("%v: %s", args, out)
					}
				}
				if got := target.exported("px", "close"); !slices.Contains(got, "200") {
					t.Errorf("the prices %v are not as traded", got)
				}
			})
		})
	}
}

func TestANewTableTakesItsSettingsFromAllFiles(t *testing.T) {
	const header = "subject,report_date,x\n"
	single := make([]string, 9)
	for n := range single {
		single[n] = fmt.Sprintf("%sS%d,2024-01-02,1\n", header, n)
	}
	const daily = header + "A,2024-01-02,1\nA,2024-01-03,1\nA,2024-01-04,1\nA,2024-01-05,1\n"
	mapping := tempFile(t, "m.ini", "[file]\nsubject = s\ndate = d\n[report_type]\ncolumn = t\n[indicators]\n* = *\n[table]\nreport_types = annual\n"+
		"[formulas]\nx2 = 2 * x\ny2 = 2 * y\n")
	s := newScript(t)
	for n, c := range []struct {
		files []string
		flags string
		want  []string
	}{
		{[]string{header, daily}, "", []string{"cadence day", "!shows no cadence"}},
		{[]string{header + "A,2024-01-02,1\n", header + "A,2024-01-03,1\n"}, "", []string{"cadence day", "!warning"}},
		{[]string{header + "B,2023-01-02,1\nB,2024-01-02,1\n", daily}, "", []string{"cadence day"}},
		{append(single, daily), "", []string{"cadence day"}},
		{[]string{header, daily}, " -cadence month", []string{"cadence month"}},
		{[]string{header, header + "A,2024-01-02T16:00:00+09:00,1\n"}, " -market-zone Asia/Tokyo", []string{"cadence day"}},
		{[]string{"s,d,t,x\nA,2023,other,1\n", "s,d,t,x,y\nB,2023,annual,1,2\n"}, " -map " + mapping,
			[]string{"report types annual", "new formulas: [x2]", "new formulas: [y2]", "!not defined"}},
	} {
		s.ok(fmt.Sprintf("import %s -create -table t%d%s", directoryOf(t, c.files...), n, c.flags), c.want...)
	}
	s.pipe(daily, 0, "import "+tempFile(t, "empty.csv", header)+" - -check -create -table piped", "cadence day", "4 reports")

	export := filepath.Join(t.TempDir(), "t.parquet")
	s.ok("catalog set -table t0 -market-zone Asia/Tokyo x=flow")
	s.ok("export -table t0 " + export)
	s.ok("import "+tempFile(t, "b.csv", header+"B,2024-01-02,1\n")+" "+export+" -create -table copy", "market zone Asia/Tokyo", `kind of x to "flow"`, "!warning")
}

// namedFiles writes a directory with texts by the names of their files.
func namedFiles(t *testing.T, texts map[string]string) string {
	dir := t.TempDir()
	for name, text := range texts {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestAnEmptyFileAmongSeveralIsSkipped(t *testing.T) {
	const rows, skipped = "subject,report_date,x\nA,2024-01-02,1\nA,2024-01-03,1\n", ": warning: the file is empty and is skipped"
	var packed bytes.Buffer
	if err := gzip.NewWriter(&packed).Close(); err != nil {
		t.Fatal(err)
	}
	s := newScript(t)
	for n, empty := range []string{"", "\ufeff\r\n", "\"\"\n", packed.String()} {
		dir := directoryOf(t, empty, rows, empty, rows)
		s.ok(fmt.Sprintf("import %s -create -table t%d", dir, n), "T00.csv"+skipped, "T02.csv"+skipped, "\n2 files: import ", "cadence day")
		s.ok("import -detect "+dir, "T00.csv"+skipped, "reports per subject: 2")
	}
	s.ok("import -members "+directoryOf(t, "", "subject,topic\nA,a\n"), "T00.csv"+skipped, "1 memberships")
	s.pipe("", 1, "import -table t0 "+directoryOf(t, "", ""), "the file is empty", "!skipped")
}

func TestAFailedFileDoesNotDenyTheFilesBeforeIt(t *testing.T) {
	const header = "subject,report_date,x\n"
	const good, bad = header + "A,2024-01-02,1\n", header + "B,2024-01-02,1\nB,never,1\n"
	s := newScript(t)
	load := "import -create -cadence day -table t "
	s.pipe("", 1, load+directoryOf(t, bad, good), "nothing was written", "!-undo")
	s.pipe("", 1, load+directoryOf(t, good, bad, good), "nothing of this file was written", "!nothing was written", "\n1 of 3 files: import ")
	s.pipe("", 1, load+"-partial "+directoryOf(t, good, bad, good), "the import of this file stopped", " of 3 files: import ")
	s.pipe("", 1, "import -members "+directoryOf(t, "subject,topic,from\nA,a,\n", "subject,topic,from\nA,a,never\n"),
		"nothing of this file was written", "\n1 of 2 files: import ")
}

func TestANewTableGetsNoSettingsFromAPartOfItsFiles(t *testing.T) {
	dir := directoryOf(t, "s,d,x\nA,2024-01-02,1\n", "s,d,x,y\nB,2024-01-02,1,1\nB,2024-01-03,1,1\n")
	const mapping = "[file]\nsubject = s\ndate = d\n[indicators]\nx = x\n"
	s, load := newScript(t), "import "+dir+" -create -table t -map "
	s.pipe("", 1, load+tempFile(t, "m.ini", mapping), "T01.csv", "unknown column", "nothing was written", "!imported")
	s.pipe("", 1, load+tempFile(t, "m.ini", mapping+"y = y\n"), "T00.csv", "no column y", "add the line * = * under [indicators]")
	s.ok(load+tempFile(t, "m.ini", mapping+"y = y\n* = *\n"), "cadence day")
}

func TestDetectWritesOneMappingForADirectory(t *testing.T) {
	const short = "Symbol,Date,Close\nA,2024-01-02,1.5\n"
	const long = short + "A,2024-01-03,1.5\nA,2024-01-04,1.5\nA,2024-01-05,1.5\n"
	const wide = "Symbol,Date,Close,Split\nB,2024-01-02,1.5,2\nB,2024-01-03,1.5,1\n"
	const unnamed = "Date,Close,Volume\n2024-01-02,1.5,7\n2024-01-03,2.5,8\n"
	s := newScript(t)
	for n, c := range []struct {
		dir, stored string
	}{
		{directoryOf(t, short, wide), "Split"},
		{directoryOf(t, long, wide, long), "Split"},
		{directoryOf(t, wide, strings.ReplaceAll(strings.Replace(wide, "Split", "Yield", 1), "B,", "C,")), "Split,Yield"},
		{namedFiles(t, map[string]string{"AAPL.csv": unnamed, "BRK-B.csv": unnamed}), "\nBRK-B,"},
		{namedFiles(t, map[string]string{"600519.csv": unnamed, "7203.T.csv": unnamed}), "\n7203.T,"},
	} {
		status, mapping, warnings := run(t, nil, "import", "-detect", c.dir)
		if status != 0 || warnings != "" || !strings.HasPrefix(mapping, "; kamaitachi import -map THIS-FILE "+c.dir+"\n") {
			t.Fatalf("status %d: %s\n%s", status, warnings, mapping)
		}
		table := fmt.Sprint(" -table t", n)
		s.ok("import -create -map "+tempFile(t, "m.ini", mapping)+" "+c.dir+table, "cadence day", "!warning")
		s.ok("export"+table, c.stored)
	}
	for _, names := range [][2]string{{"2023.csv", "2024.csv"}, {"202401.csv", "202402.csv"}, {"close.csv", "open.csv"}, {"1.csv", "2.csv"}} {
		s.ok("import -detect "+namedFiles(t, map[string]string{names[0]: unnamed, names[1]: unnamed}), "subject = ?")
	}
	s.ok("import -detect "+directoryOf(t, long, "Symbol,Day,Close\nB,2024-01-02,1\n"), "does not fit 1 of the 2 files", "T01.csv", "Day")
	s.ok("import -detect "+directoryOf(t, long, "Symbol,Date,Close,Note\nB,2024-01-02,1,halted\n"), "does not fit 1 of the 2 files", "Note")
}
