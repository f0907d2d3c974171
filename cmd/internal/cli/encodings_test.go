package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"
)

// bankInGBK is 浦发银行.
const bankInGBK = "\xc6\xd6\xb7\xa2\xd2\xf8\xd0\xd0"

// withMarks returns a text in UTF-8 and in UTF-16, each with a byte order mark.
func withMarks(text string) []string {
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(text)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	return []string{"\ufeff" + text, string(wide)}
}

func TestEncodingAppliesToKeysAndNames(t *testing.T) {
	s := newScript(t)
	t.Chdir(namedFiles(t, map[string]string{
		"in.csv":    "subject,report_date,close\n600000,2024-03-01,7.1\n",
		"keys.csv":  "code,key\n600000," + bankInGBK + "\n",
		"names.csv": "code,name\n600000," + bankInGBK + "\n",
		"m.ini":     "[subject]\ncolumn = subject\n[report_date]\ncolumn = report_date\n[names]\nfile = names.csv\nkey = code\nname = name\ncolumn = subject\n[indicators]\nclose = close\n",
	}))
	for table, flags := range map[string]string{"keyed": "-keys keys.csv", "named": "-map m.ini"} {
		load := "import in.csv -create -table " + table + " " + flags
		s.pipe("", 1, load, "line 2 is not UTF-8", "-encoding", "gb18030", "big5", "shift_jis", "euc-kr", "windows-1252")
		s.ok(load + " -encoding gb18030")
		s.ok("screen -o csv -columns name,close -table "+table, "浦发银行", "7.1")
	}
}

func TestEncodingYieldsToAMark(t *testing.T) {
	s := newScript(t)
	for _, text := range withMarks("subject,report_date,close\n浦发银行,2024-03-01,7.1\n") {
		s.pipe(text, 0, "import - -create -table t -encoding gbk")
	}
	s.ok("screen -o csv -columns close -table t", "浦发银行", "!锘")
}

func TestEncodingsOfADescription(t *testing.T) {
	s := newScript(t)
	const description = `{"indicators":[{"id":"close","title":"收盘"}]}`
	texts := append(withMarks(description), strings.Replace(description, "收盘", bankInGBK, 1))
	dir := namedFiles(t, map[string]string{"utf8": texts[0], "utf16": texts[1], "gbk": texts[2]})
	const rows = "subject,report_date,close\nA,2024-03-01,7.1\n"
	exported := filepath.Join(dir, "exported")
	for _, name := range []string{"utf8", "utf16"} {
		s.pipe(rows, 0, "import - -create -table "+name+" -catalog "+filepath.Join(dir, name))
		s.ok("export -table " + name + " -catalog " + exported)
		if text, err := os.ReadFile(exported); err != nil || !strings.Contains(string(text), "收盘") {
			t.Errorf("%s: the description lacks the title: %s, %v", name, text, err)
		}
	}
	s.pipe(rows, 1, "import - -create -table t -catalog "+filepath.Join(dir, "gbk"), "line 1 is not UTF-8; save the file as UTF-8")
}

func TestEncodingsOfAShellScript(t *testing.T) {
	s := newScript(t)
	s.pipe("subject,report_date,close\n浦发银行,2024-03-01,7.1\n", 0, "import - -create -table t")
	const screen = "screen -o csv -columns close -table t"
	for _, text := range withMarks(screen + "\r\n") {
		s.pipe(text, 0, "shell", "浦发银行")
	}
	// The valid start of a line is not run.
	s.pipe("\n"+screen+" "+bankInGBK+"\n", 1, "shell", "line 2 is not UTF-8; save the file as UTF-8", "!7.1")
}
