package e2e_test

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// logIndex matches an applied index in a response, also as the ID of an event.
var logIndex = regexp.MustCompile(`("applied_index":|\nid: )(\d+)`)

// withoutVarying removes what may differ between equal responses: the values of applied indexes,
// which depend on the servers, and the line breaks that -update inserts.
func withoutVarying(response string) string {
	return strings.ReplaceAll(logIndex.ReplaceAllString(response, "${1}N"), "\n ", "")
}

// appliedIndex returns a node's position in the log.
func appliedIndex(t *testing.T, host string) uint64 {
	t.Helper()
	var stats struct {
		Index uint64 `json:"applied_index"`
	}
	_, response := ask(t, host, "GET /stats", "")
	if err := json.Unmarshal([]byte(response), &stats); err != nil {
		t.Fatal(err)
	}
	return stats.Index
}

// checkIndexes checks that each applied index in a response lies between the node's positions
// before and after the request.
func checkIndexes(t *testing.T, request, response string, before, after uint64) {
	t.Helper()
	for _, match := range logIndex.FindAllStringSubmatch(response, -1) {
		if index, err := strconv.ParseUint(match[2], 10, 64); err != nil || index < before || index > after {
			t.Errorf("%s: the applied index is %s, but the node went from %d to %d", request, match[2], before, after)
		}
	}
}
