package archtest

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

// check runs the rules over files of these texts and returns the faults as text.
func check(t *testing.T, files map[string]string, exceptions ...Exception) (faults []string, unused []Exception) {
	t.Helper()
	fsys := fstest.MapFS{}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	sources, err := Read(fsys)
	if err != nil {
		t.Fatal(err)
	}
	found, unused := Check(sources, exceptions)
	for _, f := range found {
		faults = append(faults, f.String())
	}
	return faults, unused
}

func TestImportRules(t *testing.T) {
	const ours = Module + "/"
	for _, test := range []struct {
		file, imports, want string // want: part of the reason, or "" = allowed
	}{
		{"protocol/a.go", ours + "client", "is higher"},
		{"protocol/a.go", "fmt", ""},
		{"protocol/sub/a.go", ours + "protocol", ""},
		{"protocol/a_test.go", ours + "client", ""},
		{"client/a.go", ours + "server", "the SDK links no server"},
		{"client/ring/a.go", ours + "server/engine", "the SDK links no server"},
		{"client/a.go", ours + "protocol", ""},
		{"client/a_test.go", ours + "server", ""},
		{"conf/a.go", ours + "server", "is higher"},
		{"conf/a.go", ours + "protocol", ""},
		{"conf/maps/a.go", ours + "protocol", "it only embeds files"},
		{"httpcompat/a.go", ours + "server", "nodes and gateways implement"},
		{"httpcompat/a.go", ours + "gateway", "is higher"},
		{"httpcompat/a.go", ours + "client", "nodes and gateways implement"},
		{"httpcompat/a.go", ours + "protocol", ""},
		{"gateway/a.go", ours + "server", "only as a client"},
		{"gateway/a.go", ours + "httpcompat", ""},
		{"bench/a.go", ours + "server/engine", "it measures what a user sees"},
		{"bench/a.go", ours + "client", ""},
		{"server/a.go", ours + "client", "a node is not a client"},
		{"server/a.go", ours + "server/engine", ""},
		{"server/engine/a.go", ours + "server", "neither the network nor the log"},
		{"server/engine/a.go", ours + "server/store", ""},
		{"server/engine/internal/screen/a.go", ours + "server/engine/internal/write", "read-only view"},
		{"server/engine/internal/write/a.go", ours + "server/engine/internal/screen", "do not depend on screens"},
		{"server/engine/internal/series/a.go", ours + "server/engine/internal/write", "neither its readers nor its writers"},
		{"server/store/a.go", ours + "server/engine", "does not depend on its readers"},
		{"server/replica/a.go", ours + "server/engine", "the log orders writes for any state machine"},
		{"internal/data/export/a.go", ours + "client", "is higher"},
		{"ingest/dataset/a.go", ours + "conf/maps", ""},
		{"internal/test/oracle/a.go", ours + "server/engine", "from the docs alone"},
		{"internal/query/expr/a.go", ours + "protocol", "not tables or reports"},
		{"cmd/kamaitachi/a.go", ours + "server", ""},
		{"cmd/master/a.go", ours + "cmd/kamaitachi/node", ""},
		{"server/a_test.go", ours + "cmd/kamaitachi", "libraries do not import programs"},
		{"server/a.go", ours + "internal/test/oracle", "not linked into programs"},
		{"server/engine/a_test.go", ours + "internal/test/oracle", ""},
		{"cmd/master/a.go", ours + "internal/cluster/devetcd", "only the main program links etcd's server"},
		{"cmd/internal/cli/a.go", ours + "internal/cluster/devetcd", "only the main program links etcd's server"},
		{"cmd/kamaitachi/a.go", ours + "internal/cluster/devetcd", ""},
		{"internal/cluster/registry/a_test.go", ours + "internal/cluster/devetcd", ""},
		{"internal/cluster/registry/a.go", ours + "client", "is higher"},
		{"internal/cluster/registry/a.go", "go.etcd.io/etcd/client/v3", ""},
		{"client/a.go", ours + "internal/cluster/registry", "only through client/etcdv3"},
		{"client/etcdv3/a.go", ours + "internal/cluster/registry", ""},
		{"gateway/a.go", ours + "internal/cluster/transport", ""},
		{"cmd/internal/cli/a.go", ours + "internal/cluster/transport", "only proxies bypass the SDK"},
		{"internal/cluster/transport/a.go", ours + "client", "is higher"},
		{"examples/a/a.go", ours + "client/etcdv3", ""},
		{"examples/a/a.go", ours + "internal/security/auth", "examples import what an application can"},
		{"cmd/kamaitachi/a.go", "go.etcd.io/etcd/server/v3/embed", "one package embeds etcd"},
		{"client/a_test.go", "go.etcd.io/etcd/server/v3/embed", "one package embeds etcd"},
		{"internal/cluster/devetcd/a.go", "go.etcd.io/etcd/server/v3/embed", ""},
		{"client/a.go", "go.etcd.io/etcd/client/v3", ""},
		{"ingest/dataset/a.go", "modernc.org/sqlite", "only the import command reads SQLite"},
		{"ingest/formats/sqlitedb/a.go", "modernc.org/sqlite", ""},
		{"server/a.go", ours + "ingest/formats/sqlitedb", "is higher"},
		{"gateway/a.go", ours + "ingest/formats/sqlitedb", "only as a client"},
		{"cmd/internal/cli/a.go", ours + "ingest/formats/sqlitedb", ""},
		{"cmd/kamaitachi/a.go", ours + "cmd/internal/cli", ""},
		{"cmd/master/a.go", ours + "cmd/internal/daemon/noded", ""},
		{"cmd/master/a.go", ours + "cmd/internal/cli", "it links every command"},
		{"cmd/internal/daemon/noded/a.go", ours + "bench", "link no commands"},
		{"cmd/benchmark/a.go", ours + "cmd/internal/cli", "it links every command"},
		{"protocols/a.go", ours + "client", ""},
		{"gateway/a.go", ours + "cmd/internal/daemon/noded", "libraries do not import programs"},
		{"gateway/a.go", ours + "internal/cluster/breaker", ""},
		{"internal/net/new/a.go", ours + "conf", `the layer "configuration" is higher`},
		{"internal/net/new/a.go", ours + "internal/base/throttle", ""},
		{"internal/net/new/a_test.go", ours + "conf", ""},
	} {
		text := "// Package p is a fixture.\npackage p\n\nimport _ \"" + test.imports + "\"\n"
		faults, _ := check(t, map[string]string{test.file: text})
		prefix := test.file + ":4: imports " + test.imports + ": "
		if got := strings.Join(faults, "\n"); (got == "") != (test.want == "") ||
			got != "" && (!strings.HasPrefix(got, prefix) || !strings.Contains(got, test.want)) {
			t.Errorf("%s imports %s: got %q, want %q", test.file, test.imports, got, test.want)
		}
	}
}

func TestImportRulesHaveFixtures(t *testing.T) {
	for _, r := range limits {
		if strings.TrimSpace(r.why) == "" {
			t.Errorf("%s says no reason", r.dir)
		}
		dir := strings.TrimSuffix(r.dir, "/...")
		faults, _ := check(t, map[string]string{dir + "/a.go": fixture("import _ \"" + Module + "/elsewhere\"")})
		if len(faults) != 1 {
			t.Errorf("%s may import anything: %v", r.dir, faults)
		}
	}
	for _, g := range guards {
		target := strings.TrimSuffix(g.target, "/...")
		faults, _ := check(t, map[string]string{"elsewhere/a.go": fixture("import _ \"" + target + "\"")})
		if len(faults) != 1 {
			t.Errorf("anyone may import %s: %v", g.target, faults)
		}
	}
}

// fixture returns a file whose declarations begin on line 4.
func fixture(declarations string) string {
	return "// Package p is a fixture.\npackage p\n\n" + declarations + "\n"
}

func TestStyleRules(t *testing.T) {
	const unwrapped = "p/a.go:5: fmt.Errorf prints an error without wrapping it: use %w"
	const matched = "p/a.go:5: an error is told by its text: use errors.Is or errors.As"
	const compared = "p/a.go:5: an error is compared by its text: use errors.Is or errors.As"
	const wall, steps = "p/a.go:5: ", " is the wall clock, which steps: measure with time.Since of a kept time.Now(), " +
		"or list the file with the reason in archtest/clock.go"
	body := func(statement string) string {
		return fixture("func f(err, readErr error) any {\n\t" + statement + "\n}")
	}
	for _, test := range []struct {
		name, file, text, want string
	}{
		{"a comment on the package", "p/a.go", fixture(""), ""},
		{"none", "p/a.go", "package p\n", "p/a.go:1: package p has no package comment"},
		{"an empty one", "p/a.go", "//\npackage p\n", "p/a.go:2: package p has no package comment"},
		{"a directive in its place", "p/a.go", "//go:build linux\n\npackage p\n", "p/a.go:3: package p has no package comment"},
		{"a long function in a long file", "p/a.go", fixture("func f() {\n" + strings.Repeat("\t_ = 0\n", 1000) + "}"), ""},
		{"work left undone", "p/a.go", fixture("// " + unfinished[0] + "(me): more."),
			"p/a.go:4: " + unfinished[0] + ": finish it, or write an issue"},
		{"work left undone inside", "p/a_test.go", fixture("var x = 1 /* " + unfinished[1] + " */"),
			"p/a_test.go:4: " + unfinished[1] + ": finish it, or write an issue"},
		{"the same word in a text", "p/a.go", fixture("var x = \"" + unfinished[0] + "\""), ""},
		{"part of a word", "p/a.go", fixture("// MAS" + unfinished[0] + "N."), ""},
		{"an error with %w", "p/a.go", body(`return fmt.Errorf("read: %w", err)`), ""},
		{"two errors with %w", "p/a.go", body(`return fmt.Errorf("read: %w: %w", ErrX, err)`), ""},
		{"no error at all", "p/a.go", body(`return fmt.Errorf("read %d of %s", 1, merry)`), ""},
		{"an error with %v", "p/a.go", body(`return fmt.Errorf("read: %v", err)`), unwrapped},
		{"an error in a split format", "p/a.go", body(`return fmt.Errorf("read: "+"%s", readErr)`), unwrapped},
		{"one error of two with %w", "p/a.go", body(`return fmt.Errorf("%w: %v", p.ErrX, err)`), unwrapped},
		{"the text of an error", "p/a.go", body(`return fmt.Errorf("read: %s", err.Error())`), unwrapped},
		{"an error told by Contains", "p/a.go", body(`return strings.Contains(err.Error(), "eof")`), matched},
		{"an error told by HasPrefix", "p/a.go", body(`return strings.HasPrefix(err.Error(), "eof")`), matched},
		{"an error told by a switch", "p/a.go", body(`switch err.Error() {}`), matched},
		{"an error compared", "p/a.go", body(`return err.Error() == "eof"`), compared},
		{"an error compared the other way", "p/a.go", body(`return "eof" != err.Error()`), compared},
		{"a test of a message", "p/a_test.go", body(`return strings.Contains(err.Error(), "eof") && err.Error() != ""`), ""},
		{"a judge of messages", "internal/test/oracle/a.go", body(`return strings.Contains(err.Error(), "eof")`), ""},
		{"the wall clock as nanoseconds", "p/a.go", body(`return time.Now().UnixNano()`), wall + "(time.Time).UnixNano" + steps},
		{"the wall clock kept in an atomic", "p/a.go", body(`began.Store(t.UnixMilli())`), wall + "(time.Time).UnixMilli" + steps},
		{"a time of a number", "p/a.go", body(`return time.Since(time.Unix(0, began.Load()))`), wall + "time.Unix" + steps},
		{"a time without its monotonic reading", "p/a.go", body(`return time.Now().Round(0)`), wall + "(time.Time).Round" + steps},
		{"a time of another zone", "p/a.go", body(`return began.UTC()`), wall + "(time.Time).UTC" + steps},
		{"a duration", "p/a.go", body(`return time.Since(began).Round(time.Millisecond)`), ""},
		{"a panic that is logged with each request", "p/a.go", body(`return log.Error("panic", "stack", debug.Stack())`),
			"p/a.go:5: the stack of a panic goes through (*throttle.Log).Panic, which writes one line a minute"},
		{"a test that makes times", "p/a_test.go", body(`return time.Unix(0, 1)`), ""},
		{"generated code", "p/a.go", "// Code generated by x. DO NOT EDIT.\n\npackage p\n// " + unfinished[0] + "\n", ""},
		{"test data", "p/testdata/a.go", "package p\n", ""},
		{"a hidden directory", ".cache/a.go", "package p\n", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			faults, _ := check(t, map[string]string{test.file: test.text})
			if got := strings.Join(faults, "\n"); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

func TestWordingRules(t *testing.T) {
	const word = `p/a.go:4: write "reports whether", as Go's documentation does`
	wide := func(columns int) string { return "// " + strings.Repeat("x", columns-3) }
	for _, test := range []struct{ name, text, want string }{
		{"a comment of 100 columns", wide(100), ""},
		{"a table of 101 columns", strings.Replace(wide(98), "// ", "//\t", 1), ""},
		{"a comment of 101 columns", wide(101), "p/a.go:4: comment line of 101 columns: at most 100"},
		{"letters of several bytes", "// " + strings.Repeat("é", 97), ""},
		{"an indented comment", "func f() {\n\t" + wide(97) + "\n}", "p/a.go:5: comment line of 101 columns: at most 100"},
		{"a line of a longer comment", "/*\n" + wide(101) + "\n*/", "p/a.go:5: comment line of 101 columns: at most 100"},
		{"a comment behind code", "var x = 1 " + wide(101), ""},
		{"the same within a text", "const x = `\n" + wide(101) + "\n`", ""},
		{"a comment that tells", "// f tells " + "whether x holds.", word},
		{"a comment behind code that tells", "var x = 1 // tell " + "whether it is", word},
		{"a comment that reports", "// f reports whether x holds.", ""},
		{"a receiver by its initial", "func (l *lineQueue) f() {}", ""},
		{"a receiver by the initials of all words", "func (lq *lineQueue) f() {}", ""},
		{"another receiver", "func (q *lineQueue) f() {}", "p/a.go:4: receiver q of (*lineQueue).f: call it l"},
		{"a longer receiver", "func (lo Loop[K, V]) f() {}", "p/a.go:4: receiver lo of Loop.f: call it l"},
		{"a receiver without a name", "func (Loop) f() {}\nfunc (_ Loop) g() {}", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			faults, _ := check(t, map[string]string{"p/a.go": fixture(test.text)})
			if got := strings.Join(faults, "\n"); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

func TestCommandRule(t *testing.T) {
	for statement, unquoted := range map[string]bool{
		`return "run kamaitachi feed drop " + name`:                                  true,
		`return fmt.Sprintf("%s: run kamaitachi verify -db %[1]s", name)`:            true,
		`return fmt.Sprintf("kamaitachi check -table %q", shellword.Quote(name))`:    true,
		`return fmt.Errorf("wrong; chmod 600 '%s'", name)`:                           true,
		`return "ignore it with -ignore " + name`:                                    true,
		`c := "kamaitachi catalog set -title a.b"; c += " " + name; return c`:        true,
		`return "run kamaitachi feed drop " + shellword.Quote(name)`:                 false,
		`word := shellword.Quote(name); return "kamaitachi verify " + word`:          false,
		`return fmt.Sprintf("kamaitachi cluster up -nodes %d", len(name))`:           false,
		`return fmt.Sprintf("kamaitachi feed status lists the feeds; not %s", name)`: false,
		`return fmt.Errorf("-format %q: expected csv", name)`:                        false,
	} {
		faults, _ := check(t, map[string]string{"p/a.go": fixture("func f(name string) any {\n\t" + statement + "\n}")})
		if got := strings.Contains(strings.Join(faults, "\n"), "p/a.go:5: "); got != unquoted {
			t.Errorf("%s: %q", statement, faults)
		}
	}
}

func TestExceptionExcusesTheWordingOfOnePackage(t *testing.T) {
	wrong := fixture("// f tells " + "whether.\nfunc (q *lineQueue) f() {}")
	faults, unused := check(t, map[string]string{"p/a.go": wrong, "p/q/a.go": wrong, "r/a.go": fixture(""), "s/q/a.go": wrong},
		Exception{"p", "being reworded"}, Exception{"r", "being reworded"}, Exception{"s/...", "being reworded"})
	if len(faults) != 2 || !strings.HasPrefix(faults[0], "p/q/a.go:4: ") {
		t.Errorf("faults %q", faults)
	}
	if diff := cmp.Diff([]Exception{{"r", "being reworded"}}, unused); diff != "" {
		t.Error(diff)
	}
}

func TestUnplacedFindsPackagesWithoutALayer(t *testing.T) {
	sources, err := Read(fstest.MapFS{
		"server/a.go":           {Data: []byte(fixture(""))},
		"internal/net/new/a.go": {Data: []byte(fixture(""))},
		"internal/new/a.go":     {Data: []byte(fixture(""))},
		"internal/new/b.go":     {Data: []byte(fixture(""))},
	})
	if err != nil {
		t.Fatal(err)
	}
	want := []Fault{{"internal/new/a.go", 1, "package internal/new is in no layer: move it to a folder of archtest/layers.go"}}
	if diff := cmp.Diff(want, Unplaced(sources)); diff != "" {
		t.Error(diff)
	}
}

func TestPackageCommentServesItsTests(t *testing.T) {
	faults, _ := check(t, map[string]string{
		"p/doc.go":    fixture(""),
		"p/a.go":      "package p\n",
		"p/a_test.go": "package p_test\n",
		"q/a.go":      "package q\n",
		"q/b.go":      "package q\n",
	})
	if diff := cmp.Diff([]string{"q/a.go:1: package q has no package comment"}, faults); diff != "" {
		t.Error(diff)
	}
}

func TestReadIgnoresOtherModules(t *testing.T) {
	faults, _ := check(t, map[string]string{"p/doc.go": fixture(""), "tools/go.mod": "module x", "tools/a.go": "package x\n"})
	if len(faults) > 0 {
		t.Error(faults)
	}
}

func TestExceptionExcusesOnePlaceAndMustBeNeeded(t *testing.T) {
	wall := fixture("var now = time.Now().UnixNano()")
	files := map[string]string{"p/a.go": wall, "p/b.go": wall, "p/c.go": fixture("")}
	stale := Exception{"p/c.go", "it used to write a date"}
	faults, unused := check(t, files, Exception{"p/a.go", "it writes a date"}, stale)
	if len(faults) != 1 || !strings.HasPrefix(faults[0], "p/b.go:4: ") {
		t.Errorf("faults %q", faults)
	}
	if diff := cmp.Diff([]Exception{stale}, unused); diff != "" {
		t.Error(diff)
	}
}

func TestReadReportsFilesThatDoNotParse(t *testing.T) {
	if _, err := Read(fstest.MapFS{"p/a.go": {Data: []byte("package")}}); err == nil {
		t.Error("read it")
	}
}
