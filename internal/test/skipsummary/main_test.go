package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReasonsAreTheLastMessagesOfSkippedTests(t *testing.T) {
	const events = `
{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:7: started a node\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:9: a file is missing: stat /a: not found\n"}
{"Action":"output","Package":"q","Test":"TestA","Output":"    a_test.go:3: this test passes\n"}
{"Action":"output","Package":"p","Test":"TestA","Output":"--- SKIP: TestA (0.00s)\n"}
{"Action":"skip","Package":"p","Test":"TestA"}
{"Action":"pass","Package":"q","Test":"TestA"}
{"Action":"output","Package":"q","Test":"TestB/sub","Output":"    b_test.go:9: a file is missing: stat /b: not found\n"}
{"Action":"skip","Package":"q","Test":"TestB/sub"}
{"Action":"skip","Package":"q","Test":"TestC"}
{"Action":"skip","Package":"without/tests"}
`
	got, err := countReasons(strings.NewReader(events))
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(map[string]int{"a file is missing": 2, "no reason given": 1}, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if _, err := countReasons(strings.NewReader(events + `{"Action":`)); err == nil {
		t.Error("truncated events were accepted")
	}
}

func TestSummaryNamesEveryProgramAndTheFrequentReasons(t *testing.T) {
	got := summary(map[string]int{
		"this test needs the program nats-server, which is not installed": 20,
		"this test needs PostgreSQL, which is not installed":              1,
		"a": 1, "b": 5, "c": 2, "d": 3, "e": 1,
	})
	const want = `Skipped tests:
   21  a program is not installed: PostgreSQL, nats-server
    5  b
    3  d
    2  c
    2  other reasons; make test-all lists each test
`
	if got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
	if got := summary(nil); got != "" {
		t.Errorf("without skipped tests: %q", got)
	}
}
