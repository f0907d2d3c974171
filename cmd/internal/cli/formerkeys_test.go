package cli

import (
	"strings"
	"testing"
)

// renamedStock returns a script whose subject FB has been renamed to META.
func renamedStock(t *testing.T) script {
	s := newScript(t)
	s.pipe("subject,report_date,close\nFB,2022-06-08,196\nKO,2022-06-08,63\n", 0, "import - -create -cadence day -table t")
	s.ok("subject rename -yes FB META")
	return s
}

func TestAnImportUnderAFormerKeyNeedsAFlag(t *testing.T) {
	s, late := renamedStock(t), tempFile(t, "late.csv", "subject,report_date,close\nKO,2022-06-09,62\nFB,2022-06-09,40\n")
	for _, flags := range []string{"", " -dry-run", " -pad 0", " -reuse-keys KO", " -mirror -yes"} {
		s.pipe("", 1, "import -table t "+late+flags, `renamed to "META"`, "-reuse-keys")
	}
	s.pipe("subject,name\nFB,Facebook\n", 1, "import -", `renamed to "META"`)
	s.pipe("", 1, "delete -yes -whole-subject FB", `renamed to "META"`)
	s.ok("export -table t -subjects FB", "\nMETA,2022-06-08", "!2022-06-09")

	s.ok("import -table t -reuse-keys FB " + late)
	s.ok("screen -table t -subjects FB -columns close -o csv", "\nFB,FB,40", "!META")
	s.ok("subject rename -yes FB FUND")
	s.pipe("", 1, "subject rename -yes KO FB", `renamed to "FUND"`, "-reuse-keys")
	s.ok("subject rename -yes FUND FB")
	s.ok("subject rename -yes -reuse-keys KO FUND")
	s.ok("screen -table t -subjects KO,FUND -columns close -o csv", "\nFUND,FUND,62", `"KO" was renamed to "FUND"`)
}

func TestAnExportWarnsOfAFormerKey(t *testing.T) {
	s := renamedStock(t)
	s.ok("export -table t -subjects FB,KO", "\nMETA,2022-06-08", `export: warning: the subject "FB" was renamed to "META"`)
	s.ok("export -table t -subjects META,KO", "!warning")
}

func TestAnImportAddsFormerKeys(t *testing.T) {
	const header, list = "subject,tag.alias.former_key\n", "query subjects -o csv -q META"
	s := renamedStock(t)
	id := s.printed(s.typed(header+"META,OLD1\nMETA,OLD2\n", 0, "kamaitachi import -"), `-undo (\w+)`)
	s.ok(list, "=FB", "=OLD1", "=OLD2")
	s.ok("import -yes -undo " + id)
	s.ok(list, "=FB", "!OLD")

	for _, flags := range []string{"-replace", "-mirror -yes"} {
		s.pipe(header+"META,OLD1\nMETA,OLD3\n", 0, "import -", "!replace each other")
		s.ok("import " + flags + " " + tempFile(t, "keys.csv", header+"META,OLD2\n"))
		s.ok(list, "=OLD2", "!=FB", "!=OLD1")
	}
	s.pipe(header+"META,;\n", 0, "import -")
	s.ok(list, "META", "!former_key")
}

// namingFB returns a script with definitions that name META by its former key, and a function that
// checks that they still read that company, under a given key.
func namingFB(t *testing.T) (s script, check func(key string)) {
	s = renamedStock(t)
	s.ok(`catalog define -table t gap=close-of("FB",close)`)
	s.ok("catalog save listed -table t -subjects FB -columns close")
	s.ok(`catalog save reading close=of("FB",close) -table t -columns close`)
	check = func(key string) {
		t.Helper()
		s.ok("screen close=63 -table t -columns gap -o csv", ",-133\n")
		for _, name := range []string{"listed", "reading"} {
			s.ok("screen -o csv -saved "+name, "\n"+key+","+key+",196\n", "!,40\n", "!,63\n")
		}
	}
	check("META")
	return s, check
}

func TestDefinitionsKeepTheirCompanyWhenAnImportReusesItsKey(t *testing.T) {
	s, check := namingFB(t)
	id := s.printed(s.typed("subject,report_date,close\nFB,2022-06-08,40\n", 0, "kamaitachi import - -table t -reuse-keys FB"), `-undo (\w+)`)
	check("META")
	s.ok("import -yes -undo " + id)
	check("META")
}

func TestDefinitionsKeepTheirCompanyWhenARenameReusesItsKey(t *testing.T) {
	s, check := namingFB(t)
	s.ok("subject rename -yes -reuse-keys KO FB")
	check("META")
	for _, keys := range []string{"META ASIDE", "FB META", "ASIDE FB"} {
		s.ok("subject rename -yes -reuse-keys " + keys)
	}
	check("FB")
	s.ok("screen -saved listed", "!warning")
}

func TestAnImportThatReusedAKeyIsUndoneInsteadOfDeleted(t *testing.T) {
	s := renamedStock(t)
	load := func(row string) string {
		return s.printed(s.typed("subject,report_date,close\n"+row, 0, "kamaitachi import - -table t -reuse-keys FB"), `-undo (\w+)`)
	}
	s.ok("delete -yes -import "+load("NEW,2022-06-09,1\n"), "deleted 1 reports")
	id := load("FB,2022-06-09,40\n")
	s.pipe("", 1, "delete -yes -import "+id, "import -undo "+id, "!would delete")
	s.ok("import -yes -undo " + id)
	s.ok("screen -table t -subjects FB -columns close -o csv", "\nMETA,META,196")
}

func TestARenameToATakenKeyNamesItsRemedies(t *testing.T) {
	s := renamedStock(t)
	s.pipe("", 1, "subject rename -yes META KO", "rename it first", "(-join)")
	s.pipe("", 1, "subject rename -yes META META", "already has that key", "!join")
}

func TestAnExportKeepsFormerKeys(t *testing.T) {
	from, to := renamedStock(t), newScript(t)
	from.ok("subject rename -yes KO K;O")
	from.ok("subject rename -yes K;O COKE")
	file := tempFile(t, "t.csv", "")
	from.ok("export -table t " + file)
	to.ok("import -create -table t " + file)
	to.ok("screen -table t -subjects FB,K;O -columns close -o csv", "\nMETA,META,196", "\nCOKE,COKE,63")
}

func TestDetectProposesAliases(t *testing.T) {
	for name, text := range map[string]string{
		"list":           "ticker,name,ISIN,name_zh,sector\nA,Alder,US0378331005,赤杨科技,Tech\nB,Birch,US5949181045,桦木集团,Tech\n",
		"beside figures": "ticker,date,close,CUSIP,Chinese Name\nA,2024-02-14,1.5,037833100,赤杨科技\nB,2024-02-14,2.5,594918104,桦木集团\n",
	} {
		s, path := newScript(t), tempFile(t, "in.csv", text)
		_, mapping, _ := run(t, nil, "import", "-detect", path)
		mapping = strings.Replace(mapping, "subject = ?", "subject = ticker", 1) // An ISIN could be the key too.
		s.ok("import -create -table t " + path + " -map " + tempFile(t, "m.ini", mapping))
		s.ok("query subjects -o csv -q 桦木", "\nB,", "!\nA,")
		code := map[string]string{"list": "us0378331005", "beside figures": "037833100"}[name]
		s.ok("query subjects -o csv -q "+code, "\nA,", "!\nB,")
	}
}
