package cli

import (
	"fmt"
	"io"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
)

// printSkewReference prints the line of status that says what the column SKEW is relative to.
func printSkewReference(w io.Writer, v *clusterview.View) {
	if v.Clocks == nil {
		return
	}
	reference := "the time on this machine"
	if v.Clocks.Reference == clusterview.ReferenceNodes {
		reference = "the median time of the nodes"
	}
	fmt.Fprintf(w, "skew     relative to %s\n", reference)
}

// skewCell returns how far the clock of a node is ahead.
func skewCell(n *clusterview.Node) cell {
	if n.SkewSeconds == nil {
		return cell{none: true}
	}
	skew := time.Duration(*n.SkewSeconds) * time.Second
	if skew > 0 {
		return textCell("+" + skew.String())
	}
	return textCell(skew.String())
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
