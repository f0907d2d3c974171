package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// detectAndImport imports a file by its detected mapping. It returns that mapping with the messages
// of -detect, and the export of the reports or, if there are none, of the subjects.
func detectAndImport(t *testing.T, name, text string, flags ...string) (detected, exported string) {
	t.Helper()
	dir := t.TempDir()
	path, ini, db := filepath.Join(dir, name), filepath.Join(dir, "m.ini"), filepath.Join(dir, "db")
	must := func(args ...string) (string, string) {
		t.Helper()
		status, out, said := run(t, nil, args...)
		if status != 0 {
			t.Fatalf("%v: %s\n%s", args, said, detected)
		}
		return out, said
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	mapping, said := must(append([]string{"import", "-detect", path}, flags...)...)
	detected = mapping + said
	if err := os.WriteFile(ini, []byte(mapping), 0o600); err != nil {
		t.Fatal(err)
	}
	must("import", "-db", db, "-table", "t", "-create", "-map", ini, path)
	if strings.Contains(mapping, "[indicators]") {
		exported, _ = must("export", "-db", db, "-table", "t")
	} else {
		exported, _ = must("export", "-db", db, "-all-subjects")
	}
	return detected, exported
}

func TestDetectKeepsColumnsWithMissingMarkers(t *testing.T) {
	for _, marker := range []string{"N/A", "", "ND", "#N/A N/A"} {
		for _, rows := range []int{5, 1_100} {
			var text strings.Builder
			text.WriteString("ticker,date,close,payout,notes\n")
			for i := range rows {
				fmt.Fprintf(&text, "S%d,2024-05-02,1.5,%s,\n", i, marker)
			}
			detected, exported := detectAndImport(t, "in.csv", text.String()+"A,2024-05-02,3.5,0.25,late\n")
			if !strings.Contains(exported, ",3.5,0.25") {
				t.Errorf("%d rows of %q: the payout is lost:\n%s", rows, marker, detected)
			}
		}
	}
}

func TestDetectReadsListsAndKeyedRows(t *testing.T) {
	for _, c := range []struct{ name, text, flags, want string }{
		{"in.csv", "updateDate,code,code_name,industry,remarks\n2024-03-18,sh.1,Alder,Banks,Bolts\n2024-03-18,sh.2,Birch,Steel,Bolts\n",
			"", "sh.2 Birch tag.industry Steel"},
		{"in.csv", "Symbol,Security,GICS Sector,Founded,ipoDate,About\nA,Alder,\"Oil, gas\",1902,1999-01-04,\"Two\nlines\"\nB,Birch,Steel,1950,,Bolts\n",
			"", "Alder tag.gics_sector Oil, 1999-01-04"},
		{"in.csv", "ticker,date,a,a_2,a,a\nA,2024-01-02,1.5,2.5,3.5,4.5\n", "", "a,a_2,a_3,a_4 1.5,2.5,3.5,4.5"},
		{"in.json", `{"0":{"cik_str":7,"ticker":"ALD","title":"Alder"},"1":{"cik_str":8,"ticker":"BIR","title":"Birch"}}`, "", "ALD Alder BIR Birch"},
		{"in.json", `{"ALD":{"date":"2024-01-02","close":7.5},"BIR":{"date":"2024-01-02","close":8.5}}`, "", "ALD 7.5 BIR 8.5"},
		{"in.json", `{"meta":{"v":1},"series":{"2024-01-02":{"close":"7.5"},"2024-01-03":{"close":"8.5"}}}`, "-path series -subject =A", "2024-01-03 8.5"},
		{"in.json", `{"bid":{"price":7.5},"ask":{"price":8.5}}`, "-subject =A -date =2024-01-02", "bid.price,ask.price 7.5,8.5"},
	} {
		detected, exported := detectAndImport(t, c.name, c.text, strings.Fields(c.flags)...)
		for _, want := range strings.Fields(c.want) {
			if !strings.Contains(exported, want) || strings.Contains(exported, "Bolts") || strings.Contains(detected, "warning") {
				t.Errorf("want %s of %s:\n%s\n%s", want, c.text, detected, exported)
			}
		}
	}
}

func TestDetectAsksAboutRestatedValues(t *testing.T) {
	const text = "Ticker;Report Date;Publish Date;Restated Date;Profit\nA;2018-09-30;2018-11-05;2020-10-27;61.5\nB;2018-12-31;2019-02-05;;7.5\n"
	s, path := newScript(t), tempFile(t, "in.csv", text)
	_, mapping, _ := run(t, nil, "import", "-detect", path)
	load := func(mapping string) string {
		return "import -create " + path + " -map " + tempFile(t, "m.ini", mapping) + " -table "
	}
	s.pipe("", 1, load(mapping)+"open", "declare-date = ?")
	s.ok(load(strings.Replace(mapping, "declare-date = ?", "declare-date = Restated Date, Publish Date", 1)) + "restated")
	s.ok("export -table restated", "2020-10-27", "2019-02-05", "!2018-11-05")
	s.ok(load(strings.Replace(mapping, "declare-date = ?", "declare-date = Publish Date", 1)) + "first")
	s.ok("export -table first", "!2020-10-27", "2019-02-05", "2018-11-05")

	detected, exported := detectAndImport(t, "in.csv", text, "-declare-date", "Restated Date")
	if strings.Contains(detected, "warning") || !strings.Contains(exported, "2020-10-27") || !strings.Contains(exported, "2019-02-05") {
		t.Errorf("the remedy gives:\n%s\n%s", detected, exported)
	}
	if detected, _ := detectAndImport(t, "in.csv", strings.Replace(text, "2020-10-27", "2018-11-05", 1)); strings.Contains(detected, "= ?") {
		t.Errorf("nothing is restated:\n%s", detected)
	}
}
