package clusterview

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// warnings returns what the figures of a node warn operators about, and whether the node is
// repairing its log or replacing its rows, and does not answer.
func warnings(figures protocol.StatList) (all []string, repairing bool) {
	number, text := map[string]float64{}, map[string]string{}
	for _, f := range figures {
		number[f.Name], text[f.Name] = f.Number, f.Text
	}
	switch free, reserve := number["disk_free_bytes"], number["disk_reserve_bytes"]; {
	case number["disk_low"] == 0:
	case free > 2*reserve && number["disk_waiting_writes"] == 0:
		all = append(all, "it rejects writes, because no files can be created on its disk or its data directory is gone; its "+
			"/readyz?verbose shows which")
	default:
		all = append(all, fmt.Sprintf("its disk is full: %.0f MiB are free, %.0f MiB are the reserve; it rejects writes until "+
			"there is space",
			free/(1<<20), reserve/(1<<20)))
	}
	if damage := text["repairing"]; damage != "" {
		all = append(all, "its log is damaged and is being repaired from the other nodes; it does not vote until then: "+damage)
	}
	if why := text["differs"]; why != "" {
		all = append(all, "its rows differ from those of a majority, and are being replaced; it serves no queries until then: "+why)
	}
	if why := text["disagree"]; why != "" {
		all = append(all, "the rows of the nodes differ, and no majority agrees; find out which node is right (docs/operate/recovery.md, "+
			"Nodes that differ): "+why)
	}
	if damage := text["damage"]; damage != "" {
		all = append(all, "a file of its data is damaged; a cluster member copies the data of another node, a standalone node "+
			"needs a backup: "+damage)
	}
	if why := text["stream_problem"]; why != "" {
		all = append(all, "it cannot use its log, and rejects writes: "+why)
	}
	if why := text["checkpoint_error"]; why != "" {
		all = append(all, "its checkpoints fail: "+why+"; check [checkpoint] and the store that it names")
	}
	if release := upgradehold.Release(text[upgradehold.StatIgnored]); release != "" {
		all = append(all, release.ExplainIgnored())
	}
	return all, text["repairing"] != "" || text["differs"] != ""
}
