package record

import (
	"math"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestALargeCursorFitsAFeed(t *testing.T) {
	text := strings.Repeat("x", 32)
	c := Cursor{Position: text, Setup: text, Compared: math.MaxInt64, Owner: text, Cluster: text, Session: math.MaxInt64, Definition: text,
		Columns: text, Described: []string{text, text, text[:8]}, Trusted: true, Last: Commit{LSN: math.MaxInt64, Time: math.MaxInt64}, Timeline: 1000,
		Storage: text, Keep: "366000d"}
	c.Repaired, c.Skipped, c.Emptied = math.MaxInt32, math.MaxInt32, math.MaxInt32
	if size := len(c.String()); size > protocol.MaxCursorLen {
		t.Errorf("the cursor has %d bytes", size)
	}
}
