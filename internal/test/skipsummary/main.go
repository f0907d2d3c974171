// Skipsummary reads the events of go test -json from standard input, and sums up the skipped tests
// by their reasons in a few lines. It ends the output of make test.
package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// maxReasons is the number of reasons that get a line each, apart from missing programs.
const maxReasons = 3

var (
	// logged matches a line of t.Log or t.Skip. It captures the message up to its first colon,
	// because details such as a path follow there.
	logged = regexp.MustCompile(`^\s+\w+\.go:\d+: (.*?)(: .*)?\n`)
	// missingProgram matches the reasons that the package need gives for a missing program.
	missingProgram = regexp.MustCompile(`^this test needs (?:the program )?(.+), which is not installed$`)
)

func main() {
	reasons, err := countReasons(os.Stdin)
	if err != nil {
		log.Fatalf("read the events of go test: %v", err)
	}
	fmt.Print(summary(reasons))
}

// countReasons returns the number of skipped tests for each reason. The reason is the last message
// that a test logged.
func countReasons(events io.Reader) (map[string]int, error) {
	type test struct{ Package, Test string }
	lastMessage := map[test]string{}
	reasons := map[string]int{}
	decoder := json.NewDecoder(events)
	for {
		var event struct {
			test
			Action, Output string
		}
		err := decoder.Decode(&event)
		if errors.Is(err, io.EOF) {
			return reasons, nil
		}
		if err != nil {
			return nil, err
		}
		if match := logged.FindStringSubmatch(event.Output); match != nil {
			lastMessage[event.test] = match[1]
		}
		if event.Action == "skip" && event.Test != "" {
			reasons[cmp.Or(lastMessage[event.test], "no reason given")]++
		}
	}
}

// summary names every missing program, because the user can install it, and the most frequent of
// the other reasons.
func summary(reasons map[string]int) string {
	var programs, others []string
	var total, withoutProgram int
	for _, reason := range slices.Sorted(maps.Keys(reasons)) {
		total += reasons[reason]
		if match := missingProgram.FindStringSubmatch(reason); match != nil {
			programs = append(programs, match[1])
			withoutProgram += reasons[reason]
		} else {
			others = append(others, reason)
		}
	}
	if total == 0 {
		return ""
	}
	slices.SortStableFunc(others, func(a, b string) int { return cmp.Compare(reasons[b], reasons[a]) })

	text := "Skipped tests:\n"
	remaining := total
	addLine := func(count int, reason string) {
		text += fmt.Sprintf("%5d  %s\n", count, reason)
		remaining -= count
	}
	if withoutProgram > 0 {
		addLine(withoutProgram, "a program is not installed: "+strings.Join(programs, ", "))
	}
	for _, reason := range others[:min(len(others), maxReasons)] {
		addLine(reasons[reason], reason)
	}
	if remaining > 0 {
		addLine(remaining, "other reasons; make test-all lists each test")
	}
	return text
}
