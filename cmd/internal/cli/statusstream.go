package cli

import (
	"fmt"
	"io"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
)

// printStream prints the lines of status about an external log.
func printStream(w io.Writer, v *clusterview.View) {
	s := v.Stream
	fmt.Fprintf(w, "log      %s %s, records %d to %d%s\n", s.Log, s.Name, s.First, v.Committed, condition(v))
	if s.Risks != "" {
		fmt.Fprintf(w, "unsafe   %s\n", s.Risks)
	}
	if len(s.Shards) > 1 {
		fmt.Fprintf(w, "shards   %d; REPORTS, and the counts in each node's stats, cover only its share of the split tables\n", len(s.Shards))
	}
}

// streamGrid returns a row for each node of a cluster on an external log.
func streamGrid(v *clusterview.View) *grid {
	g := &grid{columns: []string{"NAME", "SHARD", "STATE", "APPLIED", "LAG", "CHECKPOINT", "REPORTS", "NATIVE", "HTTP", "ZONE", "ID"}}
	text := func(text string) cell { return cell{text: text, none: text == ""} }
	number := func(value int64, known bool) cell {
		if !known {
			return cell{none: true}
		}
		return intCell(value)
	}
	for _, n := range v.Nodes {
		shard, checkpoint := cell{none: true}, n.Stat("checkpoint_index").Number
		if n.Shard != nil {
			shard = intCell(int64(*n.Shard))
		}
		g.rows = append(g.rows, []cell{text(n.Name), shard, text(n.State), number(int64(n.Applied), n.Heard), number(int64(n.Lag), n.Heard),
			number(int64(checkpoint), checkpoint > 0), number(int64(n.Stat("reports").Number), n.Figures != nil),
			text(n.Native), text(n.HTTP), text(n.Zone), text(n.ID)})
	}
	return g
}
