package cli

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
)

// sessions are what is piped into a shell, with its flags behind the first line end of each.
var sessions = []string{`
# comments and empty lines are nothing

tables
kamaitachi query snapshot -subjects 33:300001,33:300002 -ids profit -field profit   # as in the documentation
snapshot -ids profit -o csv \
  -subjects 33:300001
screen 'profit > 8 and
  subject != "x"' -columns profit -sort 'profit desc' -limit 1
\explain 33:300001
\format csv
topics
\format json
tags -kind region
\format table
\spark 33:300001 profit
stats -h
\quit
not reached`, `
\help
help groups
help TTM()
\help functions cagr
help zscroe`, `
topics -o csv
screen 'profit > 0 and revenu > 1'
tables`, `-keep-going
screen -columns 'profit, twice = 2 * (profit +' -sort profit
screen -sort 'profit, profti asc'
snapshot -topic b -ids profit -where '名称 = "银行"'
snapshot -topic b -ids profit -limit x
snapshto
\exti
\format xml
\watch
\explain 33:300001
\spark 33:300001
\spark -adjusted none profit
\timing perhaps
\quit now
\
subjects -o csv -limit 1`, `
topics -o csv
\watch 0.1 2
tables 'of`, `
\output FILE.json
topics
topics -o csv
\output nowhere/FILE.csv
topics`,
}

func TestShellRunsAPipe(t *testing.T) {
	n := openMarket(t)
	addr := n.Addr().String()
	t.Chdir(t.TempDir())
	var got strings.Builder
	for _, session := range sessions {
		flags, lines, _ := strings.Cut(session, "\n")
		var out, errs bytes.Buffer
		s := Streams{In: strings.NewReader(lines), Out: &out, Err: &errs, Env: []string{addrVariable + "=" + addr}}
		status := Main(append([]string{"shell"}, strings.Fields(flags)...), s)
		fmt.Fprintf(&got, "## kamaitachi shell %s\n%s\n\n# status %d\n%s\n# standard error\n%s\n", flags, lines, status, out.String(), errs.String())
	}
	text, err := os.ReadFile("FILE.json")
	if err != nil || !strings.HasPrefix(string(text), "[\n  {\"topic\": \"a\"") {
		t.Errorf("the file has %q, %v", text, err)
	}
	t.Chdir(here)
	isGolden(t, "testdata/shell.txt", strings.ReplaceAll(got.String(), addr, "ADDRESS"))
}

// here is the directory of the package.
var here = func() string {
	dir, err := os.Getwd()
	if err != nil {
		panic(err)
	}
	return dir
}()
