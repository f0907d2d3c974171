package cli

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/manpages"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// run runs a command line and returns its exit status and what it printed.
func run(t *testing.T, env []string, args ...string) (status int, out, err string) {
	t.Helper()
	var o, e bytes.Buffer
	s := Streams{In: strings.NewReader(""), Out: &o, Err: &e, Env: env, Version: "1.2.3", Program: "kamaitachi"}
	status = Main(args, s, EtcdCommand(s, nil), manpages.Command(s))
	return status, o.String(), e.String()
}

// nested are the commands within commands.
var nested = []string{
	"member list", "member remove", "member forget-cluster", "subject rename", "catalog set", "catalog list", "bench echo", "bench null-http",
	"cluster up", "cluster down", "cluster status", "cluster restart", "cluster nats", "user add", "user password", "user list", "user remove",
	"feed status", "feed verify", "feed resume", "feed drop", "feed unhide", "catalog dump", "catalog apply", "catalog library",
}

func TestHelpHasExamplesAndDefaults(t *testing.T) {
	all := nested
	for _, c := range Root(Streams{}).Commands() {
		if c.Name() != "completion" {
			all = append(all, c.Name())
		}
	}
	all = append(all, "etcd")
	for _, q := range queries {
		all = append(all, "query "+q.kind)
	}
	several := map[string]bool{"query": true, "member": true, "subject": true, "catalog": true, "cluster": true, "version": true, // without flags of their own
		"user": true, "user remove": true}
	required := map[string]bool{"restore": true, "verify": true} // without defaults
	for _, name := range all {
		words := strings.Fields(name)
		for _, args := range [][]string{append(words[:len(words):len(words)], "-h"), append([]string{"help"}, words...)} {
			status, out, err := run(t, nil, args...)
			if status != 0 || err != "" {
				t.Errorf("%q: status %d, standard error %q", args, status, err)
			}
			example := strings.Index(out, "\nexample")
			if !strings.HasPrefix(out, "usage: kamaitachi "+words[0]) || example < 0 {
				t.Errorf("%q: no usage or no example: %s", args, out)
			}
			if several[name] {
				continue
			}
			if flags := strings.Index(out, "\nflags"); flags < example || !required[name] && !strings.Contains(out, "efault") {
				t.Errorf("%q: no flags behind the examples, or no default: %s", args, out)
			}
		}
	}
}

func TestHelpDescribesTheProductAsTheREADMEDoes(t *testing.T) {
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, help, _ := run(t, nil, "help")
	unwrap := strings.NewReplacer("\n", " ").Replace
	description := strings.Split(help, "\n\n")[1]
	if !strings.Contains(unwrap(string(readme)), unwrap(description)) {
		t.Errorf("the README lacks the description of help:\n%s", description)
	}
}

func TestHelpListsEachCommandInOneSection(t *testing.T) {
	_, help, _ := run(t, nil, "help")
	for _, c := range Root(Streams{}).Commands() {
		if n := strings.Count(help, "\n  "+c.Name()+"  "); n != 1 {
			t.Errorf("help lists %s %d times", c.Name(), n)
		}
	}
	for _, section := range []string{`query and research:\n  screen `, `other commands:\n  version .*\n  man .*\n  completion .*\n\n`} {
		if !regexp.MustCompile(section).MatchString(help) {
			t.Errorf("help does not match %s:\n%s", section, help)
		}
	}
}

// TestCommandsThatAskANodeCanShowAToken holds that none is shut out where nodes want credentials.
func TestCommandsThatAskANodeCanShowAToken(t *testing.T) {
	for _, name := range []string{"import", "export", "delete", "subject rename", "catalog set", "query stats", "shell", "status", "top", "member list", "member remove", "backup", "restore"} {
		_, help, _ := run(t, nil, append([]string{"help"}, strings.Fields(name)...)...)
		if !strings.Contains(help, "\n  -addr ") || !strings.Contains(help, "\n  -token-file ") {
			t.Errorf("kamaitachi %s has no -addr or no -token-file:\n%s", name, help)
		}
	}
}

func TestSuggestionsForMistakenCalls(t *testing.T) {
	for _, c := range []struct {
		args string
		want string
	}{
		{"exprot", `unknown command "exprot"; did you mean "export"?`},
		{"export x.csv -adr localhost:1", `unknown flag -adr; -h shows the flags (put an argument of that name after --); did you mean -addr?`},
		{"query snapshoot", `did you mean "snapshot"?`},
		{"query snapshot -topik x", "did you mean -topic?"},
		{"member lst", `did you mean "list"?`},
		{"member remove", "member list shows the ids"},
		{"member list x", `unexpected argument "x"`},
		{"subject renam a b", `did you mean "rename"?`},
		{"cluster restar", `did you mean "restart"?`},
		{"export reports.xlsx", "reports.xlsx: an export is CSV, NDJSON, Arrow or Parquet"},
		{"export reports.csv.zst", "use the extension .csv, .ndjson, .arrow or .parquet, or specify -format"},
		{"cluster up -nodes 0", "-nodes 0 -wait 1m0s: want 1 to 9 nodes and a positive duration"},
		{"cluster status -wait 0s", "-nodes 3 -wait 0s: want 1 to 9 nodes"},
		{"query snapshot -limit x", "-h shows examples and flags"},
		{"help exprot", `did you mean "export"?`},
	} {
		status, out, err := run(t, nil, strings.Fields(c.args)...)
		if status != 2 || out != "" || !strings.Contains(err, c.want) {
			t.Errorf("%s: status %d, %q, %q; want %q", c.args, status, out, err, c.want)
		}
	}
}

func TestVersionCommandAndFlag(t *testing.T) {
	for _, args := range []string{"version", "-version", "--version"} {
		if status, out, err := run(t, nil, args); status != 0 || out != "kamaitachi 1.2.3\n" || err != "" {
			t.Errorf("%s: %d %q %q", args, status, out, err)
		}
	}
}

func TestAddrFromEnvironment(t *testing.T) {
	n := openNode(t, nil)
	addr := n.Addr().String()
	w := protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: protocol.NewSubject("1:a"), Set: protocol.AllSubjectFields}}}
	if _, err := n.PutSubjects(t.Context(), &w); err != nil {
		t.Fatal(err)
	}
	if _, err := n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "1001"}}}}}); err != nil {
		t.Fatal(err)
	}
	env := []string{addrVariable + "=" + addr}
	for _, c := range []struct {
		env  []string
		args string
	}{
		{env, "query subjects -o csv"},
		{nil, "query subjects -o csv -addr " + addr},
		{[]string{addrVariable + "=127.0.0.1:1"}, "query subjects -o csv --addr=" + addr},
		{env, "export -all-subjects -format csv"},
		{nil, "export - -all-subjects -format csv -addr " + addr},
		{env, "status"},
	} {
		want := "1:a"
		if c.args == "status" {
			want = addr
		}
		if status, out, err := run(t, c.env, strings.Fields(c.args)...); status != 0 || !strings.Contains(out, want) {
			t.Errorf("%v %s: status %d, %q, %q", c.env, c.args, status, out, err)
		}
	}
}
