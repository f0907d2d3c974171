package cli

import (
	"fmt"
	"io"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
)

// printLastBackup prints the time of the last verified backup, if a node knows of one.
func printLastBackup(w io.Writer, v *clusterview.View) {
	var last float64
	for i := range v.Nodes {
		last = max(last, v.Nodes[i].Stat("backup_time").Number)
	}
	if last > 0 {
		fmt.Fprintf(w, "backup   verified %s\n", time.Unix(int64(last), 0).UTC().Format(time.RFC3339))
	}
}
