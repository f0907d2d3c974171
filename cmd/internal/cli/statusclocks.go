package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
)

// printSkews prints how far the clock of each node is ahead. The skews have a line of their own,
// because scripts read the columns of the table by position.
func printSkews(w io.Writer, v *clusterview.View) {
	if v.Clocks == nil {
		return
	}
	reference := "the time on this machine"
	if v.Clocks.Reference == clusterview.ReferenceNodes {
		reference = "the median time of the nodes"
	}
	var skews []string
	for _, n := range v.Nodes {
		skews = append(skews, cmp.Or(n.Name, n.Native, n.ID)+" "+skewText(n.SkewSeconds))
	}
	fmt.Fprintf(w, "skew     relative to %s: %s\n", reference, strings.Join(skews, ", "))
}

func skewText(seconds *int64) string {
	if seconds == nil {
		return "unknown"
	}
	skew := time.Duration(*seconds) * time.Second
	if skew > 0 {
		return "+" + skew.String()
	}
	return skew.String()
}

// printClockWarnings prints a line for each clock that is wrong.
func printClockWarnings(w io.Writer, v *clusterview.View) {
	if v.Clocks == nil {
		return
	}
	for _, warning := range v.Clocks.Warnings {
		fmt.Fprintf(w, "%s; %s\n", warning, clusterview.ClockRemedy)
	}
}
