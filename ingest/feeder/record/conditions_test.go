package record

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAnyNumberOfConditionsFitsACursor(t *testing.T) {
	for _, n := range []int{0, 1, 50, 5000} {
		var names []string
		for i := range n {
			names = append(names, fmt.Sprint("unlogged ", i))
		}
		set, text := newConditions(names), strings.Repeat("x", 32)
		if slices.ContainsFunc(names, func(name string) bool { return !set.Has(name) }) {
			t.Errorf("a set of %d conditions lacks one", n)
		}
		for i := n; i < 1000; i++ {
			if set.Has(fmt.Sprint("unlogged ", i)) {
				t.Errorf("a set of %d conditions has number %d", n, i)
			}
		}
		c := Cursor{Position: text, Setup: text, Compared: math.MaxInt64, Owner: text, Cluster: text, Session: math.MaxInt64, Definition: text,
			Columns: text, Described: []string{text, text, text[:8]}, Trusted: true, Last: Commit{LSN: math.MaxInt64, Time: math.MaxInt64}, Timeline: 1000,
			Storage: text, Upgraded: true, Tolerated: set, Keep: "366000d"}
		c.Repaired, c.Skipped, c.Emptied = math.MaxInt32, math.MaxInt32, math.MaxInt32
		if size := len(c.String()); size > protocol.MaxCursorLen {
			t.Errorf("with %d conditions, a cursor has %d bytes", n, size)
		}
	}
}
