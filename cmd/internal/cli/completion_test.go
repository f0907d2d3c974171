package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/manpages"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// asProgram is the environment variable that makes the test's binary the program.
const asProgram = "KAMAITACHI_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		s := command.System("1.2.3")
		os.Exit(Main(os.Args[1:], s, manpages.Command(s)))
	}
	os.Exit(m.Run())
}

// bashScript asks bash to complete lines. It stands in for the package bash-completion, of which
// the script of a program takes two functions.
const bashScript = `
source <(kamaitachi completion bash)
_get_comp_words_by_ref() { words=("${COMP_WORDS[@]}"); cword=$COMP_CWORD; cur=${COMP_WORDS[COMP_CWORD]}; prev=${COMP_WORDS[COMP_CWORD-1]}; }
__ltrim_colon_completions() { :; }
while IFS= read -r COMP_LINE; do
	COMP_POINT=${#COMP_LINE}
	read -ra COMP_WORDS <<<"$COMP_LINE"
	[[ $COMP_LINE == *" " ]] && COMP_WORDS+=("")
	COMP_CWORD=$((${#COMP_WORDS[@]}-1)) COMPREPLY=() COMP_TYPE=63
	__start_kamaitachi 2>/dev/null
	echo "${COMPREPLY[*]}"
done
`

func TestCompletionInBash(t *testing.T) {
	bash := need.Program(t, "bash")
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Symlink(self, filepath.Join(dir, "kamaitachi")); err != nil {
		t.Fatal(err)
	}
	var lines, want []string
	for _, c := range [][2]string{
		{"kamaitachi expo", "export"},
		{"kamaitachi export -for", "-format"},
		{"kamaitachi export --for", "--format"},
		{"kamaitachi query snapshot -o ", "table json csv ndjson arrow parquet"},
		{"kamaitachi query snapshot -limit -1 -o j", "json"},
		{"kamaitachi export -", "-addr -all-subjects -ca -catalog -cert -db -format -from -help -ids -insecure-skip-verify -key -known-at -report-type -subjects -superseded -table -to -token-file -topic"},
	} {
		lines, want = append(lines, c[0]+"\n"), append(want, c[1]+"\n")
	}
	shell := exec.Command(bash, "--norc", "-c", bashScript)
	shell.Env = append(os.Environ(), asProgram+"=1", "PATH="+dir+":"+os.Getenv("PATH"))
	shell.Stdin = strings.NewReader(strings.Join(lines, ""))
	out, err := shell.CombinedOutput()
	if err != nil || string(out) != strings.Join(want, "") {
		t.Errorf("%v: it completes\n%s\nwant\n%s", err, out, strings.Join(want, ""))
	}
}

func TestCompletionOfCommandsAndFlags(t *testing.T) {
	for _, c := range []struct {
		args, want string
	}{
		{"exp", "export\t"},
		{"query sn", "snapshot\t"},
		{"export -form", "-format\t"},
		{"export --form", "--format\t"},
		{"query snapshot -topic x -order", "-order\t"},
		{"query snapshot -order d", "desc\n"},
		{"import -format s", "csv\nndjson\njson\nxlsx\nparquet\nsqlite\ncompanyfacts\n"},
		{"member remove -addr localhost:7080 -time", "-timeout\t"},
		{"completion po", "powershell\t"},
	} {
		status, out, err := run(t, nil, append([]string{"__complete"}, strings.Fields(c.args)...)...)
		if status != 0 || err != "" || !strings.HasPrefix(out, c.want) {
			t.Errorf("%s: status %d, %q, %q; want %q", c.args, status, out, err, c.want)
		}
	}
}

func TestCompletionScripts(t *testing.T) {
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		status, out, err := run(t, nil, "completion", shell)
		if status != 0 || err != "" || !strings.Contains(out, "__complete") || !strings.Contains(out, "kamaitachi") {
			t.Errorf("%s: status %d, %q, %.200s", shell, status, err, out)
		}
		if shell != "bash" {
			continue
		}
		check := exec.Command("bash", "-n")
		check.Stdin = strings.NewReader(out)
		if text, err := check.CombinedOutput(); err != nil {
			t.Errorf("bash does not take its script: %v\n%s", err, text)
		}
	}
}

func TestManPagesShowFlagsWithOneDash(t *testing.T) {
	dir := t.TempDir()
	if status, out, err := run(t, nil, "man", dir); status != 0 || !strings.Contains(out, "man pages") {
		t.Fatalf("status %d, %q, %q", status, out, err)
	}
	for file, want := range map[string][]string{
		"kamaitachi.1":                       {"kamaitachi-export"},
		"kamaitachi-query-snapshot.1":        {`\fB-known-at\fP`, "kamaitachi query snapshot -topic us_listed"},
		"kamaitachi-bench.1":                 {`\fB-rounds\fP`},
		"kamaitachi-member-forget-cluster.1": {`\fB-force\fP`},
		"kamaitachi-completion-fish.1":       {"fish"},
	} {
		text, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			t.Error(err)
			continue
		}
		for _, w := range want {
			if !strings.Contains(strings.ReplaceAll(string(text), `\-`, "-"), w) {
				t.Errorf("%s does not have %q:\n%s", file, w, text)
			}
		}
		if strings.Contains(string(text), `\fB--`) || strings.Contains(string(text), `\fB\-\-`) {
			t.Errorf("%s shows flags with two dashes", file)
		}
	}
}
