// Pictures generates the cluster diagram, and everything in the documents that comes from
// the reports docs/benchmarks*.json: the chart and tables of docs/benchmarks.md,
// and the headlines of the READMEs.
//
//	go run ./docs/pictures	(or make pictures; make bench does it too)
package main

import (
	"fmt"
	"io/fs"
	"log"
	"os"
	"slices"
)

const (
	standardReport = "docs/benchmarks.json"
	largeReport    = "docs/benchmarks-large.json"
	benchmarksPage = "docs/benchmarks.md"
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
func generate(repository fs.FS) (map[string]string, error) {
	standard, err := loadReport(repository, standardReport)
	if err != nil {
		return nil, err
	}
	large, err := loadReport(repository, largeReport)
	if err != nil {
		return nil, err
	}
	both := &report{Subjects: standard.Subjects, Contests: slices.Concat(standard.Contests, large.Contests)}
	files := map[string]string{}
	for suffix, words := range languages {
		files["docs/pictures/cluster"+suffix+".svg"] = cluster(words)
	}
	if files["docs/pictures/speed.svg"], err = speed(both); err != nil {
		return nil, err
	}
	f, err := headlineFigures(both)
	if err == nil {
		f.Pushed, err = pushRatio(repository)
	}
	if err != nil {
		return nil, err
	}
	for path, headlines := range headlineTexts {
		parts := map[string]string{}
		if path == benchmarksPage {
			if parts, err = tables(repository, standard, large); err != nil {
				return nil, err
			}
		}
		if parts["headlines"], err = f.fill(headlines); err != nil {
			return nil, err
		}
		page, err := fs.ReadFile(repository, path)
		if err != nil {
			return nil, err
		}
		files[path] = string(page)
		for name, text := range parts {
			if files[path], err = splice(files[path], name, text); err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
		}
	}
	return files, nil
}

func loadReport(repository fs.FS, path string) (*report, error) {
	text, err := fs.ReadFile(repository, path)
	if err != nil {
		return nil, err
	}
	r, err := readReport(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return r, nil
}

// tables returns the tables of benchmarksPage by the names of their markers.
func tables(repository fs.FS, standard, large *report) (parts map[string]string, err error) {
	parts = map[string]string{"table": table(standard) + "\n" + hardware(standard, standard.Contests) + "\n" + peers(standard)}
	if parts["rates"], err = rates(standard); err != nil {
		return nil, fmt.Errorf("%s: %w", standardReport, err)
	}
	for name, shards := range map[string]bool{"large": false, "shards": true} {
		if parts[name], err = largeTable(large, shards); err != nil {
			return nil, fmt.Errorf("%s: %w", largeReport, err)
		}
	}
	parts["large"] += "\n" + peers(large)
	return parts, groupTables(repository, parts)
}
