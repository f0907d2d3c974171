// Package catalog_test moves catalogs between real clusters.
package catalog_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// operator runs commands against one address.
type operator struct {
	t    *testing.T
	addr string
}

// run checks the exit status of a command, and that its output has a text.
func (o operator) run(command, input string, status int, want string) string {
	o.t.Helper()
	c := exec.CommandContext(o.t.Context(), clustertest.Program(o.t), append(strings.Fields(command), "-addr", o.addr)...)
	c.Stdin = strings.NewReader(input)
	out, _ := c.CombinedOutput()
	if c.ProcessState.ExitCode() != status || !strings.Contains(string(out), want) {
		o.t.Fatalf("%s of %q: exit status %d, want %d and %q:\n%s", command, input, c.ProcessState.ExitCode(), status, want, out)
	}
	return string(out)
}

func (o operator) dump() string { return o.run("catalog dump", "", 0, "tables:") }

func (o operator) has(want string) {
	o.t.Helper()
	if got := o.dump(); got != want {
		o.t.Fatalf("the catalog is\n%s\nwant\n%s", got, want)
	}
}

func standalone(t *testing.T, args ...string) (*clustertest.Node, operator) {
	c := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true, Args: args})
	c.StartAll()
	c.AwaitReady()
	return c.Nodes[0], operator{t, c.Nodes[0].Native}
}

const (
	apply       = "catalog apply - "
	load        = "import - -create -cadence day -table px"
	prices      = "subject,report_date,topics,close\nA,2023-01-02,listed,1\nA,2024-01-02,listed,21\nB,2024-01-02,listed,3\n"
	definitions = `tables:
  px:
    formulas:
      twice: close * 2
    screens:
      best: {where: twice > 10, topic: listed, columns: twice}
`
)

func TestADumpFillsAnEmptyCluster(t *testing.T) {
	t.Parallel()
	_, staging := standalone(t)
	_, production := standalone(t)
	staging.run(apply, "tables: {z: {}, finance: {series: none, indicators: {dividend: {title: '', per_share: false}}}}", 0, "applied")
	staging.run("catalog apply -yes ../../../../ingest/catalogfile/testdata/full.yaml", "", 0, "applied")
	dump := staging.dump()
	production.run(apply+"-yes", dump, 0, "applied")
	production.has(dump)
	production.run(apply+"-prune", dump, 0, "no changes")
	production.run("screen -saved movers", "", 1, "unknown")

	// Unchanged screens whose topic is still missing do not block other changes.
	production.run("import - -create -table z", "subject,report_date,x\nZ,2024-01-02,1\n", 0, "")
	production.run(apply, strings.Replace(dump, "keep: 10y", "keep: 11y", 1), 0, "0 added, 1 changed")
}

func TestApplyOnANode(t *testing.T) {
	t.Parallel()
	_, o := standalone(t)
	deploy(o)

	// A dry run knows the topics and tags that only dated versions have.
	o.run("import -", "subject,effective,topics,tag.sector\nA,2020-01-01,former,bank\nA,2021-01-01,listed,;\n", 0, "")
	for _, flags := range []string{"-dry-run", ""} {
		o.run(apply+flags, `tables: {px: {screens: {past: {topic: former, columns: tag("sector")}}}}`, 0, "+ screen px.past")
	}
}

func TestApplyThroughAGatewayToShards(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{Nodes: 2})
	c.Shard(2, natstest.Start(t, 1).URLs()[0])
	c.StartEtcd()
	c.StartAll()
	c.AwaitShards(1)
	o := operator{t, c.StartGateway().Native}
	deploy(o)
	before := o.dump()
	o.run(apply, definitions+"    placement: everywhere", 1, "cannot be changed back")
	for _, n := range c.Nodes {
		operator{t, n.Native}.has(before)
	}
	importDirectory(o)
}

// importDirectory gives a table on several shards the library's figures, and undoes the import of
// a directory into it.
func importDirectory(o operator) {
	const stocks = 12
	directory := func(rows string) string {
		dir := o.t.TempDir()
		for n := range stocks {
			if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("S%02d.csv", n)), []byte("date,close\n"+rows), 0o600); err != nil {
				o.t.Fatal(err)
			}
		}
		return dir
	}
	const load = "import -create -table bars -placement split -subject ={file} -date date "
	o.run(load+directory("2024-01-02,8\n2024-01-03,10\n"), "", 0, "12 files: import ")
	o.run("catalog library all -apply -adjusted -role close=bars.close", "", 0, "applied")
	hasReturn := func(want string) {
		o.t.Helper()
		if out := o.run("screen -table bars -o csv -limit 100 -columns return_1d", "", 0, ""); strings.Count(out, ","+want+"\n") != stocks {
			o.t.Fatalf("want the return %s for %d stocks:\n%s", want, stocks, out)
		}
	}
	hasReturn("0.25")
	out := o.run(load+directory("2024-01-03,16\n2024-01-04,24\n"), "", 0, "12 files: import ")
	hasReturn("0.5")
	_, id, _ := strings.Cut(out, "-undo ")
	o.run("import -yes -undo "+strings.Fields(id)[0], "", 0, "left 0 reports")
	hasReturn("0.25")
}

func deploy(o operator) {
	o.run(load, prices, 0, "")
	before := o.dump()
	for _, flags := range []string{"", "-dry-run"} {
		o.run(apply+flags, strings.Replace(definitions, "close", "clsoe", 1), 1, "line 4: formula px.twice")
		o.run(apply+flags, strings.Replace(definitions, "twice >", "twise >", 1), 1, `line 6: saved screen "best"`)
		o.run(apply+flags, strings.Replace(definitions, "listed", "lsted", 1), 1, `unknown topic "lsted"`)
	}
	o.run(apply+"-dry-run", definitions, 0, "+ formula px.twice\n    + expression: close * 2\n")
	o.run(apply, definitions+"    placement: split", 1, "-yes")
	o.has(before)
	o.run(apply+"-yes", definitions+"    placement: split", 0, "2 added, 1 changed")
	o.run("screen -saved best", "", 0, "42")
	o.run(apply, definitions+"    keep: 6m", 1, "drops 1 reports")
	o.run(apply+"-yes", definitions+"    keep: 6m", 0, "applied")
	o.run(apply, definitions+"    keep: 1y", 0, "applied")
	const moved = "tables: {finance: {screens: {best: {limit: 1}}}}"
	o.run(apply, moved, 0, "1 added, 0 changed, 1 removed")
	o.run(apply+"-prune", moved, 0, "-yes prunes them too\nno changes")
	o.run(apply+"-prune -dry-run", "tables: {px: {}}", 0, "- formula px.twice")
	o.run(apply+"-prune -yes", moved, 0, "- formula px.twice")
	o.run("screen -table px -columns close", "", 0, "21")
	o.run(apply, o.run("catalog library movers -adjusted", "", 0, "px.close"), 0, "applied: 2 added")
	o.run("screen -saved movers", "", 0, "return_1d")
}

func TestRolesAndTheAuditLog(t *testing.T) {
	t.Parallel()
	users, tokens := filepath.Join(t.TempDir(), "users"), map[string]string{}
	for name, flags := range map[string]string{"all": "read,write,admin", "deployer": "admin", "restricted": "read,write -tables finance"} {
		args := append(strings.Fields("user add -token -role "+flags), users, name)
		token, err := exec.CommandContext(t.Context(), clustertest.Program(t), args...).Output()
		if err != nil {
			t.Fatal(err)
		}
		tokens[name] = strings.TrimSpace(string(token))
	}
	n, _ := standalone(t, "-set", "auth.users_file="+users)
	as := func(name string) operator { return operator{t, "kama://" + tokens[name] + "@" + n.Native} }
	as("all").run(load, prices, 0, "")
	as("restricted").run(apply, definitions, 1, "requires the role admin")
	as("restricted").run(apply+"-dry-run", "tables: {finance: {keep: 5d}}", 0, "gets a shorter retention")
	as("deployer").run(apply+"-dry-run", definitions, 0, "were not checked")
	long := "close * 2" + strings.Repeat(" + 0", 30)
	as("deployer").run(apply, strings.Replace(definitions, "close * 2", long, 1), 0, "applied")
	if dump := as("restricted").dump(); strings.Contains(dump, "twice") {
		t.Errorf("a restricted user sees %s", dump)
	}
	as("restricted").run("catalog library rsi", "", 1, "rsi: needs close")
	as("deployer").run("catalog library rsi", "", 0, "chosen by their names alone")
	as("deployer").run("catalog library rsi -apply", "", 0, "not all figures can be shown")
	n.Stop()
	if log, _ := n.SaidSince(0); strings.Count(log, long) != 1 || strings.Count(log, "twice > 10") != 1 {
		t.Errorf("the audit log must have each expression once:\n%s", log)
	}
}

func TestV2AcceptsTheListOfAnotherCluster(t *testing.T) {
	t.Parallel()
	from, staging := standalone(t)
	to, production := standalone(t)
	staging.run(apply, "tables: {a.b: {indicators: {x: {}}}, c: {splits: a.b.x, formulas: {f: '`4`.x'}}}", 0, "applied")
	production.run(apply, "tables: {c: {}}", 0, "applied")
	var list struct{ Data json.RawMessage }
	if _, body := from.Get("/api/v2/tables"); json.Unmarshal([]byte(body), &list) != nil {
		t.Fatal(body)
	}
	if status, body := to.Post("/api/v2/tables", string(list.Data)); status != http.StatusOK {
		t.Fatal(body)
	}
	production.has(staging.dump())
}
