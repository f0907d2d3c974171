package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// awkward is a name that a shell splits or expands, without quotes and also in double quotes.
const awkward = "it's $HOME & `co` *"

// typed runs a command line as a user types it: a real shell splits the arguments. It returns the
// output with the errors.
func (s script) typed(input string, status int, line string) string {
	s.t.Helper()
	words, err := exec.Command(need.Program(s.t, "sh"), "-c", `kamaitachi() { printf '%s\0' "$@"; }; `+line).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v: %s", line, err, words)
	}
	var out bytes.Buffer
	args := strings.Split(strings.TrimSuffix(string(words), "\x00"), "\x00")
	if got := Main(args, Streams{In: strings.NewReader(input), Out: &out, Err: &out, Env: s.env}); got != status {
		s.t.Fatalf("%s: status %d, want %d:\n%s", line, got, status, &out)
	}
	return out.String()
}

// printed returns the part of an output that the first group of a pattern matches.
func (s script) printed(output, pattern string) string {
	s.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(output)
	if match == nil {
		s.t.Fatalf("no %s in:\n%s", pattern, output)
	}
	return match[1]
}

func TestRemediesOfFilingsWorkInAShell(t *testing.T) {
	s, table := splitScript(t), shellword.Quote(awkward)
	load := "kamaitachi " + importFacts(t, strings.ReplaceAll(splitFacts, "Stock", "-Stock&$Co")) + table
	s.typed("", 0, load)
	s.typed("", 0, "kamaitachi catalog set -table "+table+" -amendments replace -splits px.split -- '-Stock&$Co=not_shares'")
	warnings := s.typed("", 0, load)
	s.typed("", 0, s.printed(warnings, `run (kamaitachi .*), and import`))
	s.typed("", 0, s.printed(warnings, `as in (kamaitachi .*)`))
	if out := s.typed("", 0, load); strings.Contains(out, "warning") {
		t.Errorf("after the remedies:\n%s", out)
	}
}

func TestRemedyOfAZoneChangeWorksInAShell(t *testing.T) {
	s, table := newScript(t), shellword.Quote(awkward)
	t.Chdir(t.TempDir())
	s.typed("subject,report_date,close\na,2024-01-10T00:30:00Z,7\n", 0, "kamaitachi import - -create -cadence day -table "+table)
	change := "kamaitachi catalog set -market-zone America/New_York -table " + table
	rejection := s.typed("", 1, change)
	s.typed("", 0, s.printed(rejection, `\((kamaitachi export .*?)\)`))
	if out := s.typed("", 1, s.printed(rejection, `\((kamaitachi repair-dates .*?)\)`)); !strings.Contains(out, "is not a midnight") {
		t.Errorf("repair-dates has not read the table:\n%s", out)
	}
	s.typed("", 0, "kamaitachi import copy.csv -table zoned "+s.printed(rejection, `with (-create -market-zone \S+)\.`))
	if out := s.typed("", 0, "kamaitachi export -table zoned"); !strings.Contains(out, "a,2024-01-09,") {
		t.Errorf("the report is not on its day in New York:\n%s", out)
	}
}

// Without -table, a remedy would change table 1.
func TestRemediesOfSettingsNameTheirTable(t *testing.T) {
	const rows = "subject,report_date,close\na,2024-01-10,7\n"
	s, table := newScript(t), shellword.Quote(awkward)
	load := "kamaitachi import - -create -table " + table
	s.typed(rows, 0, load+" -cadence month")
	for _, flag := range []string{" -cadence day", " -market-zone America/New_York"} {
		s.typed("", 0, s.printed(s.typed(rows, 1, load+flag), `(kamaitachi catalog set .*) changes an existing one`))
		s.typed(rows, 0, load+flag)
	}
	s.typed("subject,report_date,split\na,2024-01-10,2\n", 0, "kamaitachi import - -create -table events -cadence day")
	s.typed("", 0, "kamaitachi catalog set -splits events.split -table "+table)
	const drop = "kamaitachi delete -whole-table events -yes"
	s.typed("", 0, s.printed(s.typed("", 1, drop), `\((kamaitachi catalog set .* none)\)`))
	s.typed("", 0, drop)
}

func TestRemediesWithPathsWorkInAShell(t *testing.T) {
	s, dir := newScript(t), filepath.Join(t.TempDir(), awkward)
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	out := s.typed("", 0, "kamaitachi backup "+shellword.Quote(filepath.Join(dir, "a.kama")))
	s.typed("", 0, s.printed(out, `(kamaitachi verify .*) checks it`))
}

func TestRemediesWithColumnsWorkInAShell(t *testing.T) {
	const rows, load = "subject,report_date,a,b,it's $HOME\nx,2024-03-31,assets,1,2\n", "kamaitachi import - -create -table t -indicator a -value b "
	s := newScript(t)
	s.typed(rows, 0, load+s.printed(s.typed(rows, 1, load), `these: (-ignore .*)`))
}
