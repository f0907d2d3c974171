package dataset

import (
	"math"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// absentBits are those of a NaN other than protocol.Missing.
const absentBits = protocol.MissingBits ^ 0xab5e

// IsAbsent reports whether a value stands for a key that a JSON object lacks, unlike null. Only a
// source with SourceOptions.MarksAbsent yields such values, and no write may have one.
func IsAbsent(v float64) bool { return math.Float64bits(v) == absentBits }

// markAbsent marks the values whose keys the current line lacks.
func (n *ndjsonSource) markAbsent(values []float64) {
	for slot, act := range n.slots {
		if act.row != n.row {
			values[slot] = math.Float64frombits(absentBits)
		}
	}
}

// markAbsent marks the values whose keys the current row lacks.
func (t *tableSource) markAbsent(values []float64) {
	for _, field := range t.used {
		if field < len(t.row.Types) && t.row.Types[field] != cells.Absent {
			continue
		}
		for _, act := range t.actions[field] {
			if act.kind == kindValue && math.IsNaN(values[act.slot]) {
				values[act.slot] = math.Float64frombits(absentBits)
			}
		}
	}
}
