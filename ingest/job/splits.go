package job

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/library"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// splitsTimeout bounds the test of the splits, which may need a shard that the import did not.
const splitsTimeout = time.Minute

// settleSplits gives the tables the settings for splits that the imported reports confirm, and
// clears the flags that they refute. The rows are written by then, so a failure is only a warning.
func (j *Job) settleSplits(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, splitsTimeout)
	defer cancel()
	changes, err := library.SplitChanges(ctx, j.target.Source(), j.table, &j.written)
	if err != nil {
		j.report.Warnf(commandName, "the values were not tested on the splits: %v; try again with: kamaitachi catalog library all -apply", err)
	}
	for _, change := range changes {
		name := change.Table.Name
		if name == j.table && j.hasOwnSettings && !change.Clears {
			continue
		}
		if err := j.target.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{change.Table}}); err != nil {
			j.report.Warnf(commandName, "table %s is wrong across splits until it has the settings that its data shows (%v); run: "+
				"kamaitachi catalog set -table %s %s", name, err, shellword.Quote(name), change.Arguments)
		} else if change.Clears {
			j.report.Infof(commandName, "table %s: its source has adjusted values for splits, so set %s; if the table has the library's "+
				"formulas, run catalog library again with -apply -replace", name, change.Arguments)
		} else {
			j.report.Infof(commandName, "table %s: its values follow the splits, so set %s", name, change.Arguments)
		}
	}
}
