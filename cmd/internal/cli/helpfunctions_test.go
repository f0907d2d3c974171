package cli

import (
	"encoding/csv"
	"errors"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/functionhelp"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

func TestHelpListsAllFunctions(t *testing.T) {
	status, out, err := run(t, nil, "help", "functions")
	if status != 0 || err != "" {
		t.Fatalf("status %d, %q", status, err)
	}
	for _, f := range syntax.Functions() {
		if !strings.Contains(out, "\n  "+f.Example+"  ") {
			t.Errorf("help functions lacks %s", f.Example)
		}
	}
}

func TestHelpExplainsAFunction(t *testing.T) {
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{"help ttm", 0, "ttm(indicator), a function over time\n\nThe result is the sum over the trailing twelve months."},
		{"help TTM", 0, "\nSee docs/reference/expressions.md#fiscal-years.\n"},
		{"help ttm()", 0, "ttm(indicator)"},
		{"help functions ttm(revenue)", 0, "ttm(indicator)"},
		{"help min", 0, "min(x, 8q), a function over a window"},
		{"help min", 0, "min(x), a universe function"},
		{"help min", 0, "min(a, b, ...), a scalar function"},
		{"help zscroe", 2, `unknown command "zscroe"; did you mean "zscore"?`},
		{"help functions screen", 2, `unknown function "screen"`},
		{"help", 0, "kamaitachi help functions"},
		{"help screen", 0, "kamaitachi help functions"},
		{"__complete help fun", 0, "\nfunctions\n"},
		{"__complete help tt", 0, "\nttm\n"},
		{"__complete help functions tt", 0, "\nttm\n"},
	} {
		status, out, err := run(t, nil, strings.Fields(c.args)...)
		if status != c.status || !strings.Contains(out+err, c.want) {
			t.Errorf("%s: status %d, %q, %q; want %d, %q", c.args, status, out, err, c.status, c.want)
		}
	}
}

// functionExample captures the data that an example of a function names, and its arguments.
var functionExample = regexp.MustCompile(`(?m)^  # This needs (the sample|the realistic market) .*\n  kamaitachi (.*)$`)

func TestHelpExamplesOfFunctionsRun(t *testing.T) {
	addresses := map[string]string{"the sample": serveSample(t), "the realistic market": serveRealistic(t)}
	examples := 0
	for _, name := range functionhelp.Glossary().Terms {
		_, help, _ := run(t, nil, "help", "functions", name)
		for _, example := range functionExample.FindAllStringSubmatch(help, -1) {
			examples++
			args := append(exampleArgs(example[2]), "-o", "csv", "-addr", addresses[example[1]])
			status, out, said := run(t, nil, args...)
			rows, err := csv.NewReader(strings.NewReader(out)).ReadAll()
			if status != 0 || err != nil || len(rows) < 2 || doubtful.MatchString(said) {
				t.Errorf("%s: status %d, %v\n%s%s", example[2], status, err, out, said)
			} else if !slices.ContainsFunc(rows[1:], func(row []string) bool { return row[len(row)-1] != "" }) {
				t.Errorf("%s: the function has no value\n%s", example[2], out)
			}
		}
	}
	if examples < len(syntax.Functions()) {
		t.Errorf("ran %d examples for %d functions", examples, len(syntax.Functions()))
	}
}

// serveSample starts a node with the bundled filings, and returns its address.
func serveSample(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	to, err := destination.OpenLocal(dir, false)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(importBundled(t.Context(), to, io.Discard), to.Close()); err != nil {
		t.Fatal(err)
	}
	return serveCopy(t, dir)
}

// serveRealistic starts a node with the market of docs/guides/markets.md, and returns its address.
func serveRealistic(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "market")
	if status, _, err := run(t, nil, "generate", "-realistic", dir, "-subjects", "100"); status != 0 {
		t.Fatal(err)
	}
	_, n := loadRealistic(t, dir)
	return n.Addr().String()
}
