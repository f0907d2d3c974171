// Pictures generates the cluster diagram, and everything in the documents that comes from
// the reports docs/benchmarks*.json: the chart and tables of docs/benchmarks.md,
// and the headlines of the READMEs.
//
//	go run ./docs/pictures	(or make pictures; make bench does it too)
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench/compare"
)

const (
	standardReport = "docs/benchmarks.json"
	largeReport    = "docs/benchmarks-large.json"
	tradingReport  = "docs/benchmarks-trading.json"
	steadyReport   = "docs/benchmarks-steady.json"
	researchReport = "docs/benchmarks-research.json"
	pastReport     = "docs/benchmarks-past.json"
	// appReport is the only report that may be absent. The page then says so.
	appReport      = "docs/benchmarks-application.json"
	benchmarksPage = "docs/benchmarks.md"
)

var reportPaths = []string{standardReport, largeReport, tradingReport, steadyReport, researchReport, pastReport}

func main() {
	files, err := generate(os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			log.Fatal(err)
		}
	}
}

// generate returns the contents of all generated files by their paths in the repository.
func generate(repository fs.FS) (files map[string]string, err error) {
	reports := map[string]*compare.Report{}
	var all results
	for _, path := range reportPaths {
		if reports[path], err = loadReport(repository, path); err != nil {
			return nil, err
		}
	}
	for _, path := range reportPaths {
		if path != pastReport {
			moveShared(reports[pastReport], reports[path])
		}
		all = append(all, reports[path].Contests...)
	}
	if reports[appReport], err = loadReport(repository, appReport); err == nil {
		all = append(all, reports[appReport].Contests...)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	files = map[string]string{}
	for suffix, words := range languages {
		files["docs/pictures/cluster"+suffix+".svg"] = cluster(words)
	}
	if files["docs/pictures/speed.svg"], err = speed(all); err != nil {
		return nil, err
	}
	pages := map[string]sections{}
	if pages[benchmarksPage], err = benchmarkSections(reports); err != nil {
		return nil, err
	}
	for path, lang := range map[string]language{"README.md": english, "README.zh.md": chinese} {
		table, tableErr := headlineTable(reports[standardReport], lang)
		list, listErr := losses(all, lang)
		if err := errors.Join(tableErr, listErr); err != nil {
			return nil, err
		}
		pages[path] = sections{"headlines": table + list}
	}
	for path, generated := range pages {
		page, err := fs.ReadFile(repository, path)
		if err != nil {
			return nil, err
		}
		if files[path], err = generated.splice(string(page)); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return files, nil
}

// sections are the generated texts of a Markdown page, by the names of their markers.
type sections map[string]string

// splice replaces the text between the comments "begin NAME" and "end NAME" for each section.
func (s sections) splice(page string) (string, error) {
	for name, text := range s {
		begin, end := "<!-- begin "+name+": make pictures -->\n", "<!-- end "+name+" -->"
		before, rest, _ := strings.Cut(page, begin)
		_, after, found := strings.Cut(rest, end)
		if !found {
			return "", fmt.Errorf("the markers %q and %q are missing", begin, end)
		}
		page = before + begin + "\n" + text + "\n" + end + after
	}
	return page, nil
}

// benchmarkSections returns the tables of benchmarksPage.
func benchmarkSections(reports map[string]*compare.Report) (sections, error) {
	var errs []error
	check := func(text string, err error) string {
		errs = append(errs, err)
		return text
	}
	standard, large, trading, research := reports[standardReport], reports[largeReport], reports[tradingReport], reports[researchReport]
	past := reports[pastReport]
	sharded, unsharded := bySharding(large.Contests)
	s := sections{
		"table":     check(resultTable(standard, standard.Contests)) + peers(standard),
		"databases": check(databaseTable(standard.Contests)),
		"rates":     check(latencyTable(standard.Contests)),
		"trading":   check(resultTable(trading, trading.Contests)) + peers(trading),
		"events":    eventTable(trading.Contests),
		"steady":    check(steadyTable(reports[steadyReport])),
		"research":  check(resultTable(research, research.Contests)) + peers(research),
		"past":      check(resultTable(past, past.Contests)) + peers(past),
		"large":     check(resultTable(large, unsharded)) + peers(large),
		"shards":    check(resultTable(large, sharded)),
	}
	s["application"] = "These rows are not measured. `make bench-application` fills in this table.\n"
	if app := reports[appReport]; app != nil {
		s["application"] = check(resultTable(app, app.Contests)) + peers(app)
	}
	return s, errors.Join(errs...)
}

// bySharding separates the benchmarks that run on shards from the others.
func bySharding(all results) (sharded, unsharded results) {
	for _, b := range all {
		if strings.HasPrefix(b.ID, "split-") || strings.HasSuffix(b.ID, "-jetstream") {
			sharded = append(sharded, b)
		} else {
			unsharded = append(unsharded, b)
		}
	}
	return sharded, unsharded
}
