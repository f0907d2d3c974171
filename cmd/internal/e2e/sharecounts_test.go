package e2e_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// The flag shares is read from a killed node's directory and from its backup.
func TestStoredShareCountsOpen(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "share-counts")
	killed, restored := start(t, unpack(t, formats, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(formats, "backup.kama"))
	for _, node := range []*process{killed, restored} {
		got := must(t, "screen", "-table", "px", "-columns", "c = ago(close, 1d), v = ago(volume, 1d)", "-o", "csv", "-addr", node.addrs["native"])
		if !strings.HasSuffix(got, ",50,20\n") {
			t.Errorf("the day before the split:\n%s", got)
		}
	}
}

// A cluster rejects the flag shares until its last old member is upgraded. Old clients then keep
// working, and leave the flag as it is.
func TestShareCountsWaitForTheUpgrade(t *testing.T) {
	if *oldProgram == "" {
		t.Skip("needs the program of an older version; run make upgrade")
	}
	t.Parallel()
	oldCommand := func(args ...string) (string, error) {
		ctx, cancel := context.WithTimeout(t.Context(), clustertest.Timeout)
		defer cancel()
		out, err := exec.CommandContext(ctx, *oldProgram, args...).CombinedOutput()
		return string(out), err
	}
	fixture := filepath.Join(formatsDir, "share-counts")
	if out, err := oldCommand("verify", "-db", unpack(t, fixture, "lone-killed")); err == nil || !strings.Contains(out, "use the version that wrote it") {
		t.Errorf("the old program on a store with the flag: %v\n%s", err, out)
	}
	c, old := startWithOldFollower(t)
	addr := c.Master().Native
	set := []string{"catalog", "set", "assets=shares", "-addr", addr}
	for _, args := range [][]string{set, {"restore", "-addr", addr, "-force", filepath.Join(fixture, "backup.kama")}} {
		if status, _, errs := run(t, args...); status != 1 || !strings.Contains(errs, "too old") || !strings.Contains(errs, "flag shares") {
			t.Errorf("%s: status %d: %s", args[0], status, errs)
		}
	}
	formulas := []string{"size = log(assets)", "paid = 2 * sum(dividend, last 1y)", "billions = assets / 1B"}
	if status, _, errs := run(t, "catalog", "define", "place = rank(assets)", "base = assets", "smooth = mean(base, 2q)", "-addr", addr); status == 0 {
		formulas = append(formulas, "places = sum(`1`.place, 2q)", "base = place")
	} else if !strings.Contains(errs, "a formula, a saved screen") { // release 0.1.0 accepts none
		t.Errorf("formulas of release 0.2.0: %s", errs)
	}
	for _, formula := range formulas {
		if status, _, errs := run(t, "catalog", "define", formula, "-addr", addr); status != 1 || !strings.Contains(errs, "log or last") {
			t.Errorf("%s: status %d: %s", formula, status, errs)
		}
	}
	save := []string{"catalog", "save", "large", "assets > $min", "-params", `{"min":1}`, "-addr", addr}
	if status, _, errs := run(t, save...); status != 1 || !strings.Contains(errs, "with parameters") {
		t.Errorf("a saved screen with parameters: status %d: %s", status, errs)
	}

	old.Stop()
	old.Program, old.Args = "", nil
	old.Start()
	c.AwaitReady()
	must(t, set...)
	must(t, save...)
	must(t, append([]string{"catalog", "define", "-addr", addr}, formulas...)...)
	for _, args := range [][]string{{"catalog", "set", "assets=flow"}, {"query", "tables"}} {
		if out, err := oldCommand(append(args, "-addr", addr)...); err != nil {
			t.Errorf("the old program, %v: %v\n%s", args, err, out)
		}
	}
	if got := must(t, "catalog", "list", "-o", "csv", "-addr", addr); !strings.Contains(got, ",everywhere,assets\n") {
		t.Errorf("after the old client's change:\n%s", got)
	}
}
