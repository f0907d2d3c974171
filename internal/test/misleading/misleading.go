// Package misleading checks that examples and presets do not teach a mistake.
package misleading

import (
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// codes are the notices of a mistake in a query. Other notices, such as stale, may be due to the
// data of an example.
var codes = []string{
	protocol.NoticeLateRanks,
	protocol.NoticeMissingData, protocol.NoticeUnknownSubjects, protocol.NoticeUnknownKey,
}

// raised matches such a notice as the command line, Python, JSON or a header has it.
var raised = regexp.MustCompile(`\b(` + strings.Join(codes, "|") + `)(: |=|",).*`)

// Check fails a test if the output of an example has such a notice.
func Check(t testing.TB, example, output string) {
	t.Helper()
	if found := raised.FindString(output); found != "" {
		t.Errorf("%s\nraises the notice %s", example, found)
	}
}
