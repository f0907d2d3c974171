package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

var printedRemedy = regexp.MustCompile(`(?m)warning: .* run(?: \(.*\))?: (kamaitachi .*)$`)

// remedy runs the commands of the warnings in an output, of which there must be count.
func (i importTarget) remedy(said string, count int) {
	i.t.Helper()
	found := printedRemedy.FindAllStringSubmatch(said, -1)
	if len(found) != count {
		i.t.Fatalf("want %d remedies in:\n%s", count, said)
	}
	for _, m := range found {
		for line := range strings.SplitSeq(m[1], " && ") {
			if out := i.output("", 0, "", append(shellWords(line)[1:], "-yes")...); strings.Contains(out, "warning") {
				i.t.Errorf("%s: %s", line, out)
			}
		}
	}
}

func (i importTarget) claimsHold(tables ...string) {
	i.t.Helper()
	for _, table := range tables {
		i.output("", 0, "no findings", "check", "-table", table, "-rules", strings.Join(check.ClaimRules, ","))
	}
}

// marketNode is a node with a realistic market.
type marketNode struct {
	importTarget
	node      *server.Node
	dir       string
	companies []*generator.Company
	last      int64
}

func openMarketNode(t *testing.T, o generator.RealisticOptions) *marketNode {
	t.Helper()
	market, err := generator.NewRealistic(o)
	if err != nil {
		t.Fatal(err)
	}
	m := &marketNode{dir: t.TempDir(), companies: slices.Collect(market.Companies()), last: market.LastDay()}
	if err := market.WriteFiles(m.dir); err != nil {
		t.Fatal(err)
	}
	m.importTarget, m.node = loadRealistic(t, m.dir)
	return m
}

// errors counts the companies for which an expression differs from the truth.
func (m *marketNode) errors(table, of string, truth func(*generator.Company) float64) (n int) {
	m.t.Helper()
	for _, c := range m.companies {
		q := protocol.Screen{Table: table, Subjects: []string{c.Key}, At: protocol.At(m.last), KnownAt: protocol.At(m.last),
			Columns: []protocol.ScreenColumn{{As: "x", Of: of}}}
		var r protocol.ScreenResult
		if err := m.node.Screen(m.t.Context(), &q, &r); err != nil {
			m.t.Fatal(err)
		}
		if len(r.Rows) > 0 && !sameFigure(r.Columns[0].Numbers[0], truth(c)) {
			n++
		}
	}
	return n
}

// corrects checks that an expression is wrong, that check finds the cause, and that the remedies
// in an output make it right.
func (m *marketNode) corrects(said string, remedies int, rule, table, of string, truth func(*generator.Company) float64) {
	m.t.Helper()
	if m.errors(table, of, truth) == 0 {
		m.t.Errorf("%s: the wrong claim does not affect %s", rule, of)
	}
	m.output("", 1, ","+rule+",", "check", "-table", table, "-rules", rule, "-o", "csv")
	m.remedy(said, remedies)
	if n := m.errors(table, of, truth); n > 0 {
		m.t.Errorf("%s: after the remedy, %s is wrong for %d companies", rule, of, n)
	}
	m.claimsHold(table)
}

// importBars imports a row for each bar, given the company's last bar.
func (m *marketNode) importBars(column string, row func(b, last *generator.Bar) (date int64, value any), flags ...string) string {
	m.t.Helper()
	var text strings.Builder
	fmt.Fprintln(&text, "subject,report_date,"+column)
	for _, c := range m.companies {
		for i := range c.Bars {
			if date, value := row(&c.Bars[i], &c.Bars[len(c.Bars)-1]); value != nil {
				fmt.Fprintf(&text, "%s,%s,%v\n", c.Key, times.Format(date), value)
			}
		}
	}
	return m.output(text.String(), 0, "", append([]string{"import", "-", "-table", "px", "-create"}, flags...)...)
}

func TestRemediesGiveTheTruePricesOfTheRealisticMarket(t *testing.T) {
	m := openMarketNode(t, generator.RealisticOptions{Subjects: 20, Seed: 1})
	const of = "close / ago(close, 200d)"
	truth := func(c *generator.Company) float64 {
		if n := len(c.Bars); n > 200 {
			return c.Bars[n-1].Close / c.Bars[n-201].AdjustedClose(&c.Bars[n-1])
		}
		return protocol.Missing
	}
	// The import corrects the flag of the close itself, in both directions.
	isTrue := func(said, change string) {
		t.Helper()
		if n := m.errors("px", of, truth); n > 0 || !strings.Contains(said, change) {
			t.Errorf("%s is wrong for %d companies, or the import has not set %s:\n%s", of, n, change, said)
		}
		m.claimsHold("px")
	}
	said := m.importBars("close", func(b, last *generator.Bar) (int64, any) { return b.Day, b.AdjustedClose(last) })
	isTrue(said, "close=not_per_share")
	isTrue(m.output("", 0, "", "import", "-table", "px", filepath.Join(m.dir, "px.csv")), "close=per_share")
	said = m.output("", 0, "is not per_share", "catalog", "set", "-table", "px", "close=not_per_share")
	m.corrects(said, 1, check.RuleAdjusted, "px", of, truth)

	// An import stores an empty row only in place of a stored report.
	for _, value := range []string{"1", ""} {
		said = m.importBars("close", func(b, _ *generator.Bar) (int64, any) {
			if b.Day/protocol.SecondsPerDay%28 == 1 { // a Friday
				return b.Day + protocol.SecondsPerDay, value
			}
			return 0, nil
		}, "-replace")
	}
	m.corrects(said, 1, check.RuleEmpty, "px", of, truth)
	said = m.importBars("close", func(b, last *generator.Bar) (int64, any) {
		if b == last {
			return b.Day + 52_267, b.Open
		}
		return 0, nil
	})
	m.last += protocol.SecondsPerDay - 1
	m.corrects(said, 1, check.RuleSameDay, "px", of, truth)

	said = m.importBars("split", func(b, _ *generator.Bar) (int64, any) { return b.Day, b.SplitFactor })
	if !strings.Contains(said, "from close * split,") {
		t.Error(said)
	}
	m.corrects(said, 1, check.RuleFactor, "px", "close * split / ago(close * split, 200d)", truth)
	m.claimsHold("finance")
	m.remedy(m.importBars("divisor", func(b, last *generator.Bar) (int64, any) { return b.Day, last.SplitFactor / b.SplitFactor }), 0)
	said = m.output("", 0, "from close / divisor,", "catalog", "set", "-table", "px", "-splits", "px.divisor")
	m.corrects(said, 1, check.RuleFactor, "px", "close / divisor / ago(close / divisor, 200d)", truth)
}

func TestRemediesGiveTheTrueTrailingFiguresOfTheRealisticMarket(t *testing.T) {
	m := openMarketNode(t, generator.RealisticOptions{Subjects: 20, Seed: 2})
	const of = "ttm(revenue) + ttm(profit) * ttm(eps)"
	truth := func(c *generator.Company) float64 {
		f := c.FiguresOn(m.last).Trailing
		return f.Revenue + f.Profit*f.EPS
	}
	catalog, err := os.ReadFile(filepath.Join(m.dir, "catalog.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	wrong := strings.ReplaceAll(string(catalog), "ytd", "flow")
	m.remedy(m.output(wrong, 0, "dry run", "catalog", "apply", "-", "-dry-run"), 0)
	m.corrects(m.output(wrong, 0, "applied", "catalog", "apply", "-"), 3, check.RuleKind, "finance", of, truth)

	var quarters strings.Builder
	quarters.WriteString("subject,report_date,declare_date,revenue,profit\n")
	for _, c := range m.companies {
		latest := map[[2]int]generator.Flows{}
		for _, s := range c.Statements {
			latest[[2]int{s.Year, s.Quarter}] = s.Flows
			if before, ok := latest[[2]int{s.Year, s.Quarter - 1}]; ok || s.Quarter == 1 {
				fmt.Fprintf(&quarters, "%s,%s,%s,%v,%v\n", c.Key, times.Format(s.End), times.Format(s.Declared), s.Revenue-before.Revenue, s.Profit-before.Profit)
			}
		}
	}
	said := m.output(quarters.String(), 0, "does not accumulate", "import", "-", "-table", "finance")
	m.corrects(said, 2, check.RuleKind, "finance", of, truth)
}

func TestARightCatalogRaisesNoWarning(t *testing.T) {
	for seed, subjects := range []int{1, 3, 30} {
		openMarketNode(t, generator.RealisticOptions{Subjects: subjects, Seed: uint64(seed + 3)}).claimsHold("finance", "px", "fx")
	}
}
