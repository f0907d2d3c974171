package cli

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// openFounder opens a cluster of one node with one report, and returns its port. With secure it
// speaks TLS, and the environment names its authority.
func openFounder(t *testing.T, secure bool) (port string) {
	t.Helper()
	o := server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler),
		Catalog: []protocol.Table{{Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "profit"}}}},
		Cluster: &server.Cluster{RaftOptions: replica.RaftOptions{Listen: "127.0.0.1:0", Bootstrap: true, Expect: 1}}}
	if secure {
		dir := t.TempDir()
		mustRun(t, "cert", "-dir", dir, "node")
		ca := filepath.Join(dir, certs.AuthorityCert)
		var err error
		if o.TLS, err = certs.Open(certs.Options{Files: certs.Files{CA: ca, Cert: filepath.Join(dir, "node.pem"), Key: filepath.Join(dir, "node.key")}}); err != nil {
			t.Fatal(err)
		}
		t.Setenv(certs.CAVariable, ca)
	}
	n, err := server.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	wait.Until(t, "the node is ready", n.Ready)
	report := protocol.Report{Subject: "a:1", ReportDate: 1703980800, Values: []float64{7}}
	if _, err := n.Put(t.Context(), &protocol.Put{Table: "finance", IDs: []string{"profit"}, Reports: []protocol.Report{report}}); err != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(n.Addr().String(), "127.0.0.1:")
}

// mustRun runs a command that must succeed, and returns its standard output.
func mustRun(t *testing.T, args ...string) string {
	t.Helper()
	status, out, err := run(t, nil, args...)
	if status != 0 {
		t.Fatalf("%q: status %d: %s%s", args, status, out, err)
	}
	return out
}

// spellings returns the ways to write the address of a node on this machine.
func spellings(port string, secure bool) []string {
	scheme := map[bool]string{false: "kama://", true: "kamas://"}[secure]
	return []string{"127.0.0.1:" + port, "localhost:" + port, scheme + "127.0.0.1:" + port, scheme + "localhost:" + port}
}

// addressed has a command line for each command with -addr, and what it prints once it has reached
// the node. DIR is a directory with rows.csv and old.kama.
var addressed = []struct {
	command, args string
	status        int
	want          string
}{
	{"backup", "DIR/new.kama", 0, "backup of cluster"},
	{"restore", "DIR/old.kama", 1, "which a restore would replace"},
	{"export", "", 0, "a:1"},
	{"check", "-table finance", 0, ""},
	{"import", "DIR/rows.csv -dry-run", 0, "rows.csv"},
	{"repair-dates", "-market-zone Asia/Shanghai -dry-run", 0, "would move 0 reports"},
	{"delete", "-table finance -all -dry-run", 0, "1 report"},
	{"subject rename", "a:1 a:2 -dry-run", 0, "1 report"},
	{"catalog set", "-table finance profit=flow", 0, ""},
	{"catalog list", "", 0, "finance"},
	{"catalog define", "twice=2*profit", 0, "finance.twice"},
	{"catalog formulas", "", 0, "twice"},
	{"catalog save", "gains profit>0", 0, "gains"},
	{"catalog screens", "", 0, "gains"},
	{"catalog show", "gains", 0, "profit>0"},
	{"catalog dump", "", 0, "gains"},
	{"catalog apply", "DIR/catalog.yaml", 0, "no changes"},
	{"catalog library", "margins", 0, "ttm(profit)"},
	{"catalog delete", "-screen none", 1, "unknown saved screen"},
	{"query tables", "", 0, "finance"},
	{"screen", "profit>0 -at 2023-12-31", 0, "a:1"},
	{"explain", "a:1 profit>0 -at 2023-12-31", 0, "profit"},
	{"groups", "-by category -columns n=count() -at 2023-12-31", 0, ""},
	{"backtest", "-price profit -at 2023-12..2024-01 -known-at at", 0, "portfolio"},
	{"panel", "-columns profit", 0, "subject,date,profit"},
	{"watch", "-table none", 1, `unknown table "none"`},
	{"feed status", "", 0, "lag_seconds"},
	{"feed verify", "none", 1, `"none"`},
	{"feed unhide", "none", 1, `"none"`},
	{"feed resume", "none", 1, `"none"`},
	{"feed drop", "none", 1, `"none"`},
	{"shell", "", 0, ""},
	{"status", "-timeout 1m", 0, "master"},
	{"top", "-once -interval 100ms -timeout 1m", 0, "master"},
	{"cancel", "none -timeout 1m", 1, "may have ended"},
	{"member list", "-timeout 1m", 0, "voter"},
	{"member remove", "00000000000000000000000000000000 -timeout 1m", 1, "00000000000000000000000000000000"},
}

func TestCommandsTakeEverySpellingOfAnAddress(t *testing.T) {
	for _, secure := range []bool{false, true} {
		t.Run(fmt.Sprint("tls=", secure), func(t *testing.T) {
			port, dir := openFounder(t, secure), t.TempDir()
			forms := spellings(port, secure)
			mustRun(t, "backup", "-addr", forms[2], filepath.Join(dir, "old.kama"))
			mustRun(t, "export", "-addr", forms[2], filepath.Join(dir, "rows.csv"))
			if err := os.WriteFile(filepath.Join(dir, "catalog.yaml"), []byte("tables: {finance: {}}"), 0o600); err != nil {
				t.Fatal(err)
			}
			for _, addr := range append(forms, forms[0]+", "+forms[3]) {
				for _, c := range addressed {
					args := strings.Fields(c.command + " " + strings.ReplaceAll(c.args, "DIR", dir))
					for _, env := range [][]string{nil, {addrVariable + "=" + addr}} {
						line := args
						if env == nil {
							line = slices.Concat(args, []string{"-addr", addr})
						}
						if status, out, err := run(t, env, line...); status != c.status || !strings.Contains(out+err, c.want) {
							t.Errorf("%q %q: status %d, want %d and %q: %s%s", env, line, status, c.status, c.want, out, err)
						}
						if err := os.RemoveAll(filepath.Join(dir, "new.kama")); err != nil {
							t.Fatal(err)
						}
					}
				}
			}
		})
	}
}

// A new command with -addr must join the table above.
func TestEveryCommandWithAnAddressIsTested(t *testing.T) {
	// Queries share their flags, and forget-cluster shares those of status. bench is tested below,
	// and feed connects as its subcommands do.
	known := []string{"query", "bench", "feed", "member forget-cluster"}
	for _, c := range addressed {
		known = append(known, c.command)
	}
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		name := strings.TrimPrefix(c.CommandPath(), "kamaitachi ")
		if c.Flags().Lookup("addr") != nil && !slices.ContainsFunc(known, func(k string) bool { return strings.HasPrefix(name, k) }) {
			t.Errorf("%s takes -addr and is not in the table addressed", name)
		}
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	visit(Root(Streams{}))
}

func TestBenchTakesEverySpellingOfAnAddress(t *testing.T) {
	for _, secure := range []bool{false, true} {
		t.Run(fmt.Sprint("tls=", secure), func(t *testing.T) {
			forms := spellings(openFounder(t, secure), secure)
			if secure {
				forms = forms[2:] // the scheme alone chooses the protocol of a load
			}
			for _, addr := range append(forms, strings.Join(forms, ",")) {
				mustRun(t, "bench", "-addr", addr, "-scenario", "1", "-requests", "8", "-conns", "4", "-quiet")
			}
		})
	}
}

func TestRestoreOverDataNeedsAnExplicitAddress(t *testing.T) {
	addr := "kamas://localhost:" + openFounder(t, true)
	path, ca := filepath.Join(t.TempDir(), "b.kama"), os.Getenv(certs.CAVariable)
	mustRun(t, "backup", "-addr", addr, path)
	if status, _, err := run(t, []string{addrVariable + "=" + addr}, "restore", "-force", path); status != 2 || !strings.Contains(err, "-db or -addr") {
		t.Errorf("status %d: %s", status, err)
	}
	t.Setenv(certs.CAVariable, "")
	mustRun(t, "restore", "-force", "-addr", addr, "-ca", ca, path)
}

func TestViaTakesEverySpellingOfAnAddress(t *testing.T) {
	for _, secure := range []bool{false, true} {
		t.Run(fmt.Sprint("tls=", secure), func(t *testing.T) {
			port := openFounder(t, secure)
			forms := spellings(port, secure)
			for _, given := range forms {
				c, err := client.Connect(t.Context(), client.Options{Addresses: []string{given}})
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				for _, via := range append(forms, "LocalHost:"+port, "kama://alice:secret@localhost:"+port) {
					if _, err := c.Backup(t.Context(), &bytes.Buffer{}, nil, client.Via(via)); err != nil {
						t.Errorf("a client of %s, via %s: %v", given, via, err)
					}
				}
				for _, other := range []string{"kama://alice:secret@127.0.0.2:" + port, "localhost:1", "kama://", "http://localhost:" + port} {
					if _, err := c.Stats(t.Context(), client.Via(other)); !errors.Is(err, client.ErrUnreachable) || strings.Contains(err.Error(), "secret") {
						t.Errorf("a client of %s, via %s: %v", given, other, err)
					}
				}
			}
		})
	}
}
