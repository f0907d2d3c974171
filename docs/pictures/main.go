// Pictures generates the cluster diagram, and everything in the documents that comes from the
// reports in docs/benchmarks: the tables of bench/RESULTS.md, the chart and the tables of
// docs/benchmarks.md and the READMEs, and the figures of docs/operate/sizing.md.
//
//	go run ./docs/pictures	(or make pictures; make bench-all does it too)
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"

	"github.com/kamaitachi/kamaitachi/bench/compare"
	"github.com/kamaitachi/kamaitachi/internal/base/docsection"
)

const (
	benchmarksPage = "docs/benchmarks.md"
	resultsPage    = "bench/RESULTS.md"
	sizingPage     = "docs/operate/sizing.md"
)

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
	run, err := loadRun(repository)
	if err != nil {
		return nil, err
	}
	losses, err := otherLosses(run)
	if err != nil {
		return nil, err
	}
	bars, err := chartBars(run, losses)
	if err != nil {
		return nil, err
	}
	files = map[string]string{"docs/pictures/speed.svg": speed(bars)}
	for lang, suffix := range fileSuffixes {
		files["docs/pictures/cluster"+suffix+".svg"] = cluster(language(lang))
	}
	pages, err := pageSections(run, losses)
	if err != nil {
		return nil, err
	}
	for path, generated := range pages {
		page, err := fs.ReadFile(repository, path)
		if err != nil {
			return nil, err
		}
		if files[path], err = generated.Splice(string(page), "make pictures"); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return files, nil
}

// pageSections returns the generated sections of each page, by its path.
func pageSections(run *compare.Report, losses []comparison) (map[string]docsection.Sections, error) {
	errs := []error{checkPeersAreShown(run)}
	check := func(text string, err error) string {
		errs = append(errs, err)
		return text
	}
	pages := map[string]docsection.Sections{
		sizingPage:  {"screeners": check(screenerTable(run))},
		resultsPage: {"events": eventTable(run.Contests)},
		benchmarksPage: {
			"run":       describeRun(run),
			"headlines": check(headlineTable(run, english)),
			"losses":    lossTable(losses),
			"databases": check(databaseTable(run.Contests)),
		},
	}
	for name, table := range pageTables {
		pages[resultsPage][name] = check(resultTable(run.Contests, table))
	}
	for _, lang := range []language{english, chinese} {
		pages["README"+fileSuffixes[lang]+".md"] = docsection.Sections{
			"headlines": check(headlineTable(run, lang)) + lossSentence(losses, lang),
			"ranking":   check(rankingSentence(run.Contests, lang)),
			"scenarios": check(scenarioTable(run.Contests, lang)),
		}
	}
	return pages, errors.Join(errs...)
}
