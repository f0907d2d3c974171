//go:build unix

package feeds_test

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Each directory in testdata/figures is a database on which the README's commands must give the
// true figures. It has these files:
//
//	schema.sql   creates and fills the tables
//	figures.sql  selects the subject, and then the true values of screenedFigures, for each stock that trades
//	answers.ini  has the answers that the feeder demands, one in each line; it is optional
//	changes.sql  runs while the feeder does, after which the figures are compared again; it is optional
const screenedFigures = "pe,market_cap,return_1y,dividend_yield,return_1d"

// maxMissingShare is the share of the true figures that a screen may lack.
const maxMissingShare = 0.005

func TestTheReadmeGivesTheTrueFigures(t *testing.T) {
	t.Parallel()
	dirs, err := filepath.Glob("testdata/figures/*")
	if err != nil || len(dirs) == 0 {
		t.Fatal("no schemas: ", err)
	}
	for _, dir := range dirs {
		t.Run(filepath.Base(dir), func(t *testing.T) { checkTrueFigures(t, dir) })
	}
}

func checkTrueFigures(t *testing.T, dir string) {
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
		return string(text)
	}
	w := postgres(t, read("schema.sql"))
	config := w.answeredProposal(regexp.MustCompile(`(?m)^[^;\n].*`).FindAllString(read("answers.ini"), -1))
	file := w.file(config)
	if out := w.run(0, words("feed -dry-run -config "+file), "\nready: "); regexp.MustCompile(`missing|different|not stored`).MatchString(out) {
		t.Errorf("the first dry run seems to find a fault:\n%s", out)
	}
	f := w.launch("-config", file)
	for _, name := range regexp.MustCompile(`(?m)^\[feed (.+)\]`).FindAllStringSubmatch(config, -1) {
		f.says(`"the table equals the source" feed=` + name[1] + " ")
	}
	out := w.run(0, words("catalog library all -apply"))
	t.Log(out)
	prices := regexp.MustCompile(`(?m)^(\S+) +return_1d `).FindStringSubmatch(out)
	if prices == nil {
		t.Fatal("the library has defined no returns")
	}
	for _, changes := range slices.Compact([]string{"", read("changes.sql")}) {
		if changes != "" {
			w.db.Exec(changes)
		}
		want := w.db.Exec(read("figures.sql"))
		w.eventually(func() error { return w.compareFigures(prices[1], want) })
	}
}

// compareFigures returns how a screen of all stocks differs from the true figures.
func (w *world) compareFigures(table string, want [][]string) error {
	out, err := w.command("screen", "-o", "csv", "-table", table, "-columns", screenedFigures, "-limit", "10000").Output()
	if err != nil {
		return err
	}
	rows, err := csv.NewReader(strings.NewReader(string(out))).ReadAll()
	if err != nil {
		return err
	}
	names, shown := strings.Split(screenedFigures, ","), map[string][]string{}
	for _, row := range rows[1:] {
		shown[row[0]] = row[len(row)-len(names):]
	}
	var wrong, missing []string
	for _, row := range want {
		got, found := shown[row[0]]
		if delete(shown, row[0]); !found {
			got = make([]string, len(names))
		}
		for i, name := range names {
			difference := fmt.Sprintf("%s of %s is %q, want %q", name, row[0], got[i], row[i+1])
			switch {
			case isSameFigure(got[i], row[i+1]):
			case got[i] == "":
				missing = append(missing, difference)
			default:
				wrong = append(wrong, difference)
			}
		}
	}
	for subject := range shown {
		wrong = append(wrong, subject+" does not trade")
	}
	if total := len(want) * len(names); len(wrong) > 0 || float64(len(missing)) > maxMissingShare*float64(total) {
		return fmt.Errorf("of %d figures, %d are wrong and %d are missing:\n%s", total, len(wrong), len(missing),
			strings.Join(slices.Concat(wrong[:min(len(wrong), 30)], missing[:min(len(missing), 30)]), "\n"))
	}
	w.Logf("%d stocks: no figure is wrong, and %d are missing", len(want), len(missing))
	return nil
}

func isSameFigure(got, want string) bool {
	x, errX := strconv.ParseFloat(got, 64)
	y, errY := strconv.ParseFloat(want, 64)
	return got == want || errX == nil && errY == nil && math.Abs(x-y) <= 1e-9+1e-6*math.Abs(y)
}
