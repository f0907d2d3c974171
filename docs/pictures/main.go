// Pictures generates the cluster diagram, and everything in the documents that comes from
// the reports in docs/benchmarks: the chart and tables of docs/benchmarks.md,
// the headlines of the READMEs, and the figures of docs/operate/sizing.md.
//
//	go run ./docs/pictures	(or make pictures; make bench-all does it too)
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

const benchmarksPage = "docs/benchmarks.md"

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
	day, err := loadOwnRun(repository, dayReport)
	if err != nil {
		return nil, err
	}
	run.Contests = append(run.Contests, day.Contests...)
	all := results(run.Contests)
	files = map[string]string{}
	for suffix, words := range languages {
		files["docs/pictures/cluster"+suffix+".svg"] = cluster(words)
	}
	if files["docs/pictures/speed.svg"], err = speed(all); err != nil {
		return nil, err
	}
	pages := map[string]sections{sizingPage: {}}
	if pages[benchmarksPage], err = benchmarkSections(run); err != nil {
		return nil, err
	}
	if pages[benchmarksPage]["day"], pages[sizingPage]["screeners"], err = daySections(day); err != nil {
		return nil, err
	}
	if pages[benchmarksPage]["library"], err = librarySection(repository); err != nil {
		return nil, err
	}
	for path, lang := range map[string]language{"README.md": english, "README.zh.md": chinese} {
		table, tableErr := headlineTable(run, lang)
		rates, ratesErr := scenarioTable(all, lang)
		list, listErr := losses(all, lang)
		if err := errors.Join(tableErr, ratesErr, listErr); err != nil {
			return nil, err
		}
		pages[path] = sections{"headlines": table + dayMachineNote(run, day, lang) + list, "scenarios": rates}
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
func benchmarkSections(run *compare.Report) (sections, error) {
	errs := []error{checkPeersAreShown(run)}
	check := func(text string, err error) string {
		errs = append(errs, err)
		return text
	}
	s := sections{"run": describeRun(run), "databases": check(databaseTable(run.Contests)), "events": eventTable(run.Contests)}
	for name, table := range pageTables {
		s[name] = check(resultTable(run.Contests, table))
	}
	return s, errors.Join(errs...)
}
