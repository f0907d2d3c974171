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

func TestAClaimRequiresACopyIfMissingSubjectsMayBeVisible(t *testing.T) {
	c := contest(t, "")
	old := c.claim()
	next := old.Cursor
	next.Position, next.Setup, next.HidingWaits, next.Skipped = "later", "setup", true, 3
	c.must(old.move(t.Context(), &protocol.FeedWrite{}, next))
	c.claim()
	if got := c.stored().State; got.Position != "" || got.Setup != "" || got.HidingWaits || got.SkippedRows() != 2 {
		t.Errorf("the cursor is %s", &got)
	}
}
