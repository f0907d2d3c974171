// Pictures draws the pictures of the documents: how a cluster looks, and a chart of some figures of
// docs/benchmarks.json.
//
//	go run ./docs/pictures	(or make pictures; make bench does it too)
package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
)

const (
	benchmarks = "docs/benchmarks.json"
	directory  = "docs/pictures"
)

func main() {
	text, err := os.ReadFile(benchmarks)
	if err != nil {
		log.Fatal(err)
	}
	pictures, err := draw(text)
	if err != nil {
		log.Fatal(err)
	}
	for name, svg := range pictures {
		if err := os.WriteFile(filepath.Join(directory, name), []byte(svg), 0o600); err != nil {
			log.Fatal(err)
		}
	}
}

// draw returns all pictures by the names of their files, from the report in docs/benchmarks.json.
func draw(report []byte) (map[string]string, error) {
	figures, err := readFigures(report)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", benchmarks, err)
	}
	pictures := map[string]string{}
	for suffix, words := range languages {
		pictures["cluster"+suffix+".svg"] = cluster(words)
		pictures["speed"+suffix+".svg"] = speed(words, figures)
	}
	return pictures, nil
}
