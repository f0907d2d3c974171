package cli

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// loadRealistic imports the files of a realistic market into a new node.
func loadRealistic(t *testing.T, dir string) (importTarget, *server.Node) {
	t.Helper()
	target, n := nodeTarget(t, server.Options{})
	said := target.output("", 0, "", "catalog", "apply", filepath.Join(dir, "catalog.yaml"))
	said += target.output("", 0, "", "import", filepath.Join(dir, "companies.csv"))
	for _, table := range []string{"finance", "px", "fx"} {
		said += target.output("", 0, "", "import", "-table", table, filepath.Join(dir, table+".csv"))
	}
	if strings.Contains(said, "warning") {
		t.Errorf("the market loads with a warning:\n%s", said)
	}
	return target, n
}

func sameFigure(got, want float64) bool {
	return math.IsNaN(got) && math.IsNaN(want) || math.Abs(got-want) <= 1e-9*math.Abs(want)
}

// trueFigures returns the values of some expressions for a stock that is listed on a day.
func trueFigures(c *generator.Company, day int64, usd float64) map[string]float64 {
	bars, f := c.BarsUntil(day), c.FiguresOn(day)
	now := &bars[len(bars)-1]
	earlier, totalReturn := protocol.Missing, protocol.Missing
	if len(bars) > 70 {
		then := &bars[len(bars)-71]
		earlier, totalReturn = then.AdjustedClose(now), now.Close/then.TotalReturnClose(now)
	}
	return map[string]float64{
		"ago(close, 70d)": earlier, "product(close / (ago(close, 1d) - coalesce(dividend, 0)), 70d)": totalReturn,
		"ttm(finance.revenue)": f.Trailing.Revenue, "ttm(finance.profit)": f.Trailing.Profit, "pe": now.Close / f.Trailing.EPS,
		"growth": f.Trailing.Revenue/f.YearBefore.Revenue - 1, "cap_usd": now.Close * f.Shares * usd,
	}
}

func TestEngineGivesTheTrueFiguresOfTheRealisticMarket(t *testing.T) {
	market, err := generator.NewRealistic(generator.RealisticOptions{Subjects: 60, Days: 300, Quarters: 13, Seed: 7})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := market.WriteFiles(dir); err != nil {
		t.Fatal(err)
	}
	_, n := loadRealistic(t, dir)
	companies := slices.Collect(market.Companies())
	q := protocol.Screen{Table: "px", Topic: generator.ListedTopic, Limit: len(companies)}
	for of := range trueFigures(companies[0], market.LastDay(), 1) {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: fmt.Sprint("column", len(q.Columns)), Of: of})
	}
	present := map[string]int{}
	for i, day := range market.Days {
		want := map[string]map[string]float64{}
		for _, c := range companies {
			bars := c.BarsUntil(day)
			trades := len(bars) > 0 && day-bars[len(bars)-1].Day <= 14*protocol.SecondsPerDay // After a longer halt, it is overdue.
			if trades && (!c.Delisted.Given || day < c.Delisted.Seconds) {
				want[c.Key] = trueFigures(c, day, market.USD[c.Exchange.Currency][i])
			}
		}
		q.At = protocol.At(day)
		var r protocol.ScreenResult
		if err := n.Screen(t.Context(), &q, &r); err != nil || len(r.Rows) != len(want) {
			t.Fatalf("day %d has %d stocks, want %d: %v", i, len(r.Rows), len(want), err)
		}
		for j, column := range q.Columns {
			for row, got := range r.Columns[j].Numbers {
				if key := r.Rows[row].Subject; !sameFigure(got, want[key][column.Of]) {
					t.Fatalf("day %d: %s of %s is %v, want %v", i, column.Of, key, got, want[key][column.Of])
				}
				if !math.IsNaN(got) {
					present[column.Of]++
				}
			}
		}
	}
	for _, column := range q.Columns {
		if present[column.Of] < len(companies)*len(market.Days)/2 {
			t.Errorf("%s has only %d values", column.Of, present[column.Of])
		}
	}
}

// figuresByDay returns the numbers of a CSV by its first two columns.
func figuresByDay(t *testing.T, text string) map[[2]string][]float64 {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	all := map[[2]string][]float64{}
	for _, row := range rows[1:] {
		for _, cell := range row[2:] {
			v, err := strconv.ParseFloat(cmp.Or(cell, "NaN"), 64)
			if err != nil {
				t.Fatal(err)
			}
			all[[2]string(row)] = append(all[[2]string(row)], v)
		}
	}
	return all
}

func TestGeneratedTruthEqualsAPanel(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "market")
	if status, _, err := run(t, nil, "generate", "-realistic", dir, "-subjects", "20", "-to", "2025-06"); status != 0 {
		t.Fatal(err)
	}
	target, _ := loadRealistic(t, dir)
	truth, err := os.ReadFile(filepath.Join(dir, "truth.csv"))
	if err != nil {
		t.Fatal(err)
	}
	_, panel, said := run(t, nil, append([]string{"panel", "-table", "px", "-topic", "listed", "-from", "2024", "-fresh", "0d", "-columns",
		"a = ttm(finance.revenue), b = ttm(finance.profit), c = ttm(finance.eps), finance.shares"}, target.flags...)...)
	got, want := figuresByDay(t, panel), figuresByDay(t, string(truth))
	if len(got) != len(want) || want[[2]string{"us:S00001", "2025-06-30"}] == nil {
		t.Fatalf("the panel has %d rows, want %d up to the last day: %s", len(got), len(want), said)
	}
	for row, figures := range want {
		if !slices.EqualFunc(got[row], figures[2:], sameFigure) {
			t.Fatalf("%v: got %v, want %v", row, got[row], figures[2:])
		}
	}
	for flag, want := range map[string]string{"-seed=2": "already exists", "-daily": "exclude each other", "-indicators=2": "at least 6",
		"-days=-1": "days = -1", "-to=1950": "the year 1950", "-realistic=": "expected the directory"} {
		if status, _, err := run(t, nil, "generate", "-realistic", dir, flag); status == 0 || !strings.Contains(err, want) {
			t.Errorf("%s: status %d, %s", flag, status, err)
		}
	}
}
